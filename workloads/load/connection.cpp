#include "workloads/load/connection.h"

#include <arpa/inet.h>
#include <netinet/tcp.h>
#include <sys/socket.h>
#include <unistd.h>

#include <algorithm>
#include <array>
#include <cstdlib>

#include <chrono>
#include <thread>

#include "broker/wire/messages/metadata.h"

namespace ordeal::load {
namespace {

constexpr std::int32_t kFrameMax = 64 << 20;

}  // namespace

std::vector<std::string> addresses(const std::string& bootstrap) {
  std::vector<std::string> all;
  for (std::size_t at = 0; at <= bootstrap.size();) {
    const std::size_t comma = std::min(bootstrap.find(',', at), bootstrap.size());
    all.push_back(bootstrap.substr(at, comma - at));
    at = comma + 1;
  }
  return all;
}

std::optional<sockaddr_in> socket_address(const std::string& address) {
  const auto colon = address.rfind(':');
  sockaddr_in to{};
  to.sin_family = AF_INET;
  if (colon == std::string::npos || ::inet_pton(AF_INET, address.substr(0, colon).c_str(), &to.sin_addr) != 1) {
    return std::nullopt;
  }
  to.sin_port = htons(static_cast<std::uint16_t>(std::atoi(address.c_str() + colon + 1)));
  return to;
}

bool Connection::open() {
  if (fd_ >= 0 || secured_) return true;
  if (SecuredStream::required()) return (secured_ = SecuredStream::connect(address_, 1ms * patience_ms_)) != nullptr;
  const std::optional<sockaddr_in> to = socket_address(address_);
  if (!to) return false;
  fd_ = ::socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
  if (fd_ < 0) return false;
  const timeval patience{patience_ms_ / 1000, patience_ms_ % 1000 * 1000};
  const int yes = 1;
  ::setsockopt(fd_, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);  // of connecting too
  ::setsockopt(fd_, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
  ::setsockopt(fd_, IPPROTO_TCP, TCP_NODELAY, &yes, sizeof yes);
  if (::connect(fd_, reinterpret_cast<const sockaddr*>(&*to), sizeof *to) == 0) return true;
  close();
  return false;
}

void Connection::close() {
  if (fd_ >= 0) ::close(fd_);
  fd_ = -1;
  secured_.reset();
}

bool Connection::send_all(const Bytes& bytes) {
  if (secured_) return secured_->write(bytes).has_value();
  for (std::size_t at = 0; at < bytes.size();) {
    const ssize_t sent = ::send(fd_, bytes.data() + at, bytes.size() - at, MSG_NOSIGNAL);
    if (sent <= 0) return false;
    at += static_cast<std::size_t>(sent);
  }
  return true;
}

bool Connection::receive_all(MutableByteView into) {
  if (secured_) return secured_->read(into).has_value();
  while (!into.empty()) {
    const ssize_t got = ::recv(fd_, into.data(), into.size(), 0);
    if (got <= 0) return false;
    into = into.subspan(static_cast<std::size_t>(got));
  }
  return true;
}

// A late response would be taken for that to the next request.
Error Connection::give_up() {
  close();
  return {Errc::timed_out, address_ + " did not respond"};
}

Status Connection::send(const Bytes& frame) {
  if (!open()) return fail(Errc::unreachable, address_ + " is not accepting connections");
  return send_all(frame) ? Status{} : fail(give_up());
}

Result<Slice> Connection::receive_frame() {
  std::array<std::uint8_t, 4> size_field{};
  if (!receive_all(size_field)) return fail(give_up());
  const auto size = load_be<std::int32_t>(size_field.data());
  if (size < 0 || size > kFrameMax) return fail(give_up());
  Buffer frame(static_cast<std::size_t>(size));
  if (!receive_all(frame)) return fail(give_up());
  return Slice::own(std::move(frame));
}

Result<TopicLeaders> find_leaders(const std::string& bootstrap, const std::string& topic) {
  wire::MetadataRequest request;
  request.topics.emplace().emplace_back().name = topic;
  const auto known = Connection(addresses(bootstrap).front(), 30'000).ask(request, 12);
  if (!known) return fail(known.error());
  if (known->topics.size() != 1 || known->topics.front().partitions.empty())
    return fail(Errc::not_found, topic + " does not exist");
  auto partitions = known->topics.front().partitions;
  std::ranges::sort(partitions, {}, [](const auto& partition) { return partition.partition_index; });
  TopicLeaders leaders{known->topics.front().topic_id, {}};
  for (const auto& partition : partitions) {
    const auto leader =
        std::ranges::find(known->brokers, partition.leader_id, [](const auto& broker) { return broker.node_id; });
    if (leader == known->brokers.end()) return fail(Errc::not_found, topic + " has a partition without a leader");
    leaders.addresses.push_back(leader->host + ":" + std::to_string(leader->port));
  }
  return leaders;
}

Result<std::string> find_coordinator(const std::string& address, const std::string& group) {
  using namespace std::chrono_literals;
  wire::FindCoordinatorRequest request;
  request.key = group;
  Connection line(address, 30'000);
  for (const auto until = std::chrono::steady_clock::now() + 1min; std::chrono::steady_clock::now() < until; std::this_thread::sleep_for(100ms)) {
    const auto answer = line.ask(request, 1);
    if (answer && answer->error_code == wire::ErrorCode::none) return answer->host + ":" + std::to_string(answer->port);
  }
  return fail(Errc::timed_out, "no coordinator was found for " + group);
}

}  // namespace ordeal::load
