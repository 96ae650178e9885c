#include "faults/requests/subjects.h"

#include <algorithm>

#include "broker/base/types.h"
#include "faults/requests/words.h"

namespace ordeal::requests {
namespace {

constexpr std::string_view kPartitionLists =
    "Partitions PartitionData PartitionIndexes PartitionResponses ResultsByPartition";
constexpr std::string_view kPartitionNumbers = "PartitionIndex Index Partition PartitionId";

bool names(const Field& field, Subject subject) {
  switch (subject) {
    case Subject::topic:
      return field.entity == "topicName" || field.name == "TopicId";
    case Subject::partition:
      return field.is_array && is_among(field.name, kPartitionLists);
    case Subject::group:
      return field.entity == "groupId";
    case Subject::transactional_id:
      return field.entity == "transactionalId";
  }
  return false;
}

bool any_names(const Fields& fields, Subject subject) {
  return std::ranges::any_of(fields,
                             [&](const Field& one) { return names(one, subject) || any_names(one.fields, subject); });
}

void collect(const Fields& fields, const Values& values, Subjects& into);

void collect_element(const Field& field, const Values& element, const Values& parent, Subjects& into) {
  if (element.is_object()) return collect(field.fields, element, into);
  if (!element.is_string() || element == "" || element == Uuid{}.to_string()) return;
  if (names(field, Subject::group)) into.groups.insert(element);
  if (names(field, Subject::transactional_id)) into.transactional_ids.insert(element);
  if (!names(field, Subject::topic)) return;
  std::set<std::int64_t>& partitions = into.topics[element];
  for (const Values& partition : member(parent, partitions_key(parent))) partitions.insert(partition_number(partition));
}

void collect(const Fields& fields, const Values& values, Subjects& into) {
  for (const Field& field : fields) {
    const Values& value = member(values, std::string(field.name));
    if (!field.is_array) {
      collect_element(field, value, values, into);
      continue;
    }
    for (const Values& element : value) collect_element(field, element, values, into);
  }
}

}  // namespace

Subjects subjects_of_request(const Request& request) {
  Subjects found;
  collect(request.api->request, request.body, found);
  if (request.api->name == "FindCoordinator") {  // the type of its keys is a field
    std::set<std::string>& keys = request.body.value("KeyType", 0) == 1 ? found.transactional_ids : found.groups;
    for (const char* name : {"Key", "CoordinatorKeys"}) {
      for (const Values& key : member(request.body, name)) keys.insert(key);
    }
  }
  return found;
}

Subjects subjects_of_response(const Request& request, const Values& response) {
  Subjects found;
  collect(request.api->response, response, found);
  return found;
}

bool can_name(const Api& api, Subject subject) {
  if (api.name == "FindCoordinator") return subject == Subject::group || subject == Subject::transactional_id;
  return any_names(api.request, subject);
}

std::string name_or_id(const Values& topic) {
  for (const char* key : {"Name", "Topic", "TopicId"}) {
    if (const Values& value = member(topic, key); value.is_string() && value != "") return value;
  }
  return "";
}

std::string partitions_key(const Values& topic) {
  for (const std::string_view key : split(kPartitionLists)) {
    if (member(topic, std::string(key)).is_array()) return std::string(key);
  }
  return "";
}

std::int64_t partition_number(const Values& partition) {
  for (const std::string_view key : split(kPartitionNumbers)) {
    if (const Values& number = member(partition, std::string(key)); number.is_number()) return number;
  }
  return partition.is_number() ? partition.get<std::int64_t>() : -1;
}

}  // namespace ordeal::requests
