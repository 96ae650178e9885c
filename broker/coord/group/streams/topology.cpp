// Checks topologies, and decides the numbers of partitions of their internal topics.
#include "broker/coord/group/streams/topology.h"

#include <fmt/format.h>

#include <algorithm>
#include <expected>
#include <ranges>
#include <set>

#include "broker/coord/group/consumer/subscriptions.h"

namespace ordeal::coord::group {
namespace {

using PartitionCounts = std::map<std::string, std::int32_t>;  // by topic
using StatusCode = wire::StreamsStatus::Code;

template <class Names>
std::string first_names(const Names& names) {
  constexpr std::size_t kShown = 3;
  const std::string shown = fmt::format("{}", fmt::join(std::views::take(names, kShown), ", "));
  return std::size(names) > kShown ? fmt::format("{} and {} more", shown, std::size(names) - kShown) : shown;
}

std::int32_t largest_input(const wire::Subtopology& subtopology, const PartitionCounts& counts) {
  std::int32_t largest = 0;
  for (const std::string& input : inputs_of(subtopology))
    if (const auto found = counts.find(input); found != counts.end()) largest = std::max(largest, found->second);
  return largest;
}

// Adds each repartition topic whose count is open, with that of the largest input of the subtopology that writes it.
// A subtopology goes before all of its inputs are decided only if no other one can, as in a cycle.
void decide_repartition_topics(const wire::StreamsTopology& topology, PartitionCounts& counts) {
  const std::vector<wire::Subtopology>& all = topology.subtopologies;
  for (const wire::Subtopology& subtopology : all)
    for (const wire::InternalTopic& topic : subtopology.repartition_source_topics)
      if (topic.partitions != 0) counts[topic.name] = topic.partitions;
  std::map<std::string, std::vector<std::size_t>> readers;  // of the topics that are not decided
  std::vector<std::size_t> undecided(all.size());
  std::set<std::pair<bool, std::size_t>> next;  // whether it has an undecided input, and its index
  for (std::size_t index = 0; index < all.size(); ++index) {
    for (const wire::InternalTopic& topic : all[index].repartition_source_topics) {
      if (counts.contains(topic.name)) continue;
      readers[topic.name].push_back(index);
      ++undecided[index];
    }
    if (largest_input(all[index], counts) > 0) next.emplace(undecided[index] > 0, index);
  }
  std::set<std::size_t> done;
  while (!next.empty()) {
    const std::size_t index = next.extract(next.begin()).value().second;
    if (!done.insert(index).second) continue;
    const std::int32_t count = largest_input(all[index], counts);
    for (const std::string& sink : all[index].repartition_sink_topics) {
      if (!counts.try_emplace(sink, count).second) continue;
      for (const std::size_t reader : readers[sink]) next.emplace(--undecided[reader] > 0, reader);
    }
  }
}

// Source topics and fixed counts must agree, and the other topics follow them. Without any, the largest count wins.
std::optional<std::string> copartition(const wire::Subtopology& subtopology, const wire::CopartitionGroup& group,
                                       PartitionCounts& counts) {
  std::set<std::string> fixed;
  std::set<std::string> flexible;
  for (const std::int16_t index : group.source_topics)
    fixed.insert(subtopology.source_topics.at(static_cast<std::size_t>(index)));
  for (const std::int16_t index : group.repartition_source_topics) {
    const wire::InternalTopic& topic = subtopology.repartition_source_topics.at(static_cast<std::size_t>(index));
    (topic.partitions != 0 ? fixed : flexible).insert(topic.name);
  }
  std::int32_t count = 0;
  for (const std::string& name : fixed.empty() ? flexible : fixed) count = std::max(count, counts.at(name));
  for (const std::string& name : fixed) {
    if (counts.at(name) != count)
      return fmt::format("{} has {} partitions, but another topic of its join has {}", name, counts.at(name), count);
  }
  for (const std::string& name : flexible) counts[name] = count;
  return std::nullopt;
}

std::expected<PartitionCounts, wire::StreamsStatus> partition_counts(const wire::StreamsTopology& topology,
                                                                     const Catalog& catalog) {
  PartitionCounts counts;
  std::set<std::string> missing;
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : subtopology.source_topics) {
      if (const auto topic = catalog.topic(name))
        counts[name] = topic->partitions;
      else
        missing.insert(name);
    }
  }
  if (!missing.empty()) {
    return std::unexpected(wire::StreamsStatus{StatusCode::missing_source_topics,
                                               "these source topics are missing: " + first_names(missing)});
  }
  decide_repartition_topics(topology, counts);
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    for (const wire::CopartitionGroup& group : subtopology.copartition_groups)
      if (auto why = copartition(subtopology, group, counts))
        return std::unexpected(wire::StreamsStatus{StatusCode::incorrectly_partitioned_topics, std::move(*why)});
  }
  return counts;
}

std::optional<std::string> why_invalid(const wire::Subtopology& subtopology) {
  if (inputs_of(subtopology).empty()) return "it has no source topic";
  for (const wire::InternalTopic& topic : subtopology.state_changelog_topics)
    if (topic.partitions != 0) return fmt::format("the changelog {} must not give a number of partitions", topic.name);
  for (const wire::InternalTopic& topic : subtopology.repartition_source_topics)
    if (topic.partitions < 0) return fmt::format("{} has {} partitions", topic.name, topic.partitions);
  const auto are_below = [](const std::vector<std::int16_t>& indexes, std::size_t size) {
    return std::ranges::all_of(indexes, [&](std::int16_t index) { return index >= 0 && std::cmp_less(index, size); });
  };
  for (const wire::CopartitionGroup& group : subtopology.copartition_groups) {
    if (!are_below(group.source_topics, subtopology.source_topics.size()) ||
        !are_below(group.repartition_source_topics, subtopology.repartition_source_topics.size()))
      return "a copartition group refers to a topic that it does not have";
  }
  return std::nullopt;
}

}  // namespace

std::vector<std::string> inputs_of(const wire::Subtopology& subtopology) {
  std::vector<std::string> names = subtopology.source_topics;
  for (const wire::InternalTopic& topic : subtopology.repartition_source_topics) names.push_back(topic.name);
  return names;
}

std::optional<std::string> why_invalid(const wire::StreamsTopology& topology) {
  if (topology.epoch < 0) return "the topology epoch is negative";
  std::set<std::string> ids;
  PartitionCounts counts;
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    std::optional<std::string> why = why_invalid(subtopology);
    if (!ids.insert(subtopology.subtopology_id).second) why = "its id is not unique";
    if (why) return fmt::format("subtopology {}: {}", subtopology.subtopology_id, *why);
    for (const std::string& name : subtopology.source_topics) counts[name] = 1;
  }
  decide_repartition_topics(topology, counts);
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    for (const wire::InternalTopic& topic : subtopology.repartition_source_topics)
      if (!counts.contains(topic.name))
        return fmt::format("no source topic leads to the repartition topic {}", topic.name);
  }
  return std::nullopt;
}

wire::StreamsTopology sorted(wire::StreamsTopology topology) {
  std::ranges::sort(topology.subtopologies, {}, &wire::Subtopology::subtopology_id);
  return topology;
}

TaskLayout layout_of(const wire::StreamsTopology& topology, const Catalog& catalog) {
  TopicSizes existing;
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    for (const std::string& name : wire::topics_of(subtopology))
      if (const auto topic = catalog.topic(name)) existing[topic->id] = topic->partitions;
  }
  TaskLayout layout{.topics_hash = hash_of(existing)};
  const auto counts = partition_counts(topology, catalog);
  if (!counts) {
    layout.obstacle = counts.error();
    return layout;
  }
  std::vector<std::int32_t> tasks;
  std::map<std::string, wire::InternalTopic> internal;
  for (const wire::Subtopology& subtopology : topology.subtopologies) {
    tasks.push_back(largest_input(subtopology, *counts));
    for (const wire::InternalTopic& topic : subtopology.repartition_source_topics)
      (internal[topic.name] = topic).partitions = counts->at(topic.name);
    for (const wire::InternalTopic& topic : subtopology.state_changelog_topics)
      (internal[topic.name] = topic).partitions = tasks.back();
  }
  for (const auto& [name, wanted] : internal) {
    const auto topic = catalog.topic(name);
    if (!topic) layout.missing.push_back(wanted);
    if (!topic || topic->partitions == wanted.partitions) continue;
    layout.missing.clear();
    layout.obstacle = {StatusCode::incorrectly_partitioned_topics,
                       fmt::format("{} has {} partitions, but needs {}", name, topic->partitions, wanted.partitions)};
    return layout;
  }
  if (layout.missing.empty()) {
    layout.tasks = std::move(tasks);
  } else {
    layout.obstacle = {StatusCode::missing_internal_topics,
                       "these internal topics are missing: " +
                           first_names(std::views::transform(layout.missing, &wire::InternalTopic::name))};
  }
  return layout;
}

}  // namespace ordeal::coord::group
