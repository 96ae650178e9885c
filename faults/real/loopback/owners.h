// Finds the host of a connection on loopback, where all have the same source address, by the process that has its
// socket open. That needs no privileges and no help from the program.
#pragma once

#include <sys/types.h>

#include <list>
#include <map>
#include <string>
#include <vector>

#include "faults/real/sockets.h"

namespace ordeal::nemesis {

// Returns the inode of the socket that connects `from` to `to`, or 0 if its process has closed it.
ino_t inode_of_connection(Place from, Place to);
// The same from /proc/net, which is much slower. It serves where sock_diag is missing, as in some sandboxes and
// emulators.
ino_t inode_from_tables(Place from, Place to);

class SocketOwners {
 public:
  // The processes of `controller`, which has started the nemesis, belong to the harness's host.
  SocketOwners(pid_t controller, pid_t nemesis) : controller_(controller), nemesis_(nemesis) {}

  void add(pid_t supervisor, const std::string& host) { supervisors_[supervisor] = host; }
  // Returns an empty string if no process of the trial has the socket.
  std::string host_of(ino_t socket);

 private:
  struct Known {
    pid_t pid = 0;
    std::string host;
    // A new socket gets the lowest free descriptor. These were sockets or the lowest free ones at the last full search.
    // A broker has thousands of others.
    std::vector<int> likely;
    bool is_gone = false;  // it has exited, or hides its descriptors
  };

  static bool has_among_likely(Known& process, const std::string& target);
  static bool has_among_all(Known& process, const std::string& target);
  void find_new_processes();

  pid_t controller_;
  pid_t nemesis_;
  std::map<pid_t, std::string> supervisors_;
  std::list<Known> known_;  // those that have connected most recently come first
};

}  // namespace ordeal::nemesis
