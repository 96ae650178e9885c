// Gathers deliveries and acknowledgements in one pass over the history.
#include "checker/evidence/queues.h"

#include <fmt/format.h>

#include <algorithm>
#include <charconv>

#include "checker/evidence/journal.h"
#include "workloads/history/shares.h"

namespace ordeal::checker {
namespace {

constexpr std::int32_t kUsualSessionMs = 6000;  // for histories whose header has no session timeout

class ShareHistoryBuilder {
 public:
  explicit ShareHistoryBuilder(const Index& index) : index_(&index), queues_(index.partitions.size()) {}

  Result<std::vector<std::vector<ShareHistory>>> run() {
    for (std::uint32_t f = 0; f < index_->history->files.size(); ++f) ORDEAL_TRY(file(f));
    for (std::vector<ShareHistory>& of_partition : queues_) {
      std::erase_if(of_partition, [](const ShareHistory& queue) { return queue.limit == 0; });  // no member consumed it
      for (ShareHistory& queue : of_partition) {
        std::ranges::stable_sort(queue.acquisitions, {},
                                 [](const Acquisition& one) { return std::pair(one.offset, one.received_ns); });
        std::ranges::stable_sort(queue.lost, {}, &LostFetch::from_ns);
        std::ranges::stable_sort(queue.passed_over, {}, &ShareFetch::received_ns);
        if (const auto found = lowered_.find(queue.group); found != lowered_.end()) queue.lowered = found->second;
      }
    }
    return std::move(queues_);
  }

 private:
  // The last poll of a member, and the time of its last operation.
  struct Member {
    std::uint64_t requested_ns = 0, polled_ns = 0, active_ns = 0;
    RecordRef poll;
  };

  [[nodiscard]] std::string setting(const char* key) const {
    const auto found = view_->header.config.find(key);
    return found == view_->header.config.end() ? "" : found->second;
  }

  [[nodiscard]] std::int32_t number(const char* key) const {
    const std::string text = setting(key);
    std::int32_t value = 0;
    return std::from_chars(text.data(), text.data() + text.size(), value).ptr == text.data() + text.size() ? value : 0;
  }

  ShareHistory& queue_of(std::uint16_t object, const std::string& group) {
    std::vector<ShareHistory>& all = queues_[index_->object_map[file_][object]];
    const auto found = std::ranges::find(all, group, &ShareHistory::group);
    return found == all.end() ? all.emplace_back(group) : *found;
  }

  Status file(std::uint32_t f) {
    file_ = f;
    view_ = &index_->history->files[f];
    group_ = setting(history::kShareGroup);
    members_.clear();
    held_.clear();
    const bool described = !group_.empty() && number(history::kShareLock) > 0 && number(history::kShareLimit) > 0;
    for (std::uint32_t b = 0; b < view_->blocks.size(); ++b) {
      for (std::uint32_t i = 0; !index_->only_sends[f][b] && i < view_->blocks[b].size(); ++i) {
        const history::Record& r = view_->blocks[b][i];
        if (r.function == history::Function::audit_queue) audited(r, {f, b, i});
        if (r.function == history::Function::lower_limit) lower_limit(r, {f, b, i});
        if (r.function != history::Function::acquire && r.function != history::Function::acknowledge) continue;
        if (!described) {
          return fail(Errc::corrupt,
                      fmt::format("{} has records of a share group, but its header lacks {}, {} or {}", view_->name,
                                  history::kShareGroup, history::kShareLock, history::kShareLimit));
        }
        if (r.function == history::Function::acquire)
          acquire(r, {f, b, i});
        else
          acknowledge(r, {f, b, i});
        members_[r.process].active_ns = r.time_ns;
      }
    }
    const bool losses_reported = setting(history::kShareReportsLosses) == "true" && view_->closed;
    for (std::size_t object = 0; !members_.empty() && object < view_->header.objects.size(); ++object) {
      ShareHistory& queue = queue_of(static_cast<std::uint16_t>(object), group_);
      queue.lock_ns = static_cast<std::uint64_t>(number(history::kShareLock)) * 1'000'000;
      queue.limit = std::max(queue.limit, number(history::kShareLimit));
      queue.losses_reported = queue.losses_reported && losses_reported;
      if (!losses_reported) add_prefetches(queue);
    }
    return {};
  }

  // The client of a member that has stopped polling may go on fetching until its poll interval, which the workload sets
  // to the session timeout, has expired.
  void add_prefetches(ShareHistory& queue) const {
    const std::int32_t session_ms = number(history::kShareSession);
    const auto session_ns = static_cast<std::uint64_t>(session_ms > 0 ? session_ms : kUsualSessionMs) * 1'000'000;
    for (const auto& [process, member] : members_)
      queue.lost.push_back({member.requested_ns, member.active_ns + session_ns});
  }

  // Adds what the audited log shows of a delivered record: when it was sent, and which leader epoch wrote it.
  void add_origin(const Partition& partition, Acquisition& one) const {
    if (const history::AuditBatch* batch = batch_at(partition, one.offset)) one.written_in = batch->leader_epoch;
    const std::size_t at = partition.map.find(one.offset);
    if (at == partition.map.size() || (partition.seen[at] & kSlotConflict) != 0) return;
    const std::uint64_t value = partition.value_at(one.offset);
    if (value < index_->sends.size() && index_->sends[value].invoke_ns <= one.received_ns)
      one.requested_ns = std::max(one.requested_ns, index_->sends[value].invoke_ns);
  }

  void audited(const history::Record& r, RecordRef ref) {
    const auto who = view_->side.memberships.find(r.detail);
    if (who == view_->side.memberships.end()) return;
    ShareHistory& queue = queue_of(r.object, who->second.group);
    queue.final_start = r.offset;
    queue.audited = ref;
  }

  void lower_limit(const history::Record& r, RecordRef ref) {
    LoweredLimit& lowest = lowered_[group_];
    if (lowest.limit == 0 || r.offset < lowest.limit) lowest = {static_cast<std::int32_t>(r.offset)};
    if (r.type != history::Type::ok || r.offset != lowest.limit || r.time_ns >= lowest.confirmed_ns) return;
    lowest.confirmed_ns = r.time_ns;
    lowest.confirmed = ref;
  }

  void acquire(const history::Record& r, RecordRef ref) {
    auto& [requested_ns, polled_ns, active_ns, poll] = members_[r.process];
    if (r.type == history::Type::invoke) {
      requested_ns = r.time_ns - std::min(r.time_ns, static_cast<std::uint64_t>(std::max<std::int64_t>(r.offset, 0)));
      polled_ns = r.time_ns;
      poll = ref;
      return;
    }
    ShareHistory& queue = queue_of(r.object, group_);
    if (r.type == history::Type::info) {
      queue.lost.push_back({requested_ns, r.time_ns});
      queue.last_lost_ns = std::max(queue.last_lost_ns, r.time_ns);
    }
    if (r.type != history::Type::ok) return;
    if (r.offset >= 0) {
      held_[{r.process, r.object, r.offset}] = queue.acquisitions.size();
      queue.acquisitions.push_back({.offset = r.offset,
                                    .count = history::deliveries_of(r),
                                    .node = history::node_of(r),
                                    .process = index_->first_process[file_] + r.process,
                                    .requested_ns = requested_ns,
                                    .received_ns = r.time_ns,
                                    .polled_ns = polled_ns,
                                    .poll = poll,
                                    .acquired = ref});
      add_origin(index_->partitions[index_->object_map[file_][r.object]], queue.acquisitions.back());
    } else if (history::deliveries_of(r) == history::kPassedOver) {
      queue.passed_over.push_back(
          {index_->first_process[file_] + r.process, history::node_of(r), requested_ns, r.time_ns, ref});
    } else if (requested_ns > queue.idle_ns) {
      queue.idle_ns = requested_ns;
      queue.idle = ref;
    }
  }

  void acknowledge(const history::Record& r, RecordRef ref) {
    const auto held = held_.find({r.process, r.object, r.offset});
    if (held == held_.end()) return;  // the member never acquired this record
    Acquisition& one = queue_of(r.object, group_).acquisitions[held->second];
    const bool renews = history::outcome_of(r) == history::Outcome::renew;
    if (r.type == history::Type::invoke) {
      one.ack_sent_ns = r.time_ns;
      if (renews) {
        one.renewal_end_ns = index_->t1_ns;
        return;
      }
      one.outcome = history::outcome_of(r);
      one.ack_state = Sent::open;
      one.invoke = ref;
    } else if (renews) {
      // A request without a response may still take effect.
      if (r.type != history::Type::info) one.renewal_end_ns = r.time_ns;
      if (r.type == history::Type::ok) one.renewed_ns = one.ack_sent_ns;
    } else {
      const auto error = view_->side.errors.find(r.detail);
      one.ack_state = r.type == history::Type::ok ? Sent::ok : r.type == history::Type::fail ? Sent::fail : Sent::open;
      one.session_open = one.ack_state == Sent::ok ||
                         (error != view_->side.errors.end() && error->second.class_name == "INVALID_RECORD_STATE");
      one.ack_done_ns = r.time_ns;
      one.done = ref;
      held_.erase(held);
    }
  }

  const Index* index_;
  std::vector<std::vector<ShareHistory>> queues_;
  std::map<std::string, LoweredLimit> lowered_;  // by group
  // The state of the current file.
  std::uint32_t file_ = 0;
  const history::FileView* view_ = nullptr;
  std::string group_;
  std::map<std::uint16_t, Member> members_;  // by process
  std::map<std::tuple<std::uint16_t, std::uint16_t, std::int64_t>, std::size_t> held_;
};

}  // namespace

Result<std::vector<std::vector<ShareHistory>>> build_queues(const Index& index) {
  return ShareHistoryBuilder(index).run();
}

}  // namespace ordeal::checker
