// Caches the controller's responses to requests that changed something, so that a retry gets the same response.
//
// A broker retries a request until it gets a response. If the controller changed or the first response was lost, a
// retried CreateTopics would report that its own topic already exists. Such a request therefore has an id, and its log
// entry carries the id and the response, where the next leader finds them. If the entry is never committed, its
// response disappears with it and the retry is executed again.
#pragma once

#include <deque>
#include <string>

#include "broker/base/random.h"
#include "broker/meta/control.pb.h"
#include "broker/meta/raft.h"
#include "broker/mutation/mutation.h"

namespace ordeal::meta {

// Gives the request an id if a retry would get a different response.
void identify(ControllerRequest& request, Random& random);

class ResponseCache {
 public:
  struct CachedResponse {
    std::string request_id;
    Offset index = 0;  // of the entry; the response is valid once that is committed
    ControllerResponse response;
  };

  ResponseCache() = default;
  // Loads the responses from the last entries of the log.
  explicit ResponseCache(const raft::Raft& log);

  // Adds the id and response to the entry to be appended, unless the request has no id or no effect.
  static void attach(const ControllerRequest& request, const ControllerResponse& response, MetadataBatch& entry);
  // Records the response in an appended entry.
  void note(const MetadataBatch& entry, Offset index);
  [[nodiscard]] const CachedResponse* find(const std::string& request_id) const;  // nullptr if it is new or was evicted

 private:
  void insert(const std::string& request_id, const std::string& serialized, Offset index);

  std::deque<CachedResponse> responses_;  // by index
  const mutation::Switches* switches_ = &mutation::no_switches();
};

}  // namespace ordeal::meta
