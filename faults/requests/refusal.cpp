#include "faults/requests/refusal.h"

#include <algorithm>

#include "faults/requests/possible_errors.h"
#include "faults/requests/subjects.h"

namespace ordeal::requests {

// The fields of an API that reports its errors per topic or partition.
struct Layout {
  std::string of_request = "Topics";
  std::string of_response = "Topics";
  std::string partitions = "Partitions";  // of the response; empty if the errors are per topic
  std::string number = "PartitionIndex";
  std::string error = "ErrorCode";
  std::string unknown;       // an offset that is -1 in case of an error
  bool is_divisible = true;  // otherwise the request fails as a whole
};

namespace {

const Layout* layout_of(const std::string& api) {
  static const std::map<std::string, Layout> layouts{
      {"Produce", {"TopicData", "Responses", "PartitionResponses", "Index", "ErrorCode", "BaseOffset"}},
      {"Fetch", {.of_response = "Responses", .unknown = "HighWatermark"}},
      {"ListOffsets", {}},
      {"Metadata", {.partitions = ""}},
      {"ShareAcknowledge", {.of_response = "Responses"}},
      {"CreateTopics", {.partitions = ""}},
      {"OffsetCommit", {.is_divisible = false}},
      {"TxnOffsetCommit", {.is_divisible = false}},
      {"AddPartitionsToTxn",
       {"V3AndBelowTopics", "ResultsByTopicV3AndBelow", "ResultsByPartition", "PartitionIndex", "PartitionErrorCode",
        "", false}},
  };
  const auto found = layouts.find(api);
  return found == layouts.end() ? nullptr : &found->second;
}

}  // namespace

Refusal::Refusal(const Request& request, std::string error, Selection selection)
    : request_(request),
      error_(std::move(error)),
      code_(code_for(error_, request)),
      selection_(std::move(selection)),
      layout_(is_of_session(request.api->name, error_) ? nullptr : layout_of(request.api->name)) {}

// `partition` is null for the topic itself.
bool Refusal::affects(const Values& topic, const Values& partition) const {
  const auto number = partition.is_null() ? std::nullopt : std::optional(partition_number(partition));
  return !layout_->is_divisible || selection_(name_or_id(topic), number);
}

// Returns the topic of a request with only its refused partitions, or only its other ones.
std::optional<Values> Refusal::part_of(const Values& topic, bool is_refused) const {
  const std::string key = partitions_key(topic);
  if (layout_->partitions.empty() || member(topic, key).empty())
    return affects(topic, {}) == is_refused ? std::optional<Values>(std::in_place, topic) : std::nullopt;
  Values part = topic;
  std::erase_if(part[key].get_ref<Values::array_t&>(),
                [&](const Values& partition) { return affects(topic, partition) != is_refused; });
  return part[key].empty() ? std::nullopt : std::optional<Values>(std::in_place, std::move(part));
}

std::optional<Values> Refusal::remainder() const {
  if (layout_ == nullptr) return std::nullopt;
  Values others = Values::array();
  for (const Values& topic : request_.body.at(layout_->of_request)) {
    if (auto part = part_of(topic, false)) others.push_back(std::move(*part));
  }
  // The epoch of a share session advances even if every partition fails.
  if (others.empty() && !request_.body.contains("ShareSessionEpoch")) return std::nullopt;
  Values body = request_.body;
  body[layout_->of_request] = std::move(others);
  return std::optional<Values>(std::in_place, std::move(body));
}

Values Refusal::added_to(Values of_remainder) const {
  if (layout_ == nullptr) return of_whole_request();
  Values& topics = of_remainder[layout_->of_response];
  for (const Values& topic : request_.body.at(layout_->of_request)) {
    const std::optional<Values> part = part_of(topic, true);
    if (!part) continue;
    const Values refused = of_topic(*layout_, *part);
    const auto same = std::ranges::find(topics, name_or_id(topic), name_or_id);
    if (same == topics.end() || layout_->partitions.empty()) {
      topics.push_back(refused);
      continue;
    }
    for (const Values& partition : refused[layout_->partitions]) (*same)[layout_->partitions].push_back(partition);
  }
  return of_remainder;
}

Values Refusal::in_place_of(Values response) const {
  if (layout_ == nullptr) return of_whole_request();
  for (Values& topic : response[layout_->of_response]) {
    if (error_ == "LEADER_NOT_AVAILABLE") {  // of Metadata, which reports it per partition
      for (Values& partition : topic["Partitions"]) {
        if (affects(topic, partition)) partition.update({{"ErrorCode", code_}, {"LeaderId", -1}});
      }
    } else if (layout_->partitions.empty()) {
      if (affects(topic, {})) topic = of_topic(*layout_, topic);
    } else {
      for (Values& partition : topic[layout_->partitions]) {
        if (affects(topic, partition)) partition = of_partition(*layout_, partition);
      }
    }
  }
  return response;
}

Values Refusal::of_partition(const Layout& layout, const Values& partition) const {
  Values refused{{layout.number, partition_number(partition)}, {layout.error, code_}};
  if (!layout.unknown.empty()) refused[layout.unknown] = -1;
  return refused;
}

Values Refusal::of_topic(const Layout& layout, const Values& topic) const {
  Values refused = Values::object();
  for (const char* key : {"Name", "Topic", "TopicId"}) {
    if (topic.contains(key)) refused[key] = topic[key];
  }
  if (layout.partitions.empty()) {
    refused[layout.error] = code_;
    return refused;
  }
  Values& partitions = refused[layout.partitions] = Values::array();
  for (const Values& partition : member(topic, partitions_key(topic)))
    partitions.push_back(of_partition(layout, partition));
  return refused;
}

Values Refusal::of_fetched_offsets(const Values& group) const {
  if (request_.version >= 2 && !is_of_fetched_offsets(error_)) return {{"ErrorCode", code_}};
  Values refused = Values::object();
  for (const Values& topic : member(group, "Topics"))
    refused["Topics"].push_back(of_topic({.unknown = "CommittedOffset"}, topic));
  return refused;
}

// The result has the fields of every version, of which encoding takes the request's.
Values Refusal::of_whole_request() const {
  const std::string& api = request_.api->name;
  Values failure = api == "OffsetFetch" ? of_fetched_offsets(request_.body) : Values{{"ErrorCode", code_}};
  if (api == "JoinGroup") failure["MemberId"] = request_.body.at("MemberId");
  if (api == "InitProducerId") failure["ProducerEpoch"] = -1;
  if (api == "FindCoordinator") {
    failure.update({{"NodeId", -1}, {"Port", -1}, {"ErrorMessage", nullptr}});
    Values of_key = failure;
    for (const Values& key : member(request_.body, "CoordinatorKeys")) {
      of_key["Key"] = key;
      failure["Coordinators"].push_back(of_key);
    }
  }
  if (api == "OffsetFetch") {
    for (const Values& group : member(request_.body, "Groups")) {
      Values of_group = of_fetched_offsets(group);
      of_group["GroupId"] = group.at("GroupId");
      failure["Groups"].push_back(std::move(of_group));
    }
  }
  return failure;
}

}  // namespace ordeal::requests
