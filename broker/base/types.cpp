#include "broker/base/types.h"

#include <algorithm>

#include "broker/base/base64.h"

namespace ordeal {
namespace {
constexpr std::size_t kUuidTextSize = 22;
}  // namespace

std::string Uuid::to_string() const {
  std::string text;
  append_base64(text, ByteView(bytes.data(), bytes.size()));
  text.resize(kUuidTextSize);  // drops the padding
  std::ranges::replace(text, '+', '-');
  std::ranges::replace(text, '/', '_');
  return text;
}

bool Uuid::parse(std::string_view text, Uuid& out) {
  if (text.size() != kUuidTextSize || text.find_first_of("+/=") != std::string_view::npos) return false;
  std::string standard = std::string(text) + "==";
  std::ranges::replace(standard, '-', '+');
  std::ranges::replace(standard, '_', '/');
  const std::optional<Bytes> decoded = decode_base64(standard);
  if (!decoded) return false;
  std::copy_n(decoded->begin(), out.bytes.size(), out.bytes.begin());
  return true;
}

}  // namespace ordeal
