#include "faults/real/kinds/kinds.h"

#include "broker/base/check.h"
#include "faults/real/injector.h"

namespace ordeal::nemesis {

std::unique_ptr<Fault> make_fault(const plan::Step& step, Injector& injector) {
  using enum plan::Verb;
  static const std::map<plan::Verb, MakeFault*> kinds{{net_partition, make_partition},
                                                      {net_simplex, make_partition},
                                                      {net_reset, make_reset},
                                                      {net_half_open, make_half_open},
                                                      {net_refuse, make_refusal},
                                                      {net_message, make_message_fault},
                                                      {proc_kill, make_kill},
                                                      {proc_pause, make_pause},
                                                      {proc_restart, make_restart},
                                                      {proc_start, make_spare_start},
                                                      {node_power_cut, make_power_cut},
                                                      {node_amnesia, make_power_cut},
                                                      {node_crash, make_crash},
                                                      {node_rollback, make_rollback},
                                                      {node_upgrade, make_upgrade},
                                                      {disk_bitflip, make_damage},
                                                      {disk_truncate, make_damage},
                                                      {disk_wipe, make_wipe},
                                                      {cpu_limit, make_cpu_limit},
                                                      {memory_limit, make_memory_limit},
                                                      {partition_move, make_move},
                                                      {partition_elect, make_election},
                                                      {partition_add, make_added_partitions},
                                                      {records_delete, make_records_deletion},
                                                      {quorum_voters, make_voter_change},
                                                      {broker_remove, make_broker_removal},
                                                      {topic_set, make_topic_settings},
                                                      {clients_pause, make_clients_pause}};
  const plan::Facility facility = plan::facility_of(step.verb, step.params);
  if (facility == plan::Facility::file_calls && step.verb != node_crash) return make_file_fault(injector);
  if (step.verb == net_delay && injector.world().loopback() != nullptr) return make_proxy_delay(injector);
  if (kinds.contains(step.verb)) return kinds.at(step.verb)(injector);
  if (facility == plan::Facility::delegate) return make_delegated(injector);
  if (facility == plan::Facility::clocks) return make_clock_fault(injector);
  ORDEAL_CHECK(facility == plan::Facility::link_engine, "{} is not implemented for real processes",
               plan::verb_name(step.verb));
  return make_impairment(injector);
}

}  // namespace ordeal::nemesis
