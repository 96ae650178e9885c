#include "broker/base/bytes.h"

#include <array>
#include <memory_resource>

#if defined(__SSE4_2__)
#include <nmmintrin.h>
#elif defined(__ARM_FEATURE_CRC32)
#include <arm_acle.h>
#endif

namespace ordeal {
namespace {

// Table fallback for machines without an instruction for it; also what the tests compare the fast path with.
constexpr std::array<std::uint32_t, 256> make_table() {
  std::array<std::uint32_t, 256> table{};
  for (std::uint32_t i = 0; i < 256; ++i) {
    std::uint32_t crc = i;
    for (int bit = 0; bit < 8; ++bit) crc = (crc & 1) != 0 ? (crc >> 1) ^ 0x82F63B78U : crc >> 1;
    table[i] = crc;
  }
  return table;
}
constexpr auto kTable = make_table();

[[maybe_unused]] std::uint32_t crc_by_table(ByteView bytes, std::uint32_t crc) {
  for (const std::uint8_t byte : bytes) crc = kTable[(crc ^ byte) & 0xFF] ^ (crc >> 8);
  return crc;
}

#if defined(__SSE4_2__)
std::uint64_t crc_of_word(std::uint64_t crc, std::uint64_t word) { return _mm_crc32_u64(crc, word); }
std::uint32_t crc_of_byte(std::uint32_t crc, std::uint8_t byte) { return _mm_crc32_u8(crc, byte); }
#elif defined(__ARM_FEATURE_CRC32)
std::uint64_t crc_of_word(std::uint64_t crc, std::uint64_t word) { return __crc32cd(static_cast<std::uint32_t>(crc), word); }
std::uint32_t crc_of_byte(std::uint32_t crc, std::uint8_t byte) { return __crc32cb(crc, byte); }
#endif

#if defined(__SSE4_2__) || defined(__ARM_FEATURE_CRC32)
// The instruction takes eight bytes a cycle, but its result only comes three cycles later: three lanes side by side
// keep it busy. Each lane begins anew, so what came before it has to be carried over its length. Shorter lanes lose
// more to the processor's prefetching, which has to find each one, than they win.
constexpr std::size_t kLane = 4096;

// What a lane of zeros makes of a register, which is linear: by the value of each of the register's bytes.
using Carry = std::array<std::array<std::uint32_t, 256>, 4>;
constexpr Carry make_carry() {
  Carry carry{};
  for (std::size_t bit = 0; bit < 32; ++bit) {
    std::uint32_t crc = std::uint32_t{1} << bit;
    const std::uint32_t* const table = kTable.data();  // operator[] would exceed Clang's limit of constexpr steps
    for (std::size_t i = 0; i < kLane; ++i) crc = table[crc & 0xFF] ^ (crc >> 8);
    carry[bit / 8][std::size_t{1} << bit % 8] = crc;
  }
  for (auto& of_byte : carry) {
    for (std::size_t value = 1; value < 256; ++value) {
      const std::size_t rest = value & (value - 1);
      if (rest != 0) of_byte[value] = of_byte[rest] ^ of_byte[value ^ rest];
    }
  }
  return carry;
}
constexpr Carry kCarry = make_carry();

std::uint64_t carry_over(std::uint64_t crc) {
  return kCarry[0][crc & 0xFF] ^ kCarry[1][crc >> 8 & 0xFF] ^ kCarry[2][crc >> 16 & 0xFF] ^ kCarry[3][crc >> 24 & 0xFF];
}

std::uint64_t word_at(const std::uint8_t* at) {
  std::uint64_t word;
  std::memcpy(&word, at, sizeof word);
  return word;
}
#endif

}  // namespace

Buffer::Buffer(std::size_t size)
    : data_(size == 0 ? nullptr : static_cast<std::uint8_t*>(std::pmr::get_default_resource()->allocate(size))),
      size_(size) {}

Buffer::~Buffer() {
  if (data_ != nullptr) std::pmr::get_default_resource()->deallocate(data_, size_);
}

std::uint32_t crc32c(ByteView bytes, std::uint32_t seed) {
  std::uint32_t crc = ~seed;
#if defined(__SSE4_2__) || defined(__ARM_FEATURE_CRC32)
  const std::uint8_t* at = bytes.data();
  std::size_t left = bytes.size();
  std::uint64_t wide = crc;
  for (; left >= 3 * kLane; left -= 3 * kLane, at += 3 * kLane) {
    std::uint64_t second = 0;
    std::uint64_t third = 0;
    for (std::size_t i = 0; i < kLane; i += 8) {
      wide = crc_of_word(wide, word_at(at + i));
      second = crc_of_word(second, word_at(at + kLane + i));
      third = crc_of_word(third, word_at(at + 2 * kLane + i));
    }
    wide = carry_over(carry_over(wide) ^ second) ^ third;
  }
  for (; left >= 8; left -= 8, at += 8) {
    wide = crc_of_word(wide, word_at(at));
  }
  crc = static_cast<std::uint32_t>(wide);
  for (; left > 0; --left, ++at) crc = crc_of_byte(crc, *at);
#else
  crc = crc_by_table(bytes, crc);
#endif
  return ~crc;
}

}  // namespace ordeal
