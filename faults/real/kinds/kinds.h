// The kinds of faults on real processes. Each file of this directory implements one, or a family that shares a
// technique.
#pragma once

#include <memory>

#include "faults/real/fault.h"

namespace ordeal::nemesis {

std::unique_ptr<Fault> make_fault(const plan::Step& step, Injector& injector);

using MakeFault = std::unique_ptr<Fault>(Injector& injector);
MakeFault make_partition, make_reset, make_half_open, make_refusal, make_impairment, make_proxy_delay,
    make_message_fault, make_kill, make_pause, make_restart, make_spare_start, make_power_cut, make_crash,
    make_rollback, make_file_fault, make_damage, make_wipe, make_clock_fault, make_cpu_limit, make_memory_limit,
    make_move, make_election, make_topic_settings, make_clients_pause, make_voter_change, make_added_partitions,
    make_broker_removal, make_upgrade, make_records_deletion, make_delegated;

}  // namespace ordeal::nemesis
