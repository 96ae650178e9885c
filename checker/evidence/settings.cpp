// Kafka's setting names to the few facts the matrix asks for.
#include <algorithm>
#include <charconv>

#include "checker/evidence/settings.h"
#include "checker/verdict/check.h"

namespace ordeal::checker {
namespace {

std::unexpected<Error> bad(const std::string& key, const std::string& value) {
  return fail(Errc::invalid_argument, "setting " + key + " cannot be \"" + value + "\"");
}

bool parse_int(const std::string& text, std::int64_t& out) {
  const auto [end, error] = std::from_chars(text.data(), text.data() + text.size(), out);
  return error == std::errc() && end == text.data() + text.size();
}

bool parse_bool(const std::string& text, bool& out) {
  out = text == "true" || text == "1";
  return out || text == "false" || text == "0";
}

}  // namespace

Status parse_setting(const std::string& key, const std::string& value, Settings& out) {
  std::int64_t number = 0;
  if (key == "acks" || key == "request.required.acks") {
    if (value == "all" || value == "-1")
      out.acks = Acks::all;
    else if (value == "1")
      out.acks = Acks::leader;
    else if (value == "0")
      out.acks = Acks::none;
    else
      return bad(key, value);
  } else if (key == "enable.idempotence") {
    if (!parse_bool(value, out.idempotence)) return bad(key, value);
  } else if (key == "producer.id.expiration.ms") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.producer_expiry_ms = number;
  } else if (key == "request.timeout.ms" || key == "record.value.bytes") {
    if (!parse_int(value, number) || number < 1 || number > INT32_MAX) return bad(key, value);
    (key == "request.timeout.ms" ? out.request_timeout_ms.emplace() : out.value_size) = number;
  } else if (key == "lowest.retention.ms" || key == "lowest.retention.bytes") {
    if (!parse_int(value, number)) return bad(key, value);
    (key == "lowest.retention.ms" ? out.retention_ms : out.retention_bytes) = number;
  } else if (key == "unclean.leader.election.enable") {
    if (!parse_bool(value, out.unclean)) return bad(key, value);
  } else if (key == "log.retention.acts") {
    if (bool acts = false; !parse_bool(value, acts)) return bad(key, value);  // no check depends on it
  } else if (key == "log.start.fixed") {
    bool fixed = false;
    if (!parse_bool(value, fixed)) return bad(key, value);
    if (fixed) out.retention_ms = out.retention_bytes = -1;
  } else if (key == "retries" || key == "message.send.max.retries") {
    if (!parse_int(value, number) || number < 0) return bad(key, value);
    out.retries = number > 0;
  } else if (key == "max.in.flight.requests.per.connection" || key == "max.in.flight") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.one_in_flight = number == 1;
  } else if (key == "replication.factor" || key == "default.replication.factor") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.replication = static_cast<std::int32_t>(number);
  } else if (key == "min.insync.replicas") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.min_isr = static_cast<std::int32_t>(number);
  } else if (key == "log.flush.interval.messages") {
    if (!parse_int(value, number)) return bad(key, value);
    out.fsync = number == 1;
  } else if (key == "isolation.level") {
    if (value != "read_committed" && value != "read_uncommitted") return bad(key, value);
    out.read_committed = value == "read_committed";
  } else if (key == "consumer.mode") {
    if (value != "assign" && value != "subscribe") return bad(key, value);
    out.subscribe = value == "subscribe";
  } else if (key == "auto.offset.reset") {
    out.reset_latest = value == "latest" || value == "largest" || value == "end";
  } else if (key == "transaction.version") {
    if (!parse_int(value, number) || number < 0 || number > 2) return bad(key, value);
    out.transaction_version = static_cast<std::int32_t>(number);
  } else if (key == "transaction.timeout.ms") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.transaction_timeout_ms = static_cast<std::int32_t>(number);
  } else if (key == "transaction.abort.timed.out.transaction.cleanup.interval.ms") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.transaction_scan_ms = static_cast<std::int32_t>(number);
  } else if (key == "offsets.topic.num.partitions") {
    if (!parse_int(value, number) || number < 1) return bad(key, value);
    out.offsets_partitions = static_cast<std::int32_t>(number);
  } else if (key == "pipeline.order") {
    static const std::map<std::string, Delivery> kOrders{{"none", Delivery::none},
                                                         {"at-most-once", Delivery::at_most_once},
                                                         {"at-least-once", Delivery::at_least_once},
                                                         {"exactly-once", Delivery::exactly_once},
                                                         {"effectively-once", Delivery::effectively_once}};
    const auto order = kOrders.find(value);
    if (order == kOrders.end()) return bad(key, value);
    out.delivery = order->second;
  } else if (key == "pipeline.source") {
    out.pipeline_source = value;
  } else if (key == "pipeline.group") {
    out.pipeline_group = value;
  } else if (key == "log.cleanup.policy" || key == "cleanup.policy") {
    out.compaction = value.find("compact") != std::string::npos;
  } else if (key == "record.keys") {
    out.keys = value == "unique" ? Keys::unique : value == "hot" ? Keys::hot : value == "none" ? Keys::none : Keys::unknown;
  }
  return {};
}

Result<Settings> parse_settings(const std::map<std::string, std::string>& config) {
  Settings out;
  for (const auto& [key, value] : config) ORDEAL_TRY(parse_setting(key, value, out));
  return out;
}

Result<Settings> weakest(const Settings& declared, const std::map<std::string, std::string>& client,
                         std::vector<std::string>& notes, const std::string& who) {
  Settings own = declared;
  own.transaction_version = 0;
  for (const auto& [key, value] : client)
    if (const auto parsed = parse_setting(key, value, own); !parsed) return fail(parsed.error().at(who));
  Settings out = declared;
  const auto note = [&](const char* what) {
    notes.push_back(who + " ran with a weaker setting than declared: " + what + "; the check uses the weaker one");
  };
  if (own.acks < out.acks) out.acks = own.acks, note("acks");
  if (!own.idempotence && out.idempotence) out.idempotence = false, note("enable.idempotence=false");
  if (own.retries && !out.retries) out.retries = true, note("retries are on");
  if (!own.one_in_flight && out.one_in_flight) out.one_in_flight = false, note("several requests in flight");
  if (!own.read_committed && out.read_committed) out.read_committed = false, note("isolation.level=read_uncommitted");
  if (own.subscribe && !out.subscribe) out.subscribe = true, note("consumer.mode=subscribe");
  if (own.reset_latest && !out.reset_latest) out.reset_latest = true, note("auto.offset.reset=latest");
  // What clients say of their transactions completes what the trial declares; the weaker version counts.
  if (own.transaction_version != 0 &&
      (out.transaction_version == 0 || own.transaction_version < out.transaction_version))
    out.transaction_version = own.transaction_version;
  out.transaction_timeout_ms = std::max(out.transaction_timeout_ms, own.transaction_timeout_ms);
  if (!out.request_timeout_ms || own.request_timeout_ms < out.request_timeout_ms) out.request_timeout_ms = own.request_timeout_ms;
  out.value_size = std::max(out.value_size, own.value_size);
  if (out.delivery == Delivery::none) out.delivery = own.delivery;
  if (out.pipeline_source.empty()) out.pipeline_source = own.pipeline_source;
  if (out.pipeline_group.empty()) out.pipeline_group = own.pipeline_group;
  return out;
}

}  // namespace ordeal::checker
