// The registry of named bug switches: every known Kafka-family bug the broker can be told to have.
//
// A switch stands at exactly one decision point, and with the switch off that point is the fixed rule. The branch
// counts how often it decided something differently: a mutation counts as caught only if it ran.
// With the switch off the point is a coverage mark, "rule.<name>": a sweep of worlds tells which of the fixed rules ever
// decided anything. With ORDEAL_MUTATIONS=OFF active() is a constant false and the branches vanish.
#pragma once

#include <array>
#include <atomic>
#include <cstdint>
#include <optional>
#include <span>
#include <string_view>

#include "broker/base/mark.h"

namespace ordeal::mutation {

// In the order of their ids; bugs.cpp says what each one does.
enum class Bug : std::uint8_t {
  // A: replication and leader epochs
  repl_truncate_to_hw,
  repl_fetch_without_epoch_lookup,
  repl_epoch_reply_offset_only,
  repl_epoch_start_on_first_append,
  repl_ignore_fetch_leader_epoch,
  repl_skip_truncate_if_same_leader,
  repl_session_skips_epoch_check,
  isr_expand_at_hw_only,
  repl_count_diverging_fetch,
  repl_hw_counts_old_epoch_fetch,
  repl_truncate_on_stale_reply,
  isr_hw_uses_committed_isr_only,
  isr_ignore_broker_epoch,
  isr_hw_below_min_isr,
  isr_keep_unclean_last,
  repl_list_offsets_before_leso,
  repl_oor_resets_to_start,
  repl_keep_follower_leo_across_epochs,
  repl_hw_over_empty_replica_map,
  fetch_prefer_any_replica,
  isr_hw_leaves_joiner_behind,
  repl_followers_queue_with_clients,
  move_ends_without_target,
  move_cancel_leaves_replica,
  fetch_follower_above_hw,
  // B: idempotent producer
  idem_dup_is_out_of_order,
  idem_window_1,
  idem_new_epoch_requires_next_seq,
  cli_resend_in_doubt,
  idem_accept_gap,
  cli_reseq_heap_order,
  idem_no_wrap,
  idem_compact_drops_last_seq,
  idem_evict_state_with_log_start,
  idem_any_first_seq,
  idem_state_before_append,
  meta_unknown_topic_on_boot,
  cli_drop_seq_on_unknown_topic,
  cli_idempotence_off_silently,
  // C: transactions
  txn_no_epoch_bump_on_end,
  txn_no_verify_on_append,
  txn_verify_then_append_unguarded,
  txn_timeout_abort_same_epoch,
  txn_expire_state_ignoring_markers,
  fetch_lso_double_read,
  fetch_lso_inclusive,
  fetch_delayed_drops_aborted_list,
  txn_lso_ahead_of_applied,
  compact_drop_marker_early,
  txn_drop_marker_on_error,
  txn_keep_coordinator_after_demotion,
  txn_offline_leader_is_gone,
  txn_begin_in_memory,
  txn_no_term_check,
  txn_reinit_after_expiry,
  txn_marker_epoch_ge,
  txn_marker_retry_rejected,
  txn_double_bump,
  txn_unclean_no_recovery,
  txn_shared_scratch_buffer,
  txn_skip_add_partition,
  txn_timeout_as_invalid_state,
  coord_refusal_drops_shard,
  // D: consumer groups and offsets
  grp_load_expiry_default,
  grp_expire_while_rebalancing,
  grp_static_swap_unpersisted,
  cli_trust_stale_owned,
  grp_accept_old_generation_commit,
  grp_serve_uncommitted_offsets,
  grp_txn_commit_unfenced,
  grp_ignore_pending_txn_offsets,
  grp_expire_staged,
  grp_order_by_marker,
  cli_store_after_revoke,
  grp_no_sync_timeout,
  // E: storage and durability
  disk_no_dir_fsync,
  disk_keep_clean_marker,
  disk_epoch_ckpt_unsynced,
  disk_epoch0_skipped,
  disk_producer_snapshot_unsynced,
  disk_delete_past_hw,
  disk_reuse_offset_after_prefix_truncate,
  disk_stale_index_after_truncate,
  disk_skip_crc,
  compact_above_hw,
  compact_follower_misses_purge,
  // F: metadata, Raft, controller
  raft_no_fsync,
  raft_relead_same_epoch,
  raft_vote_not_persisted,
  raft_commit_old_term,
  raft_truncate_below_hw,
  raft_no_check_quorum,
  raft_overlapping_reconfig,
  raft_apply_uncommitted,
  raft_snapshot_off_by_one,
  ctl_isr_allows_fenced,
  ctl_accept_stale_epoch,
  raft_damaged_end_believed,
  ctl_repeat_acts_again,
  // G: clients (of ours, the native one)
  cli_inflight_reorder,
  cli_reuse_inflight_buffer,
  cli_skip_offset_validation,
  cli_ignore_topic_id,
  cli_empty_abort_swallows,
  cli_no_rewind_on_abort,
  cli_reinit_mid_txn,
  cli_switch_uses_request_offset,
  cli_skip_corrupt,
  // H: consumer groups (KIP-848)
  cgrp_regained_is_nobodys,
  cgrp_fence_rejoin,
  cgrp_classic_instance_unreleased,
  cgrp_full_refuses_successor,
  cgrp_downgrade_unsettled,
  cli_target_survives_fencing,
  cli_rejoin_before_loss,
  cli_mute_after_error,
  cli_partial_rejoin,
  cli_no_leave_without_partitions,
  // I: share groups (KIP-932)
  share_gap_skipped,
  share_start_regresses,
  share_read_keeps_epoch,
  share_timer_after_ack,
  share_lock_without_timer,
  share_leaked_timer,
  share_no_limit_on_expiry,
  share_acquires_below_start,
  share_release_overlooked,
  share_state_survives_epoch,
  cli_share_acks_lost_silently,
  cli_share_stuck_on_reset,
  acl_served_before_load,
  acl_regex_reveals_topics,
  // K: streams groups (KIP-1071)
  strm_promote_before_release,
  strm_standby_beside_active,
  strm_commit_any_task,
  count_
};

struct BugInfo {
  Bug bug;
  std::string_view id;        // "A1"; an entry with two switches has "A15a" and "A15b"
  std::string_view name;      // "repl.truncate_to_hw", as --mutate takes it
  std::string_view source;    // "KIP-101 scenario 1, KAFKA-1211"
  std::string_view summary;   // what the mutated rule does, one line
  std::string_view property;  // the property (of the checker) or invariant (of the simulator) that must name it
};

std::span<const BugInfo> all_bugs();
const BugInfo& info_of(Bug bug);
std::optional<Bug> find_bug(std::string_view name_or_id);

// Known bugs that this broker has no switch for, and why.
enum class Absence : std::uint8_t { needs_feature, not_applicable };
struct AbsentBug {
  std::string_view id;
  std::string_view name;
  std::string_view source;
  Absence absence;
  std::string_view why;
};
std::span<const AbsentBug> absent_bugs();

// The mark of the bug's decision point.
Mark& rule_mark(Bug bug);

// The switches of one broker. Owned by its wiring; deciders hold a reference. Counters may be read from anywhere.
class Switches {
 public:
  void turn_on(Bug bug) { on_[index(bug)] = true; }
  bool is_on(Bug bug) const { return ORDEAL_MUTATIONS && on_[index(bug)]; }
  // True if the bug is switched on; counts the use. Call it only where the fixed rule would decide otherwise:
  //   if (offset < safe && !switches.active(Bug::x)) refuse();
  bool active(Bug bug) const {
    if (!ORDEAL_MUTATIONS) return false;
    if (!is_on(bug)) {
      rule_mark(bug).hit();
      return false;
    }
    ran_[index(bug)].fetch_add(1, std::memory_order_relaxed);
    return true;
  }
  std::uint64_t ran(Bug bug) const { return ran_[index(bug)].load(std::memory_order_relaxed); }

 private:
  static std::size_t index(Bug bug) { return static_cast<std::size_t>(bug); }
  std::array<bool, static_cast<std::size_t>(Bug::count_)> on_{};
  mutable std::array<std::atomic<std::uint64_t>, static_cast<std::size_t>(Bug::count_)> ran_{};
};

// For what is built without a broker around it: nothing is switched on.
const Switches& no_switches();

}  // namespace ordeal::mutation
