// Words for Kafka's requests and their answers. Bodies are decoded with the brokers' own codec; a damaged one is called
// that and nothing more. Answers name neither version nor, often, partition, so what was asked is remembered until
// then.
#pragma once

#include <map>
#include <utility>

#include "broker/base/bytes.h"
#include "broker/simulated/messages/told.h"
#include "broker/wire/api.h"

namespace ordeal::sim {

class KafkaWords {
 public:
  explicit KafkaWords(TopicNames& names) : names_(names) {}
  // `frame`: the whole message, its length in front.
  MessageText request(std::uint64_t connection, ByteView frame);
  MessageText reply(std::uint64_t connection, ByteView frame);

  struct Asked {
    std::int16_t key = 0;
    std::int16_t version = 0;
    std::vector<MessageText::Part> parts;
    std::map<std::string, std::int64_t> counts;  // of produce: records a partition
  };

 private:
  using Parts = std::map<std::string, std::string>;

  std::string topic(const std::string& name, const Uuid& id) const { return name.empty() ? names_.of(id) : name; }
  MessageText ask(std::uint64_t connection, const wire::DecodedHeader& head, Asked& asked);
  MessageText answer(const Asked& asked, const Slice& frame);
  MessageText produce(const wire::DecodedHeader& head, Asked& asked);
  MessageText fetch(std::uint64_t connection, const wire::DecodedHeader& head);
  MessageText metadata(const wire::DecodedHeader& head);
  MessageText produced(const Asked& asked, const Slice& frame);
  MessageText fetched(const Asked& asked, const Slice& frame);
  MessageText described(const Asked& asked, const Slice& frame);  // the answer to metadata

  TopicNames& names_;
  std::map<std::pair<std::uint64_t, std::int32_t>, Asked> asked_;  // connection and correlation id
  std::map<std::uint64_t, Parts> sessions_;  // by connection: what an incremental fetch asks for without saying so
};

}  // namespace ordeal::sim
