// A helper process that the nemesis forks, for work that must go on while its own loop blocks. It dies with the
// nemesis.
#pragma once

#include <functional>
#include <nlohmann/json.hpp>
#include <vector>

#include "faults/real/fd.h"

namespace ordeal::nemesis {

// A message between the nemesis and a companion, with the descriptors that it passes on.
struct Packet {
  static constexpr std::size_t kDescriptorsMax = 200;

  nlohmann::json body;
  std::vector<Fd> descriptors;
};

Result<std::pair<Fd, Fd>> socket_pair(int type);
// `channel` is a socket of SOCK_SEQPACKET. The receiver gets its own copies of the descriptors.
// A body that is too long for a packet is passed as a file, in a packet whose `in_file` is its size.
Status send_packet(int channel, const nlohmann::json& body, const std::vector<int>& descriptors = {});
// Fails with Errc::closed if the other end has been closed, or has sent nothing within the socket's timeout.
Result<Packet> receive_packet(int channel);

class Companion {
 public:
  // `main` runs in the child, which has only stderr, its end of the control socket and the descriptors in `keep`.
  static Result<Companion> start(const char* name, std::vector<int> keep, const std::function<void(int control)>& main);

  [[nodiscard]] Status send(const nlohmann::json& message, const std::vector<int>& descriptors = {}) const;
  [[nodiscard]] Result<nlohmann::json> receive() const;
  [[nodiscard]] Result<nlohmann::json> ask(const nlohmann::json& request) const;  // blocks until the child has answered
  [[nodiscard]] const Fd& control() const { return control_; }

 private:
  std::string name_;
  Fd control_;
};

// Answers one request in the child. The child exits if the nemesis is gone.
void answer_request(int control, const std::function<nlohmann::json(const nlohmann::json&)>& handle);

}  // namespace ordeal::nemesis
