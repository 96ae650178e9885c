#include "checker/live/follow.h"

#include <fmt/format.h>

#include <algorithm>
#include <cstring>
#include <filesystem>
#include <fstream>

#include "workloads/history/codec.h"

namespace ordeal::checker {

namespace codec = history::codec;

namespace {

// As many bytes as there are, up to `size`.
std::vector<std::uint8_t> read_at(std::ifstream& in, std::uint64_t at, std::size_t size) {
  std::vector<std::uint8_t> bytes(size);
  in.clear();
  in.seekg(static_cast<std::streamoff>(at));
  in.read(reinterpret_cast<char*>(bytes.data()), static_cast<std::streamsize>(size));
  bytes.resize(static_cast<std::size_t>(std::max<std::streamsize>(in.gcount(), 0)));
  return bytes;
}

}  // namespace

Result<bool> Follower::turn() {
  while (true) {
    const auto more = pass();
    if (!more) return fail(more.error());
    const auto now = std::chrono::steady_clock::now();
    for (const auto& [path, file] : files_)
      if (now - file.grew > kSilence) check_.close(file.writer);
    if (check_.advance()) return true;
    if (!*more) return false;
  }
}

// A piece of each file. True: some have more.
Result<bool> Follower::pass() {
  bool more = false;
  std::error_code error;
  for (const auto& entry : std::filesystem::directory_iterator(folder_, error)) {
    if (entry.path().extension() != ".ohist") continue;
    const auto grown = grow(entry.path().string());
    if (!grown) return fail(grown.error());
    more |= *grown;
  }
  if (error) return fail(Errc::not_found, fmt::format("{}: {}", folder_, error.message()));
  return more;
}

// The file has its name only once its header is whole.
Result<bool> Follower::open(const std::string& path, File& file) {
  std::ifstream in(path, std::ios::binary);
  const auto prefix = read_at(in, 0, codec::kFilePrefix);
  if (prefix.size() < codec::kFilePrefix) return false;
  std::uint32_t length = 0;
  std::memcpy(&length, prefix.data() + 8, sizeof length);
  const auto proto = read_at(in, codec::kFilePrefix, length);
  if (proto.size() < length) return false;
  const auto header = codec::decode_header(proto);
  if (!header) return fail(header.error().at(path));
  file.writer = check_.open(*header);
  file.at = codec::padded(codec::kFilePrefix + length);
  return true;
}

Result<bool> Follower::grow(const std::string& path) {
  auto found = files_.find(path);
  if (found == files_.end()) {
    File file{.grew = std::chrono::steady_clock::now()};
    const auto opened = open(path, file);
    if (!opened) return fail(opened.error());
    if (!*opened) return false;
    found = files_.emplace(path, file).first;
  }
  File& file = found->second;
  std::ifstream in(path, std::ios::binary);
  std::size_t read = 0;
  while (read < kPass) {
    codec::BlockHeader head;
    const auto begin = read_at(in, file.at, sizeof head);
    if (begin.size() < sizeof head) return false;
    std::memcpy(&head, begin.data(), sizeof head);
    if (head.magic == 0) return false;  // room that was made for what is being written
    if (head.magic != codec::kBlockMagic || head.header_crc != head.compute_crc())
      return fail(Errc::corrupt, fmt::format("{} at byte {}: expected the start of a block", path, file.at));
    const auto body = read_at(in, file.at + sizeof head, head.body_bytes());
    if (body.size() < head.body_bytes() || crc32c(body) != head.body_crc) return false;  // not all of it is there yet
    std::vector<history::Record> records(head.record_count);
    if (!records.empty()) std::memcpy(records.data(), body.data(), records.size() * sizeof(history::Record));
    check_.feed(file.writer, records);
    read += records.size();
    file.at += codec::padded(sizeof head + head.body_bytes());
    file.grew = std::chrono::steady_clock::now();
    if ((head.flags & codec::kFlagLast) != 0) check_.close(file.writer);
  }
  return true;
}

}  // namespace ordeal::checker
