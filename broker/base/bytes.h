// Byte buffers: owned, borrowed, and shared slices; big-endian access (Kafka's order); CRC-32C.
#pragma once

#include <bit>
#include <concepts>
#include <cstdint>
#include <cstring>
#include <memory>
#include <span>
#include <string_view>
#include <utility>
#include <vector>

namespace ordeal {

using Bytes = std::vector<std::uint8_t>;
using ByteView = std::span<const std::uint8_t>;
using MutableByteView = std::span<std::uint8_t>;

inline ByteView as_bytes(std::string_view text) {
  return {reinterpret_cast<const std::uint8_t*>(text.data()), text.size()};
}
inline std::string_view as_text(ByteView bytes) { return {reinterpret_cast<const char*>(bytes.data()), bytes.size()}; }

// Memory that is filled at once by whoever makes it, hence not zeroed like Bytes: for a megabyte that costs as much as
// copying it. It comes from the default resource of std::pmr, which a program may set before its first Buffer.
class Buffer {
 public:
  explicit Buffer(std::size_t size);
  Buffer(Buffer&& other) noexcept : data_(std::exchange(other.data_, nullptr)), size_(std::exchange(other.size_, 0)) {}
  Buffer& operator=(Buffer&& other) noexcept {
    std::swap(data_, other.data_);
    std::swap(size_, other.size_);
    return *this;
  }
  ~Buffer();

  std::size_t size() const { return size_; }
  std::uint8_t* data() { return data_; }
  const std::uint8_t* data() const { return data_; }
  std::uint8_t* begin() { return data_; }
  const std::uint8_t* begin() const { return data_; }
  std::uint8_t* end() { return data_ + size_; }
  const std::uint8_t* end() const { return data_ + size_; }

 private:
  std::uint8_t* data_;
  std::size_t size_;
};

// A view that keeps its buffer alive: a decoded request hands its record bytes on without copying them.
struct Slice {
  std::shared_ptr<const void> owner;  // of whatever the bytes lie in
  ByteView view;

  Slice() = default;
  Slice(std::shared_ptr<const void> keep, ByteView part) : owner(std::move(keep)), view(part) {}
  static Slice own(Bytes bytes) { return keep(std::move(bytes)); }
  template <std::same_as<Buffer> Filled>  // a template, so that own({1, 2}) means Bytes
  static Slice own(Filled buffer) {
    return keep(std::move(buffer));
  }
  std::size_t size() const { return view.size(); }
  bool empty() const { return view.empty(); }
  Slice sub(std::size_t from, std::size_t count) const { return {owner, view.subspan(from, count)}; }

 private:
  template <class Memory>
  static Slice keep(Memory memory) {
    auto kept = std::make_shared<const Memory>(std::move(memory));
    const ByteView all(*kept);
    return {std::move(kept), all};
  }
};

template <class Int>
Int load_be(const std::uint8_t* at) {
  Int value;
  std::memcpy(&value, at, sizeof value);
  return std::byteswap(value);
}

template <class Int>
void store_be(std::uint8_t* at, Int number) {
  const Int value = std::byteswap(number);
  std::memcpy(at, &value, sizeof value);
}

// CRC-32C (Castagnoli), as RecordBatch v2 and the snapshot files use it. crc32c of "123456789" is 0xe3069283.
// `seed` continues a running checksum: crc32c(b, crc32c(a)) == crc32c(a+b).
std::uint32_t crc32c(ByteView bytes, std::uint32_t seed = 0);

// FNV-1a 64: cheap, stable digest for determinism proofs and value checks; not cryptographic.
inline std::uint64_t fnv1a(ByteView bytes, std::uint64_t hash = 0xcbf29ce484222325ULL) {
  for (const std::uint8_t byte : bytes) hash = (hash ^ byte) * 0x100000001b3ULL;
  return hash;
}

}  // namespace ordeal
