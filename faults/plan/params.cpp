// The table of all parameters of faults: how each is read and printed.
#include "faults/plan/params.h"

#include <algorithm>
#include <charconv>
#include <cmath>
#include <functional>
#include <map>
#include <utility>

#include "broker/base/config_text.h"

namespace ordeal::plan {
namespace {

constexpr std::int64_t kParameterMax = 1'000'000'000;
constexpr double kPerPercent = 10'000;
constexpr std::int64_t kPpmMax = 500'000;

struct GivenParam {
  Reader& reader;
  YAML::Node node;
  std::string path;

  [[nodiscard]] std::size_t place_among(const std::vector<std::string>& words) const {
    return reader.choice(node, path, words);
  }
};

struct Param {
  std::function<void(const GivenParam&, Params&)> read;
  std::function<nlohmann::json(const Params&)> print;
  bool always_printed = false;
};

Param truth_param(bool Params::* field) {
  return {[=](const GivenParam& given, Params& into) { into.*field = given.reader.boolean(given.node, given.path); },
          [=](const Params& params) { return params.*field; }};
}

Param text_param(std::string Params::* field, const std::vector<std::string>& words = {}) {
  return {[=](const GivenParam& given, Params& into) {
            into.*field = words.empty() ? given.reader.text(given.node, given.path) : words[given.place_among(words)];
          },
          [=](const Params& params) { return params.*field; }};
}

Param duration_param(Duration Params::* field) {
  return {[=](const GivenParam& given, Params& into) { into.*field = given.reader.duration(given.node, given.path); },
          [=](const Params& params) { return format_duration(params.*field); }};
}

template <class Number>
Param number_param(Number Params::* field, std::int64_t low = 0, std::int64_t high = kParameterMax) {
  return {[=](const GivenParam& given, Params& into) {
            into.*field = static_cast<Number>(given.reader.integer(given.node, given.path, low, high));
          },
          [=](const Params& params) { return std::optional(params.*field).value_or(0); }};
}

// `words` are in the order of the values.
template <class Enum>
Param choice_param(Enum Params::* field, const std::vector<std::string>& words, bool always_printed = false) {
  return {[=](const GivenParam& given, Params& into) { into.*field = static_cast<Enum>(given.place_among(words)); },
          [=](const Params& params) { return words[static_cast<std::size_t>(params.*field)]; }, always_printed};
}

void read_listeners(const GivenParam& given, Params& into) {
  if (!given.node.IsSequence() || given.node.size() > 3) {
    given.reader.complain(given.node, given.path, "a list such as [replication, control] is expected");
    return;
  }
  const std::vector<std::string> names(kListenerNames.begin(), kListenerNames.end());
  for (const YAML::Node& entry : given.node) {
    const auto listener = static_cast<ListenerClass>(given.reader.choice(entry, given.path, names));
    if (std::ranges::count(into.listeners, listener) == 0) into.listeners.push_back(listener);
  }
}

nlohmann::json print_listeners(const Params& params) {
  nlohmann::json names;
  for (const ListenerClass listener : params.listeners) names.push_back(listener_name(listener));
  return names;
}

void read_offset(const GivenParam& given, Params& into) {
  const std::string text = given.reader.text(given.node, given.path);
  const bool back = text.starts_with("-");
  if (const auto offset = parse_duration(text.substr(back ? 1 : 0))) {
    into.offset = back ? -*offset : *offset;
  } else {
    given.reader.complain(given.node, given.path, offset.error().text);
  }
}

nlohmann::json print_offset(const Params& params) {
  return (params.offset < Duration::zero() ? "-" : "") + format_duration(std::chrono::abs(params.offset));
}

// Below 0.1 %, probes would need too long to show the effect.
void read_percent(const GivenParam& given, Params& into) {
  std::string text = given.reader.text(given.node, given.path);
  if (text.ends_with('%')) text.pop_back();
  double percent = 0;
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), percent);
  if (error == std::errc() && end == text.data() + text.size() && percent >= 0.1 && percent <= 100) {
    into.per_million = static_cast<std::uint64_t>(std::llround(percent * kPerPercent));
  } else {
    given.reader.complain(given.node, given.path, "a percentage from 0.1 to 100 is expected");
  }
}

nlohmann::json print_percent(const Params& params) { return static_cast<double>(params.per_million) / kPerPercent; }

void read_period(const GivenParam& given, Params& into) {
  into.period = given.reader.duration(given.node, given.path);
  if (into.period < 1ms) given.reader.complain(given.node, given.path, "at least 1ms is expected");
}

void read_settings(const GivenParam& given, Params& into) {
  if (!given.node.IsMap()) {
    given.reader.complain(given.node, given.path, "a mapping such as {retention.ms: 1000} is expected");
    return;
  }
  for (const auto& entry : given.node) {
    into.set.emplace_back(given.reader.key(entry.first, given.path), given.reader.text(entry.second, given.path));
  }
}

nlohmann::json print_settings(const Params& params) {
  nlohmann::json set;
  for (const auto& [key, value] : params.set) set[key] = value;
  return set;
}

const Param& param_named(std::string_view name) {
  static const std::map<std::string_view, Param> table{
      {"shape", choice_param(&Params::shape, {kShapeNames.begin(), kShapeNames.end()}, true)},
      {"clients", choice_param(&Params::clients, {"by-shape", "keep", "cut"})},
      {"direction", choice_param(&Params::direction, {"out", "in"}, true)},
      {"listeners", {read_listeners, print_listeners}},
      {"purge", truth_param(&Params::purge)},
      {"timeout", duration_param(&Params::timeout)},
      {"restart", truth_param(&Params::restart)},
      {"call", number_param(&Params::call, 1)},
      {"process", truth_param(&Params::process)},
      {"by", duration_param(&Params::by)},
      {"jitter", duration_param(&Params::jitter)},
      {"one_in", number_param(&Params::one_in)},
      {"api", text_param(&Params::api)},
      {"reply", truth_param(&Params::reply)},
      {"action", choice_param(&Params::action, {"delay", "drop", "duplicate", "hold", "damage"}, true)},
      {"op", text_param(&Params::op, {"open", "read", "write", "sync", "truncate", "rename", "remove", "list",
                                      "create_directory", "sync_directory", "exists", "any"})},
      {"operation", text_param(&Params::op, {"write", "read", "all"})},
      {"outcome", text_param(&Params::op)},
      {"path", text_param(&Params::path)},
      {"skip", number_param(&Params::skip)},
      {"count", number_param(&Params::count, 1)},
      {"error", choice_param(&Params::no_space, {"io", "no_space"})},
      {"room", number_param(&Params::room)},
      {"transient", truth_param(&Params::transient)},
      {"at", choice_param(&Params::at, {"drawn", "byte", "value"})},
      {"byte", number_param(&Params::byte, -kParameterMax)},
      {"bit", number_param(&Params::bit, 0, 7)},
      {"offset", {read_offset, print_offset}},
      {"ppm", number_param(&Params::ppm, -kPpmMax, kPpmMax)},
      {"period", {read_period, duration_param(&Params::period).print}},
      {"percent", {read_percent, print_percent}},
      {"bytes_per_s", number_param(&Params::bytes_per_s, 1000)},
      {"checksum", choice_param(&Params::valid_checksum, {"invalid", "valid"})},
      {"bytes", number_param(&Params::bytes, 1)},
      {"timers", truth_param(&Params::timers)},
      {"unclean", truth_param(&Params::unclean)},
      {"back", truth_param(&Params::back)},
      {"change", choice_param(&Params::remove, {"add", "remove"}, true)},
      {"topic", text_param(&Params::topic)},
      {"set", {read_settings, print_settings}},
  };
  return table.at(name);
}

constexpr std::string_view kRestartAfter = "restart_after";  // an alias of the step's `hold`

// Returns the other name under which a parameter is accepted, or an empty string.
std::string param_alias(std::string_view name) {
  if (name == "room") return "free_bytes";
  return name == "back" ? "move_back" : "";
}

bool is_given(const Params& params, std::string_view name) {
  return param_named(name).print(params) != param_named(name).print({});
}

}  // namespace

Params read_params(Reader& reader, const YAML::Node& node, const std::string& path, Verb verb,
                   std::optional<Duration>* hold) {
  Params params;
  Fields fields(reader, node, path);
  for (const std::string& name : config_text::split(kind_of(verb).params, ' ')) {
    if (name == kRestartAfter && hold == nullptr) continue;
    const auto value = fields.get(name, param_alias(name));
    if (!value) continue;
    if (name != kRestartAfter) {
      param_named(name).read({reader, *value, fields.path(name)}, params);
    } else if (std::exchange(*hold, reader.duration(*value, fields.path(name)))) {
      reader.complain(*value, fields.path(name), "it is an alias of `hold`; give only one of them");
    }
  }
  fields.finish();
  return params;
}

Result<Params> parse_params(Verb verb, const std::string& text) {
  Reader reader("params");
  Params params = read_params(reader, YAML::Load(text), "", verb);
  if (const auto& error = reader.error()) return fail(*error);
  return params;
}

nlohmann::json print_params(const Params& params, Verb verb) {
  nlohmann::json out = nlohmann::json::object();
  for (const std::string& name : config_text::split(kind_of(verb).params, ' ')) {
    if (name == kRestartAfter) continue;
    if (param_named(name).always_printed || is_given(params, name)) out[name] = param_named(name).print(params);
  }
  return out;
}

std::string missing_param(const Params& params, Verb verb) {
  const bool delays = verb == Verb::net_message && params.action == MessageAction::delay;
  const std::vector<std::string> needed = config_text::split(delays ? "by" : kind_of(verb).needs, ' ');
  const bool given = std::ranges::any_of(needed, [&](std::string_view name) { return is_given(params, name); });
  return given || needed.empty() ? "" : needed.front();
}

}  // namespace ordeal::plan
