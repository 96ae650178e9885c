#include "checker/formats/input.h"

#include <fmt/format.h>
#include <sys/mman.h>
#include <unistd.h>
#include <zlib.h>

#include <algorithm>
#include <cerrno>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <iostream>
#include <memory>
#include <utility>

#include "checker/formats/cursor.h"

namespace ordeal::formats {
namespace {

using namespace std::string_view_literals;

constexpr std::size_t kChunkBytes = std::size_t{1} << 16;

// Names the containers that people use for histories and that we do not read.
Status reject_container(std::string_view head) {
  constexpr std::pair<std::string_view, std::string_view> kContainers[] = {
      {"\x28\xB5\x2F\xFD", "zstd"}, {"\xFD\x37zXZ", "xz"},       {"BZh", "bzip2"},
      {"PK\x03\x04", "zip"},        {"\x04\x22\x4D\x18", "lz4"}, {"\x1F\x8B", "gzip"},
      {"7z\xBC\xAF\x27\x1C", "7z"},
  };
  for (const auto& [magic, container] : kContainers)
    if (head.starts_with(magic))
      return fail(Errc::corrupt,
                  fmt::format("the data is compressed with {}; decompress it first (a pipe is accepted)", container));
  if (head.size() > 263 && head.substr(257).starts_with("ustar") && head[99] == '\0')
    return fail(Errc::corrupt, "this is a tar archive; extract the history first");
  if (head.starts_with("JEPSEN\0"sv))
    return fail(Errc::corrupt, "this is Jepsen's binary store; check the history.edn next to it");
  return {};
}

// Collects the uncompressed bytes and stops as soon as they exceed a limit.
class LimitedBytes {
 public:
  LimitedBytes(const InputLimits& limits, std::uint64_t expected_bytes) : limits_(limits) {
    bytes_.reserve(expected_bytes <= limits.total_bytes ? expected_bytes : limits.line_bytes + kChunkBytes);
  }

  Status append(std::string_view chunk) {
    if (bytes_.empty()) ORDEAL_TRY(reject_container(chunk));
    if (bytes_.size() + chunk.size() > limits_.total_bytes)
      return fail(Errc::corrupt, fmt::format("the history is larger than the limit of {} bytes", limits_.total_bytes));
    bytes_ += chunk;
    if (is_binary_history(bytes_)) return {};
    const std::size_t first_end = std::min({chunk.find('\n'), chunk.find('\r'), chunk.size()});
    if (line_bytes_ + first_end > limits_.line_bytes)
      return fail(Errc::corrupt, fmt::format("line {} is longer than the limit of {} bytes", line_number(chunk.size()),
                                             limits_.line_bytes));
    line_bytes_ = first_end == chunk.size() ? line_bytes_ + first_end : chunk.size() - chunk.find_last_of("\r\n") - 1;
    return {};
  }

  [[nodiscard]] std::uint64_t size() const { return bytes_.size(); }
  std::string take() { return std::move(bytes_); }

 private:
  // Returns the number of the line that the last chunk continues.
  [[nodiscard]] std::ptrdiff_t line_number(std::size_t chunk_bytes) const {
    const std::string_view before(bytes_.data(), bytes_.size() - chunk_bytes - line_bytes_);
    return 1 + std::ranges::count(before, before.contains('\n') ? '\n' : '\r');
  }

  const InputLimits limits_;
  std::string bytes_;
  std::uint64_t line_bytes_ = 0;  // of the unfinished last line
};

// Decompresses a gzip file, which may consist of several members.
class Gunzip {
 public:
  explicit Gunzip(const InputLimits& limits) : limits_(limits) {
    if (inflateInit2(&stream_, MAX_WBITS + 16) != Z_OK) throw std::bad_alloc();
  }
  Gunzip(const Gunzip&) = delete;
  Gunzip& operator=(const Gunzip&) = delete;
  ~Gunzip() { inflateEnd(&stream_); }

  Status feed(std::string& compressed, LimitedBytes& out) {
    stream_.next_in = reinterpret_cast<Bytef*>(compressed.data());
    stream_.avail_in = static_cast<uInt>(compressed.size());
    compressed_bytes_ += compressed.size();
    do {
      if (complete_) inflateReset(&stream_);
      stream_.next_out = reinterpret_cast<Bytef*>(buffer_.data());
      stream_.avail_out = static_cast<uInt>(buffer_.size());
      const int result = inflate(&stream_, Z_NO_FLUSH);
      if (result != Z_OK && result != Z_STREAM_END && result != Z_BUF_ERROR)
        return fail(Errc::corrupt, fmt::format("the gzip data is corrupt near byte {}: {}", consumed(),
                                               stream_.msg != nullptr ? stream_.msg : zError(result)));
      complete_ = result == Z_STREAM_END;
      ORDEAL_TRY(out.append({buffer_.data(), buffer_.size() - stream_.avail_out}));
      if (out.size() > limits_.expansion_from_bytes && out.size() > consumed() * limits_.expansion)
        return fail(Errc::corrupt, fmt::format("the gzip data expands by more than the limit of {} times; decompress "
                                               "it first if that is intended",
                                               limits_.expansion));
    } while (stream_.avail_in > 0 || (stream_.avail_out == 0 && !complete_));
    return {};
  }

  [[nodiscard]] bool complete() const { return complete_; }

 private:
  [[nodiscard]] std::uint64_t consumed() const { return compressed_bytes_ - stream_.avail_in; }

  const InputLimits limits_;
  z_stream stream_{};
  std::string buffer_ = std::string(kChunkBytes, '\0');
  std::uint64_t compressed_bytes_ = 0;
  bool complete_ = false;
};

Result<std::string> uncompressed(std::istream& in, const InputLimits& limits, std::uint64_t expected_bytes) {
  std::string chunk;
  const auto next_chunk = [&] {
    chunk.resize(kChunkBytes);
    in.read(chunk.data(), static_cast<std::streamsize>(chunk.size()));
    chunk.resize(static_cast<std::size_t>(in.gcount()));
  };
  next_chunk();
  const bool compressed = chunk.starts_with("\x1F\x8B");
  LimitedBytes out(limits, expected_bytes);
  Gunzip gunzip(limits);
  for (; !chunk.empty(); next_chunk()) ORDEAL_TRY(compressed ? gunzip.feed(chunk, out) : out.append(chunk));
  if (in.bad()) return fail(Errc::io, fmt::format("reading failed: {}", std::strerror(errno)));
  if (compressed && !gunzip.complete()) return fail(Errc::corrupt, "the gzip data is truncated");
  return out.take();
}

Result<std::string> decoded(std::istream& in, std::string_view name, const InputLimits& limits,
                            std::uint64_t expected_bytes) {
  auto bytes = uncompressed(in, limits, expected_bytes);
  if (!bytes) return fail(bytes.error().at(name));
  if (is_binary_history(*bytes)) return bytes;
  auto text = normalize_text(std::move(*bytes));
  if (!text) return fail(error_at(name, text.error().before, text.error().before.size(), text.error().cause));
  return std::move(*text);
}

}  // namespace

bool is_binary_history(std::string_view bytes) { return bytes.starts_with("ORDHIST"); }

Result<std::string> read_input(std::istream& in, std::string_view name, const InputLimits& limits) {
  return decoded(in, name, limits, 0);
}

Result<std::string> read_input(const std::string& path) {
  const InputLimits limits;
  if (path == "-") return decoded(std::cin, input_name(path), limits, limits.line_bytes);
  std::ifstream in(path, std::ios::binary);
  if (!in) return fail(Errc::not_found, fmt::format("{}: cannot be read: {}", path, std::strerror(errno)));
  std::error_code size_unknown;  // A pipe has no size. The result is then the largest number.
  return decoded(in, path, limits, std::filesystem::file_size(path, size_unknown));
}

// If the system declines, the memory merely stays in use.
void discard_pages(std::span<char> bytes) {
  const auto page = static_cast<std::size_t>(::sysconf(_SC_PAGESIZE));
  void* first = bytes.data();
  std::size_t size = bytes.size();
  if (std::align(page, page, first, size) != nullptr) ::madvise(first, size / page * page, MADV_DONTNEED);
}

std::string input_name(const std::string& path) { return path == "-" ? "stdin" : path; }

}  // namespace ordeal::formats
