#include <algorithm>
#include <deque>
#include <fstream>
#include <functional>
#include <map>
#include <ostream>
#include <queue>
#include <tuple>

#include "checker/formats/history.h"

namespace ordeal::formats {
namespace {

struct Line {
  std::uint64_t when = 0;
  bool ends = false;
  std::size_t operation = 0;

  // At equal times beginnings come first, so that the order of lines says as well that they are concurrent.
  bool operator>(const Line& other) const {
    return std::tie(when, ends, operation) > std::tie(other.when, other.ends, other.operation);
  }
};

// A keyword where it can be one.
Value function_of(const Operation& operation) {
  const bool plain = !operation.function.empty() && std::ranges::all_of(operation.function, [](char c) {
    return (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') || c == '-' || c == '_' || c == '/';
  });
  return plain ? Value::word(operation.function) : Value::text(operation.function);
}

const char* type_name(const Operation& operation, bool ends) {
  if (!ends) return "invoke";
  return operation.outcome == Outcome::ok ? "ok" : operation.outcome == Outcome::fail ? "fail" : "info";
}

// What never ended has no time of its own.
std::int64_t time_of(const Operation& operation, bool ends) {
  return ends && operation.ret_ns >= 0 ? operation.ret_ns : operation.invoke_ns;
}

void write_line(const History& history, const Operation& operation, bool ends, Format format, std::ostream& out) {
  bool first = true;
  const auto field = [&](const char* name, const Value& value) {
    if (format == Format::edn)
      out << (first ? "{:" : ", :") << name << ' ' << to_edn(value);
    else
      out << (first ? "{\"" : ",\"") << name << "\":" << to_json(value);
    first = false;
  };
  field("type", Value::word(type_name(operation, ends)));
  if (!history.unnamed_processes) field("process", operation.process >= 0 ? Value::integer(operation.process) : Value::text(history.process_name(operation.process)));
  field("f", function_of(operation));
  if (!operation.key.is_nil()) field("key", operation.key);
  if (operation.every_key) field("every-key", Value::boolean(true));
  if (operation.moved) field("moved", Value::boolean(true));
  if (operation.final) field("final?", Value::boolean(true));
  if (ends ? operation.has_result : operation.has_argument) field("value", ends ? operation.result : operation.argument);
  if (const auto ns = time_of(operation, ends); ns >= 0) field("time", Value::integer(ns));
  if (ends && !operation.error.is_nil()) field("error", operation.error);
  out << "}\n";
}

}  // namespace

void write(const History& history, Format format, std::ostream& out) {
  std::map<std::int64_t, std::deque<Line>> processes;  // each one's lines in their order, also where times are equal
  for (std::size_t i = 0; i < history.operations.size(); ++i) {
    const Operation& operation = history.operations[i];
    std::deque<Line>& lines = processes[operation.process];
    lines.push_back({operation.invoke, false, i});
    // What has no end is said to have none at once: the process may have gone on.
    lines.push_back({operation.ret == kNever ? operation.invoke : operation.ret, true, i});
  }
  std::priority_queue<Line, std::vector<Line>, std::greater<>> next;
  const auto advance = [&](std::deque<Line>& lines) {
    if (lines.empty()) return;
    next.push(lines.front());
    lines.pop_front();
  };
  for (auto& [process, lines] : processes) advance(lines);
  while (!next.empty()) {
    const Line line = next.top();
    next.pop();
    const Operation& operation = history.operations[line.operation];
    // An assumed invocation must not look like a recorded one.
    if (line.ends || !history.completions_only) write_line(history, operation, line.ends, format, out);
    advance(processes[operation.process]);
  }
}

Status write_file(const History& history, const std::string& path) {
  std::ofstream out(path, std::ios::binary | std::ios::trunc);
  write(history, format_by_name(path) == Format::edn ? Format::edn : Format::jsonl, out);
  out.flush();
  return out ? Status{} : fail(Errc::io, path + ": cannot be written");
}

}  // namespace ordeal::formats
