#include "faults/scenario/verbs.h"

#include <algorithm>
#include <map>

#include "faults/plan/plan.h"

namespace ordeal::scenario {
namespace {

const std::vector<std::string_view> kListeners(plan::kListenerNames.begin(), plan::kListenerNames.end());

std::vector<Field> message_fields(const std::vector<Field>& more = {}) {
  std::vector<Field> fields{{"api", Kind::text, true, {}},         {"reply", Kind::truth, false, {}},
                            {"from", Kind::expression, false, {}}, {"to", Kind::expression, false, {}},
                            {"skip", Kind::integer, false, {}},    {"count", Kind::integer, false, {}}};
  fields.insert(fields.end(), more.begin(), more.end());
  return fields;
}

const std::vector<Field> kLink{{"from", Kind::expression, true, {}},
                               {"to", Kind::expression, true, {}},
                               {"listener", Kind::choice, false, kListeners},
                               {"one_way", Kind::truth, false, {}}};
const std::vector<Field> kAround{{"node", Kind::expression, true, {}},
                                 {"listener", Kind::choice, false, kListeners},
                                 {"clients", Kind::truth, false, {}}};
const std::vector<Field> kDisk{
    {"node", Kind::expression, true, {}},
    {"fault", Kind::choice, true, {"eio", "enospc", "short_write", "stall", "slow", "lie", "flip", "full", "wipe"}},
    {"op",
     Kind::choice,
     false,
     {"open", "read", "write", "sync", "truncate", "rename", "remove", "create_directory", "sync_directory", "list",
      "exists"}},
    {"path", Kind::text, false, {}},
    {"skip", Kind::integer, false, {}},
    {"count", Kind::integer, false, {}},
    {"by", Kind::duration, false, {}},
    {"offset", Kind::expression, false, {}},
    {"bit", Kind::integer, false, {}},
    {"at", Kind::choice, false, {"offset", "value"}}};

// Requests have steps of their own, which wait for the answer.
std::vector<std::string_view> fault_names() {
  std::vector<std::string_view> names;
  for (const plan::FaultKind& kind : plan::kFaultKinds) {
    if (kind.subject == plan::Subject::spare) continue;  // a script has no user's program
    if (kind.subject == plan::Subject::replica || kind.facility == plan::Facility::delegate) continue;
    if (kind.subject != plan::Subject::request && kind.subject != plan::Subject::clients) names.push_back(kind.name);
  }
  return names;
}

}  // namespace

const std::vector<VerbSpec>& verbs() {
  static const std::vector<VerbSpec> table{
      {"run", Kind::duration, {}, {}, {}},
      {"let", Kind::names, {}, {}, {}},
      {"wait",
       Kind::condition,
       {},
       {{"within", Kind::duration, false, {}},
        {"say", Kind::text, false, {}, "message"},
        {"every", Kind::choice, false, {"step"}}},
       {}},
      {"expect", Kind::condition, {}, {{"say", Kind::text, false, {}, "message"}}, {}},
      {"fault", Kind::choice, {}, {{"on"}, {"from"}, {"to"}, {"params", Kind::params}, {"as", Kind::new_hold}}, fault_names()},
      {"kill", Kind::expression, {}, {}, {}},
      {"start", Kind::expression, {}, {}, {}},
      {"stop", Kind::expression, {}, {}, {}},
      {"power_cut", Kind::expression, {}, {}, {}},
      {"pause", Kind::expression, {}, {}, {}},
      {"resume", Kind::expression, {}, {}, {}},
      {"crash",
       Kind::expression,
       {},
       {{"call", Kind::integer, false, {}},
        {"kind", Kind::choice, false, {"power", "process"}},
        {"path", Kind::text, false, {}}},
       {}},
      {"cut", Kind::mapping, kLink, {}, {}},
      {"heal", Kind::mapping, kLink, {}, {}},
      {"isolate", Kind::mapping, kAround, {}, {}},
      {"rejoin", Kind::mapping, kAround, {}, {}},
      {"reset",
       Kind::mapping,
       {{"from", Kind::expression, true, {}},
        {"to", Kind::expression, true, {}},
        {"listener", Kind::choice, false, kListeners}},
       {},
       {}},
      {"heal_all", Kind::truth, {}, {}, {}},
      {"delay", Kind::mapping, message_fields({Field{"by", Kind::duration, true, {}}, Field{"as", Kind::new_hold, false, {}}}), {}, {}},
      {"drop", Kind::mapping, message_fields(), {}, {}},
      {"duplicate", Kind::mapping, message_fields(), {}, {}},
      {"hold", Kind::mapping, message_fields({Field{"as", Kind::new_hold, true, {}}}), {}, {}},
      {"damage", Kind::mapping, message_fields(), {}, {}},
      {"release", Kind::hold, {}, {}, {}},
      {"disk", Kind::mapping, kDisk, {}, {}},
      {"disk_heal", Kind::expression, {}, {}, {}},
      {"clock",
       Kind::mapping,
       {{"node", Kind::expression, true, {}},
        {"offset", Kind::expression, false, {}},
        {"drift_ppm", Kind::expression, false, {}}},
       {},
       {}},
      {"clients", Kind::choice, {}, {}, {"on", "off"}},
      {"send",
       Kind::mapping,
       {{"topic", Kind::text, true, {}},
        {"partition", Kind::integer, false, {}},
        {"count", Kind::integer, false, {}},
        {"within", Kind::duration, false, {}},
        {"acks", Kind::choice, false, {"all", "1", "0", "-1"}},
        {"wait", Kind::truth, false, {}}},
       {},
       {}},
      {"txn",
       Kind::mapping,
       {{"client", Kind::client, true, {}},
        {"id", Kind::text, false, {}},
        {"version", Kind::integer, false, {}},
        {"timeout", Kind::duration, false, {}},
        {"send", Kind::counts, false, {}},
        {"group", Kind::text, false, {}},
        {"offsets", Kind::counts, false, {}},
        {"member", Kind::expression, false, {}},
        {"end", Kind::choice, false, {"commit", "abort"}},
        {"owed", Kind::truth, false, {}, "must_commit"},
        {"alone", Kind::truth, false, {}, "never_fenced"},
        {"within", Kind::duration, false, {}}},
       {{"wait", Kind::truth, false, {}}},
       {}},
      {"member",
       Kind::mapping,
       {{"client", Kind::client, true, {}},
        {"group", Kind::text, false, {}},
        {"topics", Kind::texts, false, {}},
        {"protocol", Kind::choice, false, {"classic", "consumer"}},
        {"owed", Kind::integer, false, {}, "min_partitions"},
        {"assignor", Kind::choice, false, {"range", "roundrobin", "cooperative-sticky"}},
        {"static", Kind::text, false, {}},
        {"session", Kind::duration, false, {}},
        {"max_poll", Kind::duration, false, {}},
        {"commits", Kind::truth, false, {}},
        {"syncs", Kind::truth, false, {}},
        {"polls", Kind::truth, false, {}},
        {"commit", Kind::counts, false, {}},
        {"generation", Kind::expression, false, {}},
        {"ask", Kind::truth, false, {}, "fetch_offsets"},
        {"rewind", Kind::truth, false, {}},
        {"end", Kind::choice, false, {"leave", "crash"}}},
       {{"wait", Kind::truth, false, {}}},
       {}},
      {"make_leader",
       Kind::mapping,
       {{"node", Kind::expression, true, {}}, {"partition", Kind::expression, true, {}}},
       {},
       {}},
      {"elect",
       Kind::mapping,
       {{"partition", Kind::expression, true, {}}, {"unclean", Kind::truth, false, {}}},
       {},
       {}},
      {"move",
       Kind::mapping,
       {{"partition", Kind::expression, true, {}}, {"to", Kind::expression, false, {}}, {"first", Kind::expression, false, {}}},
       {},
       {}},
      {"alter", Kind::mapping, {{"topic", Kind::text, true, {}}, {"set", Kind::config, true, {}}}, {}, {}},
      {"create",
       Kind::mapping,
       {{"topic", Kind::text, true, {}},
        {"partitions", Kind::integer, false, {}},
        {"replication", Kind::integer, false, {}},
        {"set", Kind::config, false, {}}},
       {},
       {}},
      {"delete",
       Kind::mapping,
       {{"topic", Kind::text, true, {}}, {"via", Kind::expression, false, {}}},
       {{"wait", Kind::truth, false, {}}},
       {}},
      {"voters",
       Kind::mapping,
       {{"add", Kind::expression, false, {}},
        {"remove", Kind::expression, false, {}},
        {"via", Kind::expression, false, {}}},
       {{"wait", Kind::truth, false, {}}},
       {}},
      {"repeat", Kind::mapping, {{"times", Kind::expression, true, {}}, {"do", Kind::steps, true, {}}}, {}, {}},
      {"each",
       Kind::mapping,
       {{"in", Kind::expression, true, {}}, {"as", Kind::new_name, true, {}}, {"do", Kind::steps, true, {}}},
       {},
       {}},
      {"if", Kind::condition, {}, {{"then", Kind::steps, true, {}}, {"else", Kind::steps, false, {}}}, {}},
  };
  return table;
}

const VerbSpec* verb_of_fault(std::string_view name) {
  static const std::map<std::string_view, std::string_view> requests{
      {"partition.elect", "elect"}, {"partition.move", "move"}, {"topic.set", "alter"}, {"quorum.voters", "voters"}};
  if (!requests.contains(name) && std::ranges::count(fault_names(), name) == 0) return nullptr;
  return &*std::ranges::find(verbs(), requests.contains(name) ? requests.at(name) : "fault", &VerbSpec::name);
}

}  // namespace ordeal::scenario
