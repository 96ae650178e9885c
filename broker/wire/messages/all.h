// Every message, for what must treat them all alike (tests, fuzzers).
#pragma once

#include "broker/wire/messages/acls.h"
#include "broker/wire/messages/alter_configs.h"
#include "broker/wire/messages/api_versions.h"
#include "broker/wire/messages/configs.h"
#include "broker/wire/messages/consumer_groups.h"
#include "broker/wire/messages/elections.h"
#include "broker/wire/messages/features.h"
#include "broker/wire/messages/fetch.h"
#include "broker/wire/messages/group_admin.h"
#include "broker/wire/messages/group_offsets.h"
#include "broker/wire/messages/groups.h"
#include "broker/wire/messages/log_dirs.h"
#include "broker/wire/messages/metadata.h"
#include "broker/wire/messages/offsets.h"
#include "broker/wire/messages/partitions.h"
#include "broker/wire/messages/produce.h"
#include "broker/wire/messages/producer_id.h"
#include "broker/wire/messages/quorum.h"
#include "broker/wire/messages/quotas.h"
#include "broker/wire/messages/reassignments.h"
#include "broker/wire/messages/records.h"
#include "broker/wire/messages/sasl.h"
#include "broker/wire/messages/scram_credentials.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "broker/wire/messages/share_state.h"
#include "broker/wire/messages/streams_groups.h"
#include "broker/wire/messages/topic_partitions.h"
#include "broker/wire/messages/topics.h"
#include "broker/wire/messages/transactions.h"
#include "broker/wire/messages/txn_admin.h"
#include "broker/wire/messages/txn_markers.h"
#include "broker/wire/messages/voters.h"

namespace ordeal::wire {

// Calls fn.operator()<Request>() for each request type; Request::Response is its answer.
template <class Fn>
void for_each_request(Fn&& fn) {
#define ORDEAL_CALL(Name, ...) fn.template operator()<Name##Request>();
  ORDEAL_APIS(ORDEAL_CALL)
#undef ORDEAL_CALL
}

}  // namespace ordeal::wire
