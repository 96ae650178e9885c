// The schemas of Kafka's messages, from scripts/ordeal/kafka/messages.txt.
//
// The broker's structs cannot replace them here: a fault needs to know which fields name a topic, a group or a
// transactional id, and it reports a request with Kafka's field names.
#pragma once

#include <cstdint>
#include <map>
#include <string>
#include <string_view>
#include <vector>

#include "broker/wire/message.h"

namespace ordeal::requests {

inline constexpr wire::Versions kNoVersions{1, 0};

struct Field {
  std::string_view name;
  std::string_view type;  // of an element, if it is an array; such as "int16", "records" or "struct"
  bool is_array = false;
  wire::Versions versions = kNoVersions;
  wire::Versions nullable = kNoVersions;
  wire::Versions tagged = kNoVersions;
  std::uint32_t tag = 0;
  std::string_view default_text;
  std::string_view entity;  // such as "topicName"
  std::vector<Field> fields;
};
using Fields = std::vector<Field>;

struct Api {
  std::int16_t key = 0;
  std::string name;
  wire::Versions versions;
  wire::Versions flexible;
  Fields request;
  Fields response;
};

const std::map<std::string, Api>& all_apis();  // by name
const Api* api_with_key(std::int16_t key);
// Also accepts Java's spellings: OFFSET_COMMIT of ApiKeys, and the class OffsetCommitRequest.
const Api* api_named(const std::string& name);

}  // namespace ordeal::requests
