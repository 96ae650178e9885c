// The handlers for share groups (KIP-932). They are available only where coordinators run.
#pragma once

#include "broker/server/handlers/handlers.h"
#include "broker/wire/messages/share_groups.h"
#include "broker/wire/messages/share_offsets.h"
#include "broker/wire/messages/share_records.h"
#include "broker/wire/messages/share_state.h"

namespace ordeal::server {

env::Task<wire::ShareFetchResponse> share_fetch(Services& services, const Call& call, wire::ShareFetchRequest request);
env::Task<wire::ShareAcknowledgeResponse> share_acknowledge(Services& services, const Call& call,
                                                            wire::ShareAcknowledgeRequest request);
env::Task<wire::ReadShareGroupStateResponse> read_share_group_state(Services& services, const Call& call,
                                                                    wire::ReadShareGroupStateRequest request);
env::Task<wire::WriteShareGroupStateResponse> write_share_group_state(Services& services, const Call& call,
                                                                      wire::WriteShareGroupStateRequest request);
env::Task<wire::DescribeShareGroupOffsetsResponse> describe_share_group_offsets(
    Services& services, const Call& call, wire::DescribeShareGroupOffsetsRequest request);
env::Task<wire::AlterShareGroupOffsetsResponse> alter_share_group_offsets(Services& services, const Call& call,
                                                                          wire::AlterShareGroupOffsetsRequest request);
env::Task<wire::DeleteShareGroupOffsetsResponse> delete_share_group_offsets(
    Services& services, const Call& call, wire::DeleteShareGroupOffsetsRequest request);

}  // namespace ordeal::server
