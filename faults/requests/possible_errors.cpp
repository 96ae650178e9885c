#include "faults/requests/possible_errors.h"

#include <fmt/format.h>
#include <fmt/ranges.h>

#include <algorithm>
#include <set>

#include "broker/wire/error_codes.h"
#include "faults/requests/failure.h"
#include "faults/requests/words.h"

namespace ordeal::requests {
namespace {

// NOLINTBEGIN(bugprone-macro-parentheses): these are lists of names, which the compiler concatenates.
#define LOADING " COORDINATOR_LOAD_IN_PROGRESS "
#define BUG " UNKNOWN_SERVER_ERROR "
#define UNCONFIRMED " COORDINATOR_NOT_AVAILABLE NOT_COORDINATOR " BUG  // a coordinator's write may have been replicated
#define TOPIC " UNKNOWN_TOPIC_OR_PARTITION TOPIC_AUTHORIZATION_FAILED "
#define LEADER TOPIC " NOT_LEADER_OR_FOLLOWER FENCED_LEADER_EPOCH UNKNOWN_LEADER_EPOCH KAFKA_STORAGE_ERROR " BUG
#define GROUP " GROUP_AUTHORIZATION_FAILED "
#define MEMBER GROUP " UNKNOWN_MEMBER_ID FENCED_INSTANCE_ID INVALID_GROUP_ID "
#define GENERATION MEMBER " ILLEGAL_GENERATION REBALANCE_IN_PROGRESS "
#define COMMIT TOPIC " UNKNOWN_TOPIC_ID OFFSET_METADATA_TOO_LARGE STALE_MEMBER_EPOCH GROUP_ID_NOT_FOUND "
#define HEARTBEAT \
  LOADING GROUP   \
      " UNKNOWN_MEMBER_ID FENCED_MEMBER_EPOCH GROUP_MAX_SIZE_REACHED GROUP_ID_NOT_FOUND TOPIC_AUTHORIZATION_FAILED "
#define PRODUCER LOADING " PRODUCER_FENCED TRANSACTIONAL_ID_AUTHORIZATION_FAILED "
#define TRANSACTION PRODUCER " CONCURRENT_TRANSACTIONS INVALID_PRODUCER_ID_MAPPING "
#define SHARE_SESSION GROUP " SHARE_SESSION_NOT_FOUND INVALID_SHARE_SESSION_EPOCH "
#define FETCH_SESSION " FETCH_SESSION_ID_NOT_FOUND INVALID_FETCH_SESSION_EPOCH "
#define IDEMPOTENT " OUT_OF_ORDER_SEQUENCE_NUMBER INVALID_PRODUCER_EPOCH "
#define TRANSACTIONAL                                                                             \
  " INVALID_TXN_STATE TRANSACTION_ABORTABLE CONCURRENT_TRANSACTIONS INVALID_PRODUCER_ID_MAPPING " \
  "TRANSACTIONAL_ID_AUTHORIZATION_FAILED "
// NOLINTEND(bugprone-macro-parentheses)

struct ApiErrors {
  std::string_view api;
  std::string_view definite;    // the request has had no effect
  std::string_view indefinite;  // it may have been applied
};

constexpr ApiErrors kErrors[] = {
    {"Produce",
     TOPIC IDEMPOTENT TRANSACTIONAL "UNKNOWN_TOPIC_ID INVALID_TOPIC_EXCEPTION NOT_ENOUGH_REPLICAS MESSAGE_TOO_LARGE "
                                    "RECORD_LIST_TOO_LARGE CORRUPT_MESSAGE INVALID_RECORD INVALID_TIMESTAMP",
     BUG "NOT_LEADER_OR_FOLLOWER REQUEST_TIMED_OUT NOT_ENOUGH_REPLICAS_AFTER_APPEND KAFKA_STORAGE_ERROR"},
    {"Fetch",
     LEADER FETCH_SESSION
     "OFFSET_OUT_OF_RANGE OFFSET_NOT_AVAILABLE CORRUPT_MESSAGE UNKNOWN_TOPIC_ID INCONSISTENT_TOPIC_ID",
     ""},
    {"ListOffsets", LEADER "OFFSET_NOT_AVAILABLE REQUEST_TIMED_OUT", ""},
    {"Metadata", TOPIC "LEADER_NOT_AVAILABLE INVALID_TOPIC_EXCEPTION", ""},
    {"CreateTopics",
     "TOPIC_AUTHORIZATION_FAILED TOPIC_ALREADY_EXISTS POLICY_VIOLATION THROTTLING_QUOTA_EXCEEDED "
     "INVALID_TOPIC_EXCEPTION "
     "INVALID_PARTITIONS INVALID_REPLICATION_FACTOR INVALID_REPLICA_ASSIGNMENT INVALID_CONFIG",
     BUG "REQUEST_TIMED_OUT"},
    {"FindCoordinator", GROUP "COORDINATOR_NOT_AVAILABLE TRANSACTIONAL_ID_AUTHORIZATION_FAILED", ""},
    {"JoinGroup",
     LOADING MEMBER "GROUP_MAX_SIZE_REACHED INCONSISTENT_GROUP_PROTOCOL INVALID_SESSION_TIMEOUT REBALANCE_IN_PROGRESS",
     UNCONFIRMED},
    {"SyncGroup", LOADING MEMBER "ILLEGAL_GENERATION INCONSISTENT_GROUP_PROTOCOL", UNCONFIRMED "REBALANCE_IN_PROGRESS"},
    {"Heartbeat", GENERATION UNCONFIRMED, ""},
    {"LeaveGroup", LOADING GROUP "INVALID_GROUP_ID UNKNOWN_MEMBER_ID", UNCONFIRMED},
    {"ConsumerGroupHeartbeat",
     HEARTBEAT "UNRELEASED_INSTANCE_ID FENCED_INSTANCE_ID UNSUPPORTED_ASSIGNOR INVALID_REGULAR_EXPRESSION",
     UNCONFIRMED},
    {"ShareGroupHeartbeat", HEARTBEAT, UNCONFIRMED},
    {"StreamsGroupHeartbeat", HEARTBEAT "UNRELEASED_INSTANCE_ID FENCED_INSTANCE_ID STREAMS_INVALID_TOPOLOGY",
     UNCONFIRMED},
    {"ShareFetch", SHARE_SESSION "SHARE_SESSION_LIMIT_REACHED", BUG},
    {"ShareAcknowledge", SHARE_SESSION TOPIC "UNKNOWN_TOPIC_ID INVALID_RECORD_STATE",
     BUG "NOT_LEADER_OR_FOLLOWER KAFKA_STORAGE_ERROR"},
    {"OffsetFetch",
     LOADING GROUP UNCONFIRMED
     "UNKNOWN_MEMBER_ID STALE_MEMBER_EPOCH UNSTABLE_OFFSET_COMMIT TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_ID",
     ""},
    {"OffsetCommit", LOADING GENERATION COMMIT, UNCONFIRMED},
    {"InitProducerId", PRODUCER "INVALID_TRANSACTION_TIMEOUT CLUSTER_AUTHORIZATION_FAILED",
     UNCONFIRMED "CONCURRENT_TRANSACTIONS"},
    {"AddPartitionsToTxn", TRANSACTION TOPIC, UNCONFIRMED},
    {"AddOffsetsToTxn", TRANSACTION GROUP, UNCONFIRMED},
    {"TxnOffsetCommit", LOADING MEMBER COMMIT TRANSACTIONAL "ILLEGAL_GENERATION INVALID_PRODUCER_EPOCH", UNCONFIRMED},
    {"EndTxn", TRANSACTION "INVALID_TXN_STATE", UNCONFIRMED},
};
constexpr std::string_view kOfAcksAll = "NOT_ENOUGH_REPLICAS NOT_ENOUGH_REPLICAS_AFTER_APPEND REQUEST_TIMED_OUT";
constexpr std::string_view kOfIdempotent = IDEMPOTENT;
constexpr std::string_view kOfTransactional = TRANSACTIONAL;
constexpr std::string_view kOfFetchSession = FETCH_SESSION;
constexpr std::string_view kOfShareSession = SHARE_SESSION;

#undef LOADING
#undef BUG
#undef UNCONFIRMED
#undef TOPIC
#undef LEADER
#undef GROUP
#undef MEMBER
#undef GENERATION
#undef COMMIT
#undef HEARTBEAT
#undef PRODUCER
#undef TRANSACTION
#undef SHARE_SESSION
#undef FETCH_SESSION
#undef IDEMPOTENT
#undef TRANSACTIONAL

// Only earlier brokers return these.
struct Obsolete {
  std::string_view api;
  std::string_view error;
  bool may_be_applied;
  std::string_view instead;  // what Kafka 4.4 does in that situation
};
constexpr Obsolete kObsolete[] = {
    {"Produce", "UNKNOWN_PRODUCER_ID", false, "accepts the batch, or returns OUT_OF_ORDER_SEQUENCE_NUMBER"},
    {"OffsetCommit", "REQUEST_TIMED_OUT", true, "returns COORDINATOR_NOT_AVAILABLE"},
    {"CreateTopics", "NOT_CONTROLLER", true, "retries at the new controller, or returns REQUEST_TIMED_OUT"},
};

// The first version of some APIs that can get an error.
struct Introduction {
  std::string_view error;
  std::string_view apis;
  std::int16_t version;
  std::string_view older_error;  // that earlier versions get; if it is empty, they cannot be in that situation
};
constexpr Introduction kIntroductions[] = {
    {"PRODUCER_FENCED", "InitProducerId", 4, "INVALID_PRODUCER_EPOCH"},
    {"PRODUCER_FENCED", "AddPartitionsToTxn AddOffsetsToTxn EndTxn", 2, "INVALID_PRODUCER_EPOCH"},
    {"KAFKA_STORAGE_ERROR", "Produce", 4, "NOT_LEADER_OR_FOLLOWER"},
    {"KAFKA_STORAGE_ERROR", "Fetch", 6, "NOT_LEADER_OR_FOLLOWER"},
    {"OFFSET_NOT_AVAILABLE", "ListOffsets", 5, "LEADER_NOT_AVAILABLE"},
    {"TRANSACTION_ABORTABLE", "Produce", 11, "INVALID_TXN_STATE"},
    {"TRANSACTION_ABORTABLE", "TxnOffsetCommit", 4, "INVALID_TXN_STATE"},
    {"CONCURRENT_TRANSACTIONS", "Produce", 12, "NOT_ENOUGH_REPLICAS"},
    {"CONCURRENT_TRANSACTIONS", "TxnOffsetCommit", 5, ""},
    {"COORDINATOR_LOAD_IN_PROGRESS", "TxnOffsetCommit", 2, "COORDINATOR_NOT_AVAILABLE"},
    {"GROUP_ID_NOT_FOUND", "OffsetCommit", 9, "ILLEGAL_GENERATION"},
    {"GROUP_ID_NOT_FOUND", "TxnOffsetCommit", 6, "ILLEGAL_GENERATION"},
    {"GROUP_ID_NOT_FOUND", "TxnOffsetCommit", 3, ""},
    {"STALE_MEMBER_EPOCH", "TxnOffsetCommit", 6, "ILLEGAL_GENERATION"},
    {"STALE_MEMBER_EPOCH", "TxnOffsetCommit", 3, ""},
    {"STALE_MEMBER_EPOCH", "OffsetCommit OffsetFetch", 9, ""},
    {"UNKNOWN_TOPIC_ID", "Produce Fetch", 13, ""},
    {"UNKNOWN_TOPIC_ID", "OffsetCommit OffsetFetch", 10, ""},
    {"UNKNOWN_TOPIC_ID", "TxnOffsetCommit", 6, ""},
    {"INCONSISTENT_TOPIC_ID", "Fetch", 13, ""},
    {"FENCED_LEADER_EPOCH", "Fetch", 9, ""},
    {"FENCED_LEADER_EPOCH", "ListOffsets", 4, ""},
    {"UNKNOWN_LEADER_EPOCH", "Fetch", 9, ""},
    {"UNKNOWN_LEADER_EPOCH", "ListOffsets", 4, ""},
    {"UNKNOWN_MEMBER_ID", "OffsetFetch", 9, ""},
    {"UNKNOWN_MEMBER_ID", "TxnOffsetCommit", 3, ""},
    {"ILLEGAL_GENERATION", "TxnOffsetCommit", 3, ""},
    {"THROTTLING_QUOTA_EXCEEDED", "CreateTopics", 6, ""},
    {"INVALID_REGULAR_EXPRESSION", "ConsumerGroupHeartbeat", 1, ""},
};

// Returns the error that the request's version gets instead, which is empty if it can get none.
std::string_view error_for_version(std::string_view error, const Request& request) {
  std::string_view found = error;
  for (const Introduction& one : kIntroductions) {
    if (one.error != error || request.version >= one.version || !is_among(request.api->name, one.apis)) continue;
    if (one.older_error.empty()) return {};
    found = one.older_error;
  }
  return found;
}

std::set<std::string_view> sorted(std::string_view names) {
  const std::vector<std::string_view> words = split(names);
  return {words.begin(), words.end()};
}

bool has_text(const Values& body, const char* name) {
  const Values& value = member(body, name);
  return value.is_string() && value != "";
}

bool has_producer_ids(const Values& produce) {
  constexpr std::size_t kProducerIdAt = 43;  // in a record batch
  for (const Values& topic : produce.at("TopicData")) {
    for (const Values& partition : topic.at("PartitionData")) {
      const Values& records = partition.at("Records");
      if (records.is_null() || records.get_binary().size() < kProducerIdAt + sizeof(std::int64_t)) return false;
      if (load_be<std::int64_t>(&records.get_binary()[kProducerIdAt]) < 0) return false;
    }
  }
  return true;
}

bool is_possible_for_write(const std::string& error, const Values& body) {
  if (is_among(error, kOfAcksAll)) return body.at("Acks") == -1;
  if (is_among(error, kOfIdempotent) || error == "UNKNOWN_PRODUCER_ID") return has_producer_ids(body);
  return !is_among(error, kOfTransactional) || has_text(body, "TransactionalId");
}

bool is_possible_for_fetched_offsets(const std::string& error, const Values& body) {
  const auto names_topics = [](const Values& group) { return !group.at("Topics").empty(); };
  if (body.contains("Groups") ? !std::ranges::all_of(body["Groups"], names_topics) : !names_topics(body)) return false;
  return error != "UNSTABLE_OFFSET_COMMIT" || body.value("RequireStable", false);
}

}  // namespace

std::string check_error(const std::string& api, const std::string& error, bool applied) {
  const std::string help = "see docs/reference/injected-errors.md";
  const auto* const errors = std::ranges::find(kErrors, api, &ApiErrors::api);
  if (errors == std::end(kErrors)) {
    std::vector<std::string_view> apis;
    for (const ApiErrors& one : kErrors) apis.push_back(one.api);
    throw usage(fmt::format("no error can be injected into '{}', only into {}", api, fmt::join(apis, ", ")), help);
  }
  std::set<std::string_view> possible = sorted(errors->indefinite);
  if (!applied) possible.merge(sorted(errors->definite));
  if (possible.contains(error)) return "";
  const auto* const obsolete =
      std::ranges::find_if(kObsolete, [&](const Obsolete& one) { return one.api == api && one.error == error; });
  const bool is_obsolete = obsolete != std::end(kObsolete);
  if (is_obsolete && (obsolete->may_be_applied || !applied))
    return fmt::format("Apache Kafka 4.4 never returns {} for {}; it {}", error, api, obsolete->instead);
  const std::string cause = is_obsolete || is_among(error, errors->definite)
                                ? fmt::format("a broker has not applied {} when it returns {}", api, error)
                                : fmt::format("{} cannot be injected into {}", error, api);
  if (possible.empty()) possible = {"none"};
  throw usage(fmt::format("{}; possible errors: {}", cause, fmt::join(possible, ", ")), help);
}

bool is_possible(const std::string& error, const Request& request) {
  const std::string& api = request.api->name;
  const Values& body = request.body;
  if (error_for_version(error, request).empty()) return false;
  if (api == "Produce") return is_possible_for_write(error, body);
  if (api == "InitProducerId") {
    return is_among(error, "COORDINATOR_LOAD_IN_PROGRESS UNKNOWN_SERVER_ERROR") ||
           has_text(body, "TransactionalId") != (error == "CLUSTER_AUTHORIZATION_FAILED");
  }
  if (api == "AddPartitionsToTxn") return request.version <= 3;  // only brokers send later versions
  if (api == "FindCoordinator" && error.ends_with("_AUTHORIZATION_FAILED"))
    return body.value("KeyType", 0) == (error == "GROUP_AUTHORIZATION_FAILED" ? 0 : 1);
  const bool is_static = has_text(body, "GroupInstanceId") || has_text(body, "InstanceId");
  if (error == "FENCED_INSTANCE_ID") return is_static;
  if (error == "UNRELEASED_INSTANCE_ID") return is_static && body.at("MemberEpoch") == 0;  // that epoch joins the group
  if (api == "ShareFetch" && error.contains("SHARE_SESSION"))  // the epoch 0 opens a session
    return (body.at("ShareSessionEpoch") == 0) == (error == "SHARE_SESSION_LIMIT_REACHED");
  if (api == "ShareAcknowledge" && !is_of_session(api, error)) return !body.at("Topics").empty();
  if (api == "Fetch" && is_of_session(api, error)) return body.value("SessionEpoch", 0) > 0;
  return api != "OffsetFetch" || !is_of_fetched_offsets(error) || is_possible_for_fetched_offsets(error, body);
}

std::int16_t code_for(const std::string& error, const Request& request) {
  static const std::map<std::string_view, std::int16_t> codes{
#define ORDEAL_CODE(enumerator, name, code, retriable) {name, code},
      ORDEAL_KAFKA_ERRORS(ORDEAL_CODE)
#undef ORDEAL_CODE
  };
  return codes.at(error_for_version(error, request));
}

bool is_of_session(const std::string& api, const std::string& error) {
  return (api == "Fetch" && is_among(error, kOfFetchSession)) ||
         (api == "ShareAcknowledge" && is_among(error, kOfShareSession));
}

bool is_of_fetched_offsets(const std::string& error) {
  return is_among(error, "UNSTABLE_OFFSET_COMMIT TOPIC_AUTHORIZATION_FAILED UNKNOWN_TOPIC_ID");
}

// The coordinator has aborted the open transaction, or the cluster has the topic.
bool reports_effect(const std::string& api, const std::string& error) {
  return (api == "InitProducerId" && error == "CONCURRENT_TRANSACTIONS") ||
         (api == "CreateTopics" && error == "TOPIC_ALREADY_EXISTS");
}

nlohmann::json error_catalog() {
  nlohmann::json catalog{{"of_acks_all", split(kOfAcksAll)},
                         {"of_idempotent", split(kOfIdempotent)},
                         {"of_fetch_session", split(kOfFetchSession)},
                         {"of_share_session", split(kOfShareSession)}};
  for (const ApiErrors& one : kErrors) {
    catalog["apis"].push_back(
        {{"api", one.api}, {"definite", sorted(one.definite)}, {"indefinite", sorted(one.indefinite)}});
  }
  for (const Obsolete& one : kObsolete)
    catalog["obsolete"].push_back({{"api", one.api}, {"error", one.error}, {"instead", one.instead}});
  return catalog;
}

}  // namespace ordeal::requests
