// Holds the connections that the proxy has accepted on loopback, until their host is known and their link is open.
#pragma once

#include <vector>

#include "faults/real/loopback/links.h"
#include "faults/real/loopback/owners.h"
#include "faults/real/messages/carrier.h"

namespace ordeal::nemesis {

class Admission {
 public:
  struct Caller {
    Fd socket;
    const Door* door = nullptr;
    Instant accepted;
    std::string host;  // empty until it is known
  };

  Admission(const LinkTable& links, SocketOwners owners) : owners(std::move(owners)), links_(links) {}

  void add(Fd socket, const Door& door, Instant now);
  void recheck() { next_ = {}; }  // a link or a process has changed
  [[nodiscard]] Instant next() const { return waiting_.empty() ? kForever : next_; }
  // Returns those that may proceed. A connection from outside the trial is reset, because no fault could affect it.
  std::vector<Caller> admit(Instant now);

  SocketOwners owners;

 private:
  enum class Decision : std::uint8_t { admit, wait, reject };
  Decision decide(Caller& caller, Instant now);

  const LinkTable& links_;
  std::vector<Caller> waiting_;
  Instant next_;
};

}  // namespace ordeal::nemesis
