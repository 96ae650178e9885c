#include "checker/evidence/run_folder.h"

#include <fmt/format.h>

#include <algorithm>
#include <cerrno>
#include <cstdio>
#include <cstring>
#include <filesystem>
#include <fstream>
#include <sstream>
#include <utility>

#include "broker/base/json.h"
#include "checker/evidence/evidence.h"
#include "checker/evidence/harness_events.h"
#include "checker/evidence/settings.h"

namespace ordeal::checker {
namespace {

using Json = nlohmann::json;
namespace fs = std::filesystem;

Result<std::string> slurp(const std::string& path) {
  std::error_code error;
  if (fs::exists(path, error) && !fs::is_regular_file(path, error)) return fail(Errc::corrupt, path + ": not a regular file");
  std::ifstream in(path, std::ios::binary);
  if (!in) return fail(Errc::not_found, path + ": " + std::strerror(errno));
  std::ostringstream text;
  text << in.rdbuf();
  if (in.bad()) return fail(Errc::io, path + ": cannot be read");
  return std::move(text).str();
}

// `effective` is flat, or grouped one level deep.
Status read_settings(const Json& effective, Settings& into) {
  for (const auto& [key, value] : effective.items()) {
    if (value.is_object()) {
      for (const auto& [inner, setting] : value.items())
        if (!setting.is_structured() && !setting.is_null()) ORDEAL_TRY(parse_setting(inner, scalar(setting), into));
    } else if (!value.is_array() && !value.is_null()) {
      ORDEAL_TRY(parse_setting(key, scalar(value), into));
    }
  }
  return {};
}

void read_nodes(const Json& nodes, Context& into) {
  for (const Json& node : nodes) {
    if (node.is_number())
      into.nodes.push_back(node.get<std::int32_t>());
    else if (node.is_object() && node.contains("id") && node.at("id").is_number())
      into.nodes.push_back(node.at("id").get<std::int32_t>());
  }
}

FaultEvent fault_event(Json line) {
  FaultEvent event;
  event.t_ns = line.at("t").get<std::uint64_t>();
  event.event = line.at("event").get<std::string>();
  if (const auto id = line.find("id"); id != line.end() && !id->is_null()) event.id = scalar(*id);
  event.body = std::move(line);
  return event;
}

std::vector<std::string> lines_of(const std::string& text) {
  std::vector<std::string> lines;
  std::istringstream in(text);
  for (std::string line; std::getline(in, line);) lines.push_back(std::move(line));
  return lines;
}

bool blank(const std::string& line) { return line.find_first_not_of(" \t\r") == std::string::npos; }

// One trace line; of a torn one followed by a new beginning, the new beginning.
bool trace_event(const std::string& line, TraceEvent& out) {
  Json body = try_json(line);
  if (body.is_discarded()) {
    const std::size_t again = line.rfind("{\"t\":");
    if (again == std::string::npos || again == 0) return false;
    body = try_json(line.substr(again));
  }
  if (!body.is_object() || !body.contains("k") || !body.contains("t") || !body["t"].is_number() ||
      !body["k"].is_string())
    return false;
  out.t_ns = body["t"].get<std::uint64_t>();
  out.kind = body["k"].get<std::string>();
  const auto node = body.find("n");
  out.node = node != body.end() && node->is_number() ? node->get<std::int32_t>() : -1;
  out.body = std::move(body);
  return true;
}

Status read_traces(const std::string& folder, Context& into) {
  std::error_code error;
  std::vector<std::string> paths;
  for (const auto& node : fs::directory_iterator(folder + "/nodes", error)) {
    const std::string path = node.path().string() + "/trace.jsonl";
    if (fs::exists(path)) paths.push_back(path);
  }
  std::ranges::sort(paths);
  for (const std::string& path : paths) {
    auto text = slurp(path);
    if (!text) return fail(text.error());
    for (TraceEvent& event : parse_trace(*text, path, into.harness_gaps)) into.traces.push_back(std::move(event));
  }
  return {};
}

}  // namespace

Status parse_trial(const std::string& text, const std::string& name, Context& into, std::string& world) {
  try {
    const Json in = parse_json(text);
    const int schema = in.at("schema").get<int>();
    if (schema != 1) return fail(Errc::unsupported, fmt::format("{}: the file has schema {}, but this build reads "
                                                                "only schema 1", name, schema));
    into.run_id = in.value("run_id", "");
    world = in.value("world", "real");
    if (in.contains("promises") && in.at("promises").is_string())
      into.promise_set = in.at("promises").get<std::string>();
    if (world != "real" && world != "sim") return fail(Errc::corrupt, fmt::format("{}: world is \"{}\", not real or sim", name, world));
    into.min_faults = in.value("min_faults", std::uint64_t{0});
    for (const Json& id : in.value("required_faults", Json::array())) into.required_faults.push_back(scalar(id));
    for (const Json& why : in.value("unmet", Json::array())) into.harness_gaps.push_back(scalar(why));
    // The harness writes the file again, with the phases, when the trial has run to its end.
    if (world != "sim" && in.value("phases", Json()) == Json::object())
      into.harness_gaps.emplace_back("the trial was interrupted or failed before it finished");
    if (const Json workload = in.value("workload", Json()); workload.is_object()) into.workload = workload.value("name", "");
    for (const Json& file : in.value("histories", Json::array())) {
      const fs::path path = fs::path(name).parent_path() / "history" / fs::path(scalar(file)).filename();
      if (!fs::exists(path)) into.harness_gaps.push_back(path.string() + " is missing");
    }
    if (in.contains("nodes")) read_nodes(in.at("nodes"), into);
    if (in.contains("effective")) {
      if (auto settings = read_settings(in.at("effective"), into.settings); !settings)
        return fail(settings.error().at(name));
    }
  } catch (const std::exception& problem) {  // nlohmann reports by exception
    return fail(Errc::corrupt, name + ": " + problem.what());
  }
  return {};
}

Result<std::vector<FaultEvent>> parse_faults(const std::string& text, const std::string& name,
                                             std::vector<std::string>& gaps) {
  std::vector<FaultEvent> events;
  const std::vector<std::string> lines = lines_of(text);
  const bool whole = text.empty() || text.back() == '\n';
  bool stopped = false;
  for (std::size_t i = 0; i < lines.size(); ++i) {
    if (blank(lines[i])) continue;
    try {
      events.push_back(fault_event(parse_json(lines[i])));
      stopped = stopped || events.back().event == "nemesis.stop";
    } catch (const std::exception& problem) {      // nlohmann reports by exception
      if (i + 1 == lines.size() && !whole) break;  // cut short by its writer's death: the missing stop tells it
      return fail(Errc::corrupt, fmt::format("{} line {}: {}", name, i + 1, problem.what()));
    }
  }
  if (!stopped) gaps.push_back(name + " ends before nemesis.stop: fault events may be missing");
  return events;
}

std::vector<TraceEvent> parse_trace(const std::string& text, const std::string& name, std::vector<std::string>& gaps) {
  std::vector<TraceEvent> events;
  std::size_t number = 0, first_corrupt = 0;
  for (const std::string& line : lines_of(text)) {
    ++number;
    if (blank(line)) continue;
    TraceEvent event;
    if (trace_event(line, event))
      events.push_back(std::move(event));
    else if (first_corrupt == 0 && !(line.starts_with('{') && try_json(line).is_discarded()))  // not a torn event
      first_corrupt = number;
  }
  if (first_corrupt > 0) gaps.push_back(fmt::format("{} line {} is not a trace event", name, first_corrupt));
  return events;
}

Result<Context> read_context(const std::string& folder) {
  Context context;
  auto trial = slurp(folder + "/trial.json");
  if (!trial) return fail(trial.error());
  std::string world;
  ORDEAL_TRY(parse_trial(*trial, folder + "/trial.json", context, world));
  const std::string faults_path = folder + "/faults.jsonl";
  if (fs::exists(faults_path)) {
    auto text = slurp(faults_path);
    if (!text) return fail(text.error());
    std::vector<std::string> gaps;
    auto faults = parse_faults(*text, faults_path, gaps);
    if (!faults) return fail(faults.error());
    context.faults = std::move(*faults);
    if (world != "sim") {
      std::vector<std::string> later = std::exchange(context.harness_gaps, {});  // a crash explains most other gaps
      ORDEAL_TRY(apply_harness_events(context, faults_path));
      for (const auto* more : {&later, &gaps}) context.harness_gaps.insert(context.harness_gaps.end(), more->begin(), more->end());
    }
  } else if (world != "sim") {
    context.harness_gaps.push_back(faults_path + " is missing, so the actions of the harness are unknown");
  }
  ORDEAL_TRY(read_traces(folder, context));
  if (const std::string live = folder + "/live.jsonl"; fs::exists(live)) {
    const auto output = slurp(live);
    if (!output) return fail(output.error());
    context.live_alarm = first_alarm(*output);
  }
  return context;
}

Status write_file(const std::string& path, const std::string& text) {
  // The temporary file is created exclusively, so that no existing file or link of its name is written to.
  std::string fresh;
  std::FILE* out = nullptr;
  for (int attempt = 1; out == nullptr; ++attempt) {
    fresh = fmt::format("{}.new{}", path, attempt);
    out = std::fopen(fresh.c_str(), "wbxe");
    if (out == nullptr && errno != EEXIST) return fail(Errc::io, path + ": cannot be written: " + std::strerror(errno));
  }
  const bool written = std::fwrite(text.data(), 1, text.size(), out) == text.size();
  if (std::fclose(out) == 0 && written && std::rename(fresh.c_str(), path.c_str()) == 0) return {};
  const std::string why = std::strerror(errno);
  std::remove(fresh.c_str());
  return fail(Errc::io, path + ": cannot be written: " + why);
}

}  // namespace ordeal::checker
