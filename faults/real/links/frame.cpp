#include "faults/real/links/frame.h"

#include <netinet/in.h>
#include <netinet/tcp.h>

#include <algorithm>
#include <cstring>

namespace ordeal::nemesis {
namespace {

constexpr std::size_t kIp = 14;
constexpr std::size_t kIpLength = kIp + 2;
constexpr std::size_t kIpProtocol = kIp + 9;
constexpr std::size_t kIpChecksum = kIp + 10;
constexpr std::size_t kIpSource = kIp + 12;
constexpr std::size_t kIpDestination = kIp + 16;
constexpr std::size_t kHeaderMin = 20;  // of IP and of TCP
constexpr std::size_t kUdpHeader = 8;
constexpr std::size_t kUdpChecksum = 6;
constexpr std::size_t kTcpSequence = 4;
constexpr std::size_t kTcpHeaderWords = 12;
constexpr std::size_t kTcpFlags = 13;
constexpr std::size_t kTcpChecksum = 16;
constexpr std::size_t kFrameMax = kIp + 1500;

std::uint32_t sum_of_words(ByteView bytes) {
  std::uint32_t sum = 0;
  for (std::size_t at = 0; at < bytes.size(); ++at) sum += at % 2 == 0 ? bytes[at] * 256U : bytes[at];
  return sum;
}

std::uint16_t internet_checksum(std::uint32_t sum) {
  while (sum > 0xffffU) sum = (sum & 0xffffU) + (sum >> 16U);
  return sum == 0xffffU ? 0xffffU : static_cast<std::uint16_t>(~sum);  // in UDP, 0 means that there is none
}

}  // namespace

std::optional<Frame> Frame::parse(ByteView bytes) {
  if (bytes.size() < kIp + kHeaderMin) return std::nullopt;
  const bool tcp = bytes[kIpProtocol] == IPPROTO_TCP;
  if (!tcp && bytes[kIpProtocol] != IPPROTO_UDP) return std::nullopt;
  Frame frame;
  frame.transport_ = kIp + std::max(kHeaderMin, std::size_t{4} * (bytes[kIp] & 0xfU));
  frame.payload_ = frame.transport_ + (tcp ? kHeaderMin : kUdpHeader);
  if (bytes.size() < frame.payload_) return std::nullopt;
  if (tcp) frame.payload_ = frame.transport_ + std::size_t{4} * (bytes[frame.transport_ + kTcpHeaderWords] >> 4U);
  if (bytes.size() < frame.payload_ || (tcp && frame.payload_ < frame.transport_ + kHeaderMin)) return std::nullopt;
  frame.bytes_.assign(bytes.begin(), bytes.end());
  return frame;
}

LinkAddresses Frame::link() const {
  LinkAddresses link;
  std::memcpy(&link.first, &bytes_[kIpSource], sizeof link.first);
  std::memcpy(&link.second, &bytes_[kIpDestination], sizeof link.second);
  return link;
}

bool Frame::is_tcp() const { return bytes_[kIpProtocol] == IPPROTO_TCP; }

bool Frame::has_port(std::uint16_t port) const {
  return load_be<std::uint16_t>(&bytes_[transport_]) == port || load_be<std::uint16_t>(&bytes_[transport_ + 2]) == port;
}

void Frame::finish() {
  const ByteView all = bytes_;
  store_be(&bytes_[kIpLength], static_cast<std::uint16_t>(bytes_.size() - kIp));
  store_be(&bytes_[kIpChecksum], std::uint16_t{0});
  store_be(&bytes_[kIpChecksum], internet_checksum(sum_of_words(all.subspan(kIp, transport_ - kIp))));
  std::uint8_t* const checksum = &bytes_[transport_ + (is_tcp() ? kTcpChecksum : kUdpChecksum)];
  store_be(checksum, std::uint16_t{0});
  const std::uint32_t pseudo_header = sum_of_words(all.subspan(kIpSource, 8)) + bytes_[kIpProtocol] +
                                      static_cast<std::uint32_t>(bytes_.size() - transport_);
  store_be(checksum, internet_checksum(pseudo_header + sum_of_words(all.subspan(transport_))));
}

std::vector<Frame> Frame::segments() const {
  const ByteView all = bytes_;
  const std::size_t step = is_tcp() ? kFrameMax - payload_ : all.size();
  std::vector<Frame> parts;
  for (std::size_t at = payload_; parts.empty() || at < all.size(); at += step) {
    const ByteView data = all.subspan(at, std::min(step, all.size() - at));
    Frame& part = parts.emplace_back();
    part.transport_ = transport_;
    part.payload_ = payload_;
    part.bytes_.assign(all.begin(), all.begin() + static_cast<std::ptrdiff_t>(payload_));
    part.bytes_.insert(part.bytes_.end(), data.begin(), data.end());
    if (is_tcp()) {
      std::uint8_t* const sequence = &part.bytes_[transport_ + kTcpSequence];
      store_be(sequence, static_cast<std::uint32_t>(load_be<std::uint32_t>(sequence) + (at - payload_)));
      if (at + step < all.size()) part.bytes_[transport_ + kTcpFlags] &= static_cast<std::uint8_t>(~(TH_FIN | TH_PUSH));
    }
    part.finish();
  }
  return parts;
}

void Frame::turn_into_reset() {
  bytes_.resize(payload_);
  bytes_[transport_ + kTcpFlags] = TH_RST | TH_ACK;
}

}  // namespace ordeal::nemesis
