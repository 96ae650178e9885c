// JSON lines in: our own export, or what another tool's log test can say with the same few fields.
//
// Values may be numbers or strings. Whole numbers below a small multiple of the line count are kept as they are (so
// an export comes back equal); anything else is numbered in order of first appearance.
#include <fmt/format.h>

#include <algorithm>
#include <array>
#include <istream>
#include <map>
#include <nlohmann/json.hpp>
#include <optional>
#include <utility>

#include "workloads/history/codec.h"
#include "workloads/history/shares.h"
#include "workloads/history/export.h"
#include "workloads/history/json_line.h"
#include "workloads/history/reader.h"

namespace ordeal::history {
namespace {

using ParsedJson = nlohmann::json;

using json_line::integer;

// Returns the first field of an event that the format does not have, or nothing.
std::string unknown_field(const ParsedJson& line) {
  constexpr std::string_view kKnown[] = {"t",     "p",      "f",          "type",    "topic",      "partition",   "offset",
                                         "value", "epoch",  "error",      "foreign", "group",      "txn",         "transactional_id",
                                         "node",  "stable", "earlier_ns", "limit",   "deliveries", "producer_id", "outcome"};
  for (const auto& field : line.items())
    if (std::ranges::find(kKnown, field.key()) == std::end(kKnown)) return field.key();
  return {};
}

std::string unhex(const std::string& text) {
  if (text.size() % 2 != 0 || text.find_first_not_of("0123456789abcdefABCDEF") != std::string::npos)
    throw std::runtime_error("\"head\" is not hexadecimal");
  std::string out;
  for (std::size_t at = 0; at + 1 < text.size(); at += 2)
    out.push_back(static_cast<char>(std::stoi(text.substr(at, 2), nullptr, 16)));
  return out;
}

const std::map<std::string, Function>& functions() {
  static const auto names = [] {
    std::map<std::string, Function> out;
    for (std::uint8_t f = 0; f <= static_cast<std::uint8_t>(kLastFunction); ++f)
      out[function_name(static_cast<Function>(f))] = static_cast<Function>(f);
    return out;
  }();
  return names;
}

const std::map<std::string, Type>& types() {
  static const std::map<std::string, Type> names{
      {"invoke", Type::invoke}, {"ok", Type::ok}, {"fail", Type::fail}, {"info", Type::info}};
  return names;
}

struct Importer {
  std::string name;
  std::vector<FileView> files;
  std::vector<std::shared_ptr<std::vector<Record>>> records;
  std::map<TopicPartition, std::uint16_t> objects;  // of the current file
  std::vector<std::vector<std::string>> values;     // per file, per record: the value's text, "" for none
  std::uint32_t next_detail = 0;
  std::size_t sends = 0;
  std::size_t line_number = 0;
  std::string unknown_fields_note{};

  FileView& file() { return files.back(); }

  void begin_file(Header header) {
    FileView view;
    view.header = std::move(header);
    view.name = name + ":" + view.header.writer;
    view.closed = true;
    objects.clear();
    for (std::size_t i = 0; i < view.header.objects.size(); ++i)
      objects[view.header.objects[i]] = static_cast<std::uint16_t>(i);
    files.push_back(std::move(view));
    records.push_back(std::make_shared<std::vector<Record>>());
    values.emplace_back();
    next_detail = 0;
  }

  void ensure_file() {
    if (files.empty()) {
      Header header;
      header.run_id = "import";
      header.writer = "import";
      header.client_kind = "import";
      begin_file(std::move(header));
    }
  }

  std::uint16_t object_of(const ParsedJson& line) {
    const TopicPartition where{line.at("topic").get<std::string>(), integer<PartitionId>(line, "partition")};
    const auto known = objects.find(where);
    if (known != objects.end()) return known->second;
    if (file().header.objects.size() + 1 >= kNoObject) throw std::runtime_error("too many topic-partitions");
    const auto id = static_cast<std::uint16_t>(file().header.objects.size());
    file().header.objects.push_back(where);
    return objects[where] = id;
  }

  void header(const ParsedJson& in) {
    Header out;
    out.schema = integer(in, "schema", kSchema);
    if (out.schema > kSchema) throw std::runtime_error("the history schema is newer than this build supports");
    out.run_id = in.value("run_id", "import");
    out.writer = in.value("writer", fmt::format("import-{}", files.size()));
    out.client_kind = in.value("client_kind", "import");
    out.client_version = in.value("client_version", "");
    out.protocol_versions = in.value("protocol_versions", std::map<std::string, std::int32_t>{});
    out.config = in.value("config", std::map<std::string, std::string>{});
    out.value_first = integer(in, "value_first", std::uint64_t{0});
    out.value_stride = integer(in, "value_stride", std::uint64_t{0});
    for (const ParsedJson& object : in.value("objects", ParsedJson::array()))
      out.objects.push_back({object.at("topic").get<std::string>(), integer<PartitionId>(object, "partition")});
    begin_file(std::move(out));
  }

  std::uint16_t detail(const ParsedJson& line) {
    if (!line.contains("error") && !line.contains("foreign") && !line.contains("group") &&
        !line.contains("transactional_id"))
      return 0;
    const auto id = static_cast<std::uint16_t>(std::min<std::uint32_t>(++next_detail, kDetailOverflow));
    if (line.contains("error")) {
      const ParsedJson& error = line.at("error");
      file().side.errors[id] =
          error.is_string() ? ErrorDetail{error.get<std::string>(), 0, "", false, ""}
                            : ErrorDetail{error.value("class", ""), integer(error, "code", 0), error.value("text", ""),
                                          error.value("retriable", false), error.value("status", "")};
    } else if (line.contains("group")) {
      const ParsedJson& who = line.at("group");
      if (id != kDetailOverflow)  // one that stands for several would charge the wrong member
        file().side.memberships[id] = {who.at("id").get<std::string>(), who.value("member", ""),
                                       who.value("instance", ""), integer(who, "generation", -1),
                                       who.value("protocol", "") == "consumer"};
    } else if (line.contains("transactional_id")) {
      file().side.txn_ids[id] = line.at("transactional_id").get<std::string>();
    } else {
      const ParsedJson& foreign = line.at("foreign");
      file().side.foreign[id] = {foreign.value("reason", "bad_magic"), integer(foreign, "size", 0U),
                                 unhex(foreign.value("head", ""))};
    }
    return id;
  }

  // What has a name of its own in the line and shares a field of the record (record.h).
  static void special(const ParsedJson& line, Record& record) {
    const bool begins = record.type == Type::invoke;
    const std::int64_t txn = integer(line, "txn", kNoTxn);
    if (txn < kNoTxn || txn >= static_cast<std::int64_t>(kForeignValue)) throw std::runtime_error("\"txn\" is out of range");
    if ((record.function == Function::send || record.function == Function::poll) && begins)
      record.offset = txn;
    else if (txn >= 0)
      record.set_value(static_cast<std::uint64_t>(txn), record.leader_epoch());
    if (record.function == Function::offset_fetch && begins) record.offset = line.value("stable", false) ? 1 : 0;
    if (record.function == Function::acquire && begins) record.offset = integer(line, "earlier_ns", std::int64_t{0});
    if (record.function == Function::acquire) record.set_value(kNoValue, integer(line, "deliveries", std::int16_t{-1}));
    if (record.function == Function::lower_limit) record.offset = integer<std::int64_t>(line, "limit");
    if (record.function == Function::acknowledge) {
      const auto named = std::ranges::find(kOutcomeNames, line.at("outcome").get<std::string>());
      record.set_value(kNoValue, static_cast<LeaderEpoch>(named - kOutcomeNames.begin()));
    }
    if ((record.function == Function::offset_fetch || record.function == Function::acquire) && line.contains("node"))
      record.set_value(integer<std::uint64_t>(line, "node"), record.leader_epoch());
    if (record.function == Function::txn_init && !begins) record.offset = integer(line, "producer_id", kNoProducerId);
  }

  // An optional field has a default, which must not stand in for a field whose name is misspelt.
  void check_fields(const ParsedJson& line, const Record& record) {
    const bool is_read = record.function == Function::read || record.function == Function::audit;
    const bool ok = record.type == Type::ok;
    const bool proves_end = record.function == Function::audit_end || record.function == Function::list_end;
    const bool lacks_value = is_read && !line.contains("value") && !line.contains("foreign");
    // An export omits what the client did not report, and its header has the client's kind.
    if (file().header.client_kind == "import" && ok && (lacks_value || ((is_read || proves_end) && !line.contains("offset"))))
      throw std::runtime_error(fmt::format("this {} has no \"{}\"", function_name(record.function), lacks_value ? "value" : "offset"));
    const std::string unknown = unknown_field(line);
    if (unknown.empty()) return;
    const char* const missing = !line.contains("type") && !is_read ? "type"
                                : !line.contains("p")              ? "p"
                                : lacks_value                      ? "value"
                                : ok && !line.contains("offset")   ? "offset"
                                                                   : nullptr;
    if (missing != nullptr) throw std::runtime_error(fmt::format("unknown field \"{}\" in an event without \"{}\"", unknown, missing));
    if (unknown_fields_note.empty())
      unknown_fields_note = fmt::format("unknown fields were skipped, first \"{}\" in line {}", unknown, line_number);
  }

  void operation(const ParsedJson& line) {
    ensure_file();
    const auto function = functions().find(line.at("f").get<std::string>());
    if (function == functions().end()) throw std::runtime_error("unknown \"f\": " + line.at("f").dump());
    const auto type = types().find(line.value("type", "ok"));
    if (type == types().end()) throw std::runtime_error("unknown \"type\": " + line.at("type").dump());
    Record record;
    record.time_ns = integer<std::uint64_t>(line, "t");
    record.process = integer(line, "p", std::uint16_t{0});
    record.function = function->second;
    record.type = type->second;
    if (line.contains("topic")) record.object = object_of(line);
    record.offset = integer(line, "offset", std::int64_t{-1});
    if (const char* problem = codec::range_problem(record)) throw std::runtime_error(problem);
    check_fields(line, record);
    record.detail = detail(line);
    const LeaderEpoch epoch = integer(line, "epoch", kNoEpoch);
    if (epoch < -1 || epoch >= (1 << 23)) throw std::runtime_error("\"epoch\" is out of range");
    record.set_value(line.contains("foreign") ? kForeignValue : kNoValue, epoch);
    special(line, record);
    if (const char* problem = codec::record_problem(record, file().header.objects.size()))
      throw std::runtime_error(problem);
    std::string value;
    if (line.contains("value") && value_is_sent(record.function)) {
      const ParsedJson& in = line.at("value");
      value = in.is_string() ? "s" + in.get<std::string>() : in.dump();
    }
    if (function->second == Function::send) {
      if (value.empty()) throw std::runtime_error("this send has no \"value\"");
      sends += type->second == Type::invoke ? 1 : 0;
    }
    records.back()->push_back(record);
    values.back().push_back(std::move(value));
  }

  void batch(const ParsedJson& in) {
    ensure_file();
    AuditBatch batch;
    batch.object = object_of(in);
    batch.base_offset = integer<Offset>(in, "base_offset");
    batch.last_offset = integer<Offset>(in, "last_offset");
    if (batch.base_offset < 0 || batch.last_offset < batch.base_offset || batch.last_offset > codec::kLargestOffset)
      throw std::runtime_error("the offsets are invalid");
    batch.leader_epoch = integer(in, "epoch", kNoEpoch);
    batch.producer_id = integer(in, "producer_id", kNoProducerId);
    batch.producer_epoch = integer(in, "producer_epoch", ProducerEpoch{-1});
    batch.base_sequence = integer(in, "base_sequence", -1);
    batch.record_count = integer(in, "records", 0U);
    const int control = integer(in, "control", 0);
    if (control < 0 || control > 3) throw std::runtime_error("unknown \"control\"");
    batch.control = static_cast<ControlType>(control);
    batch.crc_ok = in.value("crc_ok", true);
    if (const auto said = in.find("transactional"); said != in.end() && said->is_boolean())
      batch.transactional = said->get<bool>() ? Transactional::yes : Transactional::no;
    file().side.batches.push_back(batch);
  }

  void reset(const ParsedJson& in) {
    ensure_file();
    file().side.resets.push_back(
        {integer(in, "p", std::uint16_t{0}), integer(in, "t", std::uint64_t{0}), integer(in, "old_producer_id", kNoProducerId),
         integer(in, "old_producer_epoch", ProducerEpoch{-1}), integer(in, "new_producer_id", kNoProducerId),
         integer(in, "new_producer_epoch", ProducerEpoch{-1}), integer(in, "cause", 0), integer(in, "cause_object", kNoObject),
         integer(in, "cause_sequence", -1), integer(in, "cause_node", kNoNode)});
  }

  void line(const std::string& text) {
    const ParsedJson line = json_line::parse_object(text);
    if (line.contains("f")) return operation(line);  // whatever other fields it has
    if (line.size() > 1 && std::ranges::count_if(std::array{"header", "batch", "reset", "note", "end"}, [&](const char* kind) { return line.contains(kind); }) > 1)
      throw std::runtime_error("a line must contain exactly one header, event or side entry");
    if (line.contains("header")) return header(line.at("header"));
    if (line.contains("batch")) return batch(line.at("batch"));
    if (line.contains("reset")) return reset(line.at("reset"));
    if (line.contains("note")) {
      ensure_file();
      return file().side.notes.push_back(line.at("note").get<std::string>());
    }
    if (line.contains("end")) {
      ensure_file();
      file().closed = line.at("end").value("closed", true);
      return;
    }
    operation(line);
  }

  // Whole numbers stay when the table they index stays small; one odd value renumbers all of them.
  void number_values() {
    bool keep = true;
    const std::uint64_t bound = 16 * sends + 1024;
    for (const auto& texts : values)
      for (const std::string& text : texts) {
        if (text.empty()) continue;
        keep = keep && text.size() < 13 && text.find_first_not_of("0123456789") == std::string::npos &&
               std::stoull(text) < bound;
      }
    std::map<std::string, std::uint64_t> ids;
    for (std::size_t f = 0; f < files.size(); ++f) {
      for (std::size_t i = 0; i < values[f].size(); ++i) {
        const std::string& text = values[f][i];
        if (text.empty()) continue;
        Record& record = (*records[f])[i];
        const std::uint64_t id = keep ? std::stoull(text) : ids.emplace(text, ids.size()).first->second;
        record.set_value(id, record.leader_epoch());
      }
      if (!records[f]->empty()) files[f].blocks.emplace_back(*records[f]);
      files[f].storage = records[f];
    }
    if (!keep && !files.empty())
      files.front().side.notes.push_back("values were numbered in order of first appearance");
  }
};

}  // namespace

Result<History> import_jsonl(std::istream& in, const std::string& name) {
  Importer importer{name, {}, {}, {}, {}, 0, 0};
  std::string text;
  for (std::size_t number = 1; std::getline(in, text); ++number) {
    if (text.find_first_not_of(" \t\r") == std::string::npos) continue;
    importer.line_number = number;
    try {
      importer.line(text);
    } catch (const std::exception& problem) {  // nlohmann reports by exception
      return fail(Errc::corrupt, fmt::format("{} line {}: {}", name, number, json_line::describe(problem)));
    }
  }
  importer.ensure_file();  // An empty file is an empty history, whose verdict is unknown.
  importer.number_values();
  auto history = join(std::move(importer.files));
  if (history && !importer.unknown_fields_note.empty()) history->notes.push_back(importer.unknown_fields_note);
  return history;
}

}  // namespace ordeal::history
