// Implements the faults of simulated links, processes, disks and clocks.
//
// Each injected fault is named after its step's id, so that healing a step removes exactly what that step injected.
#include "simulator/faults/effects.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/wire/batch_damage.h"

namespace ordeal::sim {
namespace {

constexpr Duration kClogMax = 24h;           // healing the step ends the clog earlier
constexpr Duration kRetransmission = 200ms;  // TCP's minimum timeout on Linux

// TCP turns a lost packet, or one with a wrong checksum, into a delay. It discards duplicates.
Impairment impairment_of(const plan::Step& step, Link link) {
  using enum plan::Verb;
  const plan::Params& params = step.params;
  Impairment made{.name = step.id, .link = std::move(link), .jitter = params.jitter, .bytes_per_s = params.bytes_per_s};
  if (params.per_million > 0) made.per_million = params.per_million;
  made.corrupts = params.valid_checksum;
  made.extra = step.verb == net_reorder ? plan::reorder_delay(params) : params.by;
  if (step.verb == net_loss || (step.verb == net_corrupt && !made.corrupts)) made.extra = kRetransmission;
  return made;
}

std::vector<std::uint16_t> ports_of(const plan::Step& step) {
  std::vector<std::uint16_t> ports;
  std::ranges::transform(step.params.listeners, std::back_inserter(ports), plan::listener_port);
  if (ports.empty()) ports.push_back(0);
  return ports;
}

Result<std::string> flip_named_bit(SimDisk& disk, NodeId node, const plan::Params& params) {
  const std::vector<std::string> files = disk.files();  // sorted by name, so a log's first segment comes first
  const auto path = std::ranges::find_if(files, [&](const std::string& name) { return name.contains(params.path); });
  if (path == files.end())
    return fail(Errc::not_found, fmt::format("n{} has no file whose path contains '{}'", node, params.path));
  const auto bytes = disk.cached(*path);
  if (!bytes) return fail(Errc::not_found, *path + " no longer exists");
  std::optional<std::uint64_t> place =
      static_cast<std::uint64_t>(params.byte + (params.byte < 0 ? std::ssize(*bytes) : 0));
  if (params.at == plan::FlipAt::value) place = wire::position_of_value(*bytes);
  if (!place) return fail(Errc::not_found, "too few batches in " + *path);
  if (*place >= bytes->size()) return fail(Errc::out_of_range, fmt::format("{} has {} bytes", *path, bytes->size()));
  ORDEAL_TRY(disk.flip_bit(*path, *place, static_cast<unsigned>(params.bit)));
  return fmt::format("{} byte {} bit {}", *path, *place, params.bit);
}

}  // namespace

Effects::Effects(World& world, const std::vector<std::string>& client_hosts, std::function<void(NodeId)> stop,
                 ClusterHooks hooks)
    : world_(world), stop_(std::move(stop)), hooks_(std::move(hooks)), random_(world.random().fork("plan runner")) {
  addresses_["*"] = "";
  for (const NodeId id : world_.nodes()) addresses_[plan::node_name(id)] = world_.host(id);
  for (std::size_t i = 0; i < client_hosts.size(); ++i) addresses_[fmt::format("c{}", i + 1)] = client_hosts[i];
}

std::vector<NodeId> Effects::nodes_of(const plan::Step& step) const {
  std::vector<NodeId> ids = world_.nodes();
  std::erase_if(ids, [&](NodeId id) { return std::ranges::count(resolved(step).targets, plan::node_name(id)) == 0; });
  return ids;
}

void Effects::each_link(const plan::Step& step, const OnLink& act) const {
  for (const plan::Cut& link : resolved(step).cuts) {
    for (const std::uint16_t port : ports_of(step)) act(addresses_.at(link.from), addresses_.at(link.to), port);
  }
}

// NOLINTNEXTLINE(readability-function-size): a table, one case for each fault
Result<std::string> Effects::apply(const plan::Step& step, bool begins) {
  using enum plan::Verb;
  if (plan::is_request(step.verb) && !hooks_.send_request)
    return fail(Errc::unsupported, "this simulation has no controller to send the request to");
  for (const plan::Cut& link : resolved(step).cuts) {
    for (const std::string& host : {link.from, link.to}) {
      if (!addresses_.contains(host)) return fail(Errc::not_found, "there is no host " + host);
    }
  }
  SimNetwork& network = world_.network();
  const plan::Params& params = step.params;
  const std::vector<NodeId> nodes = nodes_of(step);
  const auto links = [&](const OnLink& act) {
    each_link(step, act);
    return begins ? fmt::format("{} directed links", resolved(step).cuts.size()) : "links restored";
  };
  const auto each_node = [&](const std::string& done, const std::function<void(NodeId)>& act) {
    std::ranges::for_each(nodes, act);
    return begins ? done : "ended";
  };
  const auto once = [&](const std::string& done, const std::function<void(NodeId)>& act) {
    return begins ? each_node(done, act) : "ended";
  };
  const auto clocks = [&](const std::function<void(NodeId)>& act) -> std::string {
    std::ranges::for_each(nodes, act);
    if (!begins || nodes.empty()) return "ended";
    return fmt::format("clock offset {} ms, drift {} ppm", world_.wall_offset(nodes.back()) / 1ms,
                       world_.clock_drift(nodes.back()));
  };
  const auto impair = [&] {
    return links([&](auto& from, auto& to, auto port) {
      begins ? network.impair(impairment_of(step, {from, to, port})) : network.repair(step.id);
    });
  };
  switch (step.verb) {
    case net_partition:
    case net_simplex:
      if (begins)
        return links([&](auto& from, auto& to, auto port) { world_.cut_one_way(from, to, port); }) + " blocked";
      each_link(step, [&](auto& from, auto& to, auto port) {
        world_.heal_one_way(from, to, port);
        if (params.purge) network.reset_connections(from, to, port);
      });
      return "links open";
    case net_loss:
    case net_duplicate:
    case net_reorder:
    case net_rate:
    case net_corrupt:
      return impair();
    case net_delay:
      if (!params.listeners.empty()) return impair();
      return links([&](auto& from, auto& to, auto) {
        begins ? network.slow(from, to, params.by, params.jitter) : network.slow(from, to, {});
      });
    case net_clog:
      return links([&](auto& from, auto& to, auto port) {
        if (port != 0) return begins ? network.cut({from, to, port}) : network.heal({from, to, port});
        const Duration longest = step.hold.value_or(step.until ? step.until->timeout + 1min : kClogMax);
        begins ? network.clog(from, to, world_.now() + longest) : network.unclog(from, to);
      });
    case net_reset:
      if (begins) return end_connections(step);
      for (const plan::Cut& link : resolved(step).cuts)
        network.lose(addresses_.at(link.from), addresses_.at(link.to), 0);
      return "links restored";
    case net_half_open:
      return begins ? end_connections(step) : "links restored";
    case net_refuse:
      return each_node("connections are refused", [&](NodeId id) {
        for (const std::uint16_t port : ports_of(step)) {
          begins ? network.refuse(world_.host(id), port) : network.accept_again(world_.host(id), port);
        }
      });
    case net_message:
      if (!begins) {
        network.remove_message_fault(step.id);
        // Unlike the proxy of a trial, this does not wait for delayed messages, so the checker needs their delay.
        const auto hits = network.message_hits(step.id);
        return fmt::format("{} messages affected{}", hits,
                           hits > 0 && params.by > 0s ? fmt::format(", delayed by {} ms", params.by / 1ms) : "");
      }
      static_assert(std::to_underlying(plan::MessageAction::damage) ==
                    std::to_underlying(MessageFault::Action::damage));
      return links([&](auto& from, auto& to, auto) {
        network.add_message_fault({params.api, params.reply, from, to, static_cast<MessageFault::Action>(params.action),
                                   params.by, params.skip, params.count.value_or(1), step.id});
      });
    case proc_kill:
      return once("killed", [&](NodeId id) { world_.kill(id); });
    case proc_pause:
      for (const NodeId id : nodes) begins ? world_.pause(id) : world_.resume(id);
      return begins ? "paused" : "resumed";
    case proc_restart:
      return once("shutdown requested", stop_);
    case node_crash:
      return once("crashes during a file operation", [&](NodeId id) {
        const std::uint64_t call = params.call > 0 ? params.call : 1 + random_for(step, id).below(20);
        world_.disk(id).crash_in_call(call, params.process ? CrashKind::process : CrashKind::power, params.path);
      });
    case node_power_cut:
      return once("power lost", [&](NodeId id) { world_.power_cut(id); });
    case node_amnesia:
      return once("power lost and disk wiped", [&](NodeId id) {
        world_.power_cut(id);
        world_.wipe(id);
      });
    case node_rollback:
      if (!begins) timed_.erase(step.id);
      return once("disk copied", [&](NodeId id) { roll_back_later(step, id); });
    case disk_truncate:
      return begins ? damage_files(step) : "ended";
    case disk_wipe:
      for (const NodeId id : nodes) {
        if (!begins || world_.state(id) == NodeState::down) continue;
        return fail(Errc::invalid_argument, fmt::format("node {} is running, so its disk cannot be wiped", id));
      }
      return once("wiped", [&](NodeId id) { world_.disk(id).wipe(); });
    case disk_eio:
      return apply_disk_fault(step, begins, DiskFault::Kind::error, FileOp::write, 1);
    case disk_short_write:
      return apply_disk_fault(step, begins, DiskFault::Kind::short_write, FileOp::write, 1);
    case disk_slow:
      return apply_disk_fault(step, begins, DiskFault::Kind::slow, FileOp::sync, kUntilHealed);
    case disk_stall:
      return apply_disk_fault(step, begins, DiskFault::Kind::stall, FileOp::sync, kUntilHealed);
    case disk_fsync_lie:
      return apply_disk_fault(step, begins, DiskFault::Kind::lie, FileOp::any, kUntilHealed);
    case disk_bitflip:
      if (begins && !params.transient) return damage_files(step);
      return apply_disk_fault(step, begins, DiskFault::Kind::corrupt_read, FileOp::read, 1);
    case disk_full:
      return each_node(fmt::format("{} bytes free", params.room), [&](NodeId id) {
        world_.disk(id).set_capacity(begins ? world_.disk(id).used_bytes() + params.room : UINT64_MAX);
      });
    case clock_jump:
      return clocks([&](NodeId id) {
        world_.set_wall_offset(id, world_.wall_offset(id) + (begins ? params.offset : -params.offset));
      });
    case clock_strobe:
      return clocks([&](NodeId id) { begins ? begin_strobe(step, id) : end_strobe(step, id); });
    case clock_drift:
      return clocks([&](NodeId id) { world_.set_clock_drift(id, begins ? params.ppm : 0, begins && params.timers); });
    case partition_elect:
      return begins ? request_election(step) : "ended";
    case records_delete:
      return begins ? request_deletion(step) : "ended";
    case partition_move:
      return begins ? request_reassignment(step) : revert_reassignment(step);
    case quorum_voters:
      return begins ? request_voter_change(step) : "ended";
    case partition_add:
      return begins ? request_partitions(step) : "ended";
    case broker_remove:
      return begins ? begin_removal(step) : end_removal(step);
    case topic_set:
      return begins ? request_settings(step) : restore_settings(step);
    case clients_pause:
      return pause_clients(begins);
    case proc_start:
    case app_request:
      return fail(Errc::unsupported, "applications cannot run in a simulation");
    case node_upgrade:
      return fail(Errc::unsupported, "a simulation has only one build of the broker");
    case tls_rotate:
    case token_expire:
    case acl_revoke:
    case quota_lower:
    case command_run:
    case pod_delete:
    case pod_evict:
    case dns_delay:
    case dns_fail:
    case thread_stall:
      return fail(Errc::unsupported, "only a trial can inject this fault");
    case cpu_limit:
    case memory_limit:
      return fail(Errc::unsupported, "a simulation has no model of CPU time or memory");
  }
  std::unreachable();
}

Result<std::string> Effects::end_connections(const plan::Step& step) {
  SimNetwork& network = world_.network();
  const std::uint64_t one_in = step.params.one_in;
  std::size_t ended = 0;
  each_link(step, [&](auto& from, auto& to, auto port) {
    if (one_in > 0 && port == ports_of(step).front()) network.lose(from, to, one_in);
    ended += step.verb == plan::Verb::net_reset ? network.reset_connections(from, to, port)
                                                : network.half_open(from, to, port);
  });
  if (one_in == 0 && ended == 0) return fail(Errc::not_found, "there was no connection");
  return fmt::format("{} connections terminated", ended);
}

// `op` and `count` are the defaults for a step that does not give them.
std::string Effects::apply_disk_fault(const plan::Step& step, bool begins, DiskFault::Kind kind, FileOp op,
                                      std::uint64_t count) {
  const plan::Params& params = step.params;
  std::uint64_t hits = 0;
  for (const NodeId id : nodes_of(step)) {
    SimDisk& disk = world_.disk(id);
    if (begins) {
      disk.inject({parse_file_op(params.op).value_or(op), params.path, params.no_space ? Errc::no_space : Errc::io,
                   params.skip, params.count.value_or(count), kind, params.by, step.id});
    } else {
      hits += disk.fault_hits(step.id);
      disk.heal(step.id);
    }
  }
  if (begins) return fmt::format("{} armed", plan::verb_name(step.verb));
  return hits > 0 ? fmt::format("{} file operations affected", hits) : "ended";
}

Result<std::string> Effects::damage_files(const plan::Step& step) {
  const plan::Params& params = step.params;
  std::string description;
  for (const NodeId id : nodes_of(step)) {
    Random random = random_for(step, id);
    SimDisk& disk = world_.disk(id);
    const Result<std::string> done = step.verb == plan::Verb::disk_truncate
                                         ? disk.truncate_drawn(params.path, params.bytes, random)
                                     : params.at == plan::FlipAt::drawn ? disk.flip_drawn_bit(params.path, random)
                                                                        : flip_named_bit(disk, id, params);
    if (!done) return fail(done.error());
    description += (description.empty() ? "" : ", ") + *done;
  }
  return description;
}

void Effects::roll_back_later(const plan::Step& step, NodeId id) {
  timed_[step.id][id] = false;
  world_.at(world_.now() + plan::rollback_age(step.params), [this, name = step.id, id, copy = world_.disk(id).copy()] {
    if (!timed_.contains(name)) return;
    world_.power_cut(id);
    world_.disk(id).restore(copy);
  });
}

void Effects::begin_strobe(const plan::Step& step, NodeId id) {
  timed_[step.id][id] = false;
  strobe(step.id, id, step.params.offset, step.params.period);
}

void Effects::strobe(const std::string& name, NodeId id, Duration offset, Duration period) {
  if (!timed_[name].contains(id)) return;
  const bool shifted = timed_[name][id] = !timed_[name][id];
  world_.set_wall_offset(id, world_.wall_offset(id) + (shifted ? offset : -offset));
  world_.at(world_.now() + period, [=, this] { strobe(name, id, offset, period); });
}

void Effects::end_strobe(const plan::Step& step, NodeId id) {
  if (timed_[step.id][id]) world_.set_wall_offset(id, world_.wall_offset(id) - step.params.offset);
  timed_[step.id].erase(id);
}

}  // namespace ordeal::sim
