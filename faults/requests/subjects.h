// Finds the topics, partitions, groups and transactional ids that a message names.
#pragma once

#include <map>
#include <set>
#include <string>

#include "faults/requests/values.h"

namespace ordeal::requests {

struct Subjects {
  std::map<std::string, std::set<std::int64_t>> topics;  // the partitions, by name or id as the version has it
  std::set<std::string> groups;
  std::set<std::string> transactional_ids;
};

Subjects subjects_of_request(const Request& request);
Subjects subjects_of_response(const Request& request, const Values& response);

enum class Subject : std::uint8_t { topic, partition, group, transactional_id };
bool can_name(const Api& api, Subject subject);

// These take an element of a message's list of topics, or of that element's list of partitions.
std::string name_or_id(const Values& topic);
std::string partitions_key(const Values& topic);  // empty if it has no such list
std::int64_t partition_number(const Values& partition);

}  // namespace ordeal::requests
