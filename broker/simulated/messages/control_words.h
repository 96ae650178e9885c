// Words for what nodes say to one another on the controller listener: Raft's messages, and requests to the controller.
// What a broker asked is remembered until the answer, so that a refusal says what was refused.
#pragma once

#include <map>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/meta/control.pb.h"
#include "broker/simulated/messages/told.h"

namespace ordeal::sim {

class ControlWords {
 public:
  explicit ControlWords(TopicNames& names) : names_(names) {}
  MessageText tell(std::uint64_t connection, ByteView frame);  // the whole message, its length in front

 private:
  MessageText raft(const meta::Envelope& envelope);
  MessageText append(const meta::RaftMessage& message);
  void entry(const meta::RaftEntry& entry, MessageText& told, std::vector<std::string>& others);
  void record(const meta::MetadataRecord& record, MessageText& told, std::vector<std::string>& others);
  MessageText request(const meta::ControllerRequest& request);
  MessageText response(const meta::ControllerResponse& response, const MessageText& asked);
  MessageText altered(const meta::AlterPartitionResponse& body, const MessageText& asked) const;

  TopicNames& names_;
  std::map<std::pair<std::uint64_t, std::uint64_t>, MessageText> asked_;  // connection and correlation
};

}  // namespace ordeal::sim
