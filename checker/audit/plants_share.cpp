// Plants violations of the properties of share groups.
#include <algorithm>
#include <iterator>

#include "broker/base/check.h"
#include "checker/audit/plants.h"
#include "checker/evidence/evidence.h"
#include "checker/properties/checks/share_locks.h"
#include "checker/properties/checks/starvation.h"
#include "checker/properties/checks/unseen_deliveries.h"
#include "workloads/history/shares.h"

namespace ordeal::checker::audit {

using history::Function;
using history::Record;

namespace {

// A delivery, and another one of the same partition that the plant edits.
struct Deliveries {
  std::uint16_t object = 0;
  const ShareHistory* queue = nullptr;
  const Acquisition* first = nullptr;
  const Acquisition* other = nullptr;
};

// Each delivery that `wanted` accepts, by partition and offset.
template <class Wanted>
std::vector<Deliveries> deliveries(const Recorded& run, const Wanted& wanted) {
  std::vector<Deliveries> sites;
  for (std::size_t object = 0; object < run.journal.queues.size(); ++object)
    for (const ShareHistory& queue : run.journal.queues[object])
      for (const Acquisition& one : queue.acquisitions)
        if (wanted(one, queue)) sites.push_back({static_cast<std::uint16_t>(object), &queue, &one});
  return sites;
}

// Pairs a sample of the sites with the earliest delivery that `fits`, and drops those that have none.
template <class Fits>
std::vector<Deliveries> paired(const std::vector<Deliveries>& sites, const Fits& fits) {
  constexpr std::size_t kSample = 1000;
  std::vector<Deliveries> pairs;
  for (std::size_t i = 0; i < sites.size(); i += sites.size() / kSample + 1) {
    Deliveries site = sites[i];
    for (const Acquisition& other : site.queue->acquisitions) {
      const bool earliest = site.other == nullptr || other.received_ns < site.other->received_ns;
      if (earliest && other.offset != site.first->offset && fits(*site.first, other)) site.other = &other;
    }
    if (site.other != nullptr) pairs.push_back(site);
  }
  return pairs;
}

// The member of the other delivery receives the first one's record with the next count, and acknowledges that record.
void deliver_again(const Recorded& run, Draft& draft, const Deliveries& site) {
  const Acquisition& other = *site.other;
  const Partition& partition = run.index.partitions[site.object];
  const RecordRef read{other.acquired.file, other.acquired.block, other.acquired.index + 1};
  ORDEAL_CHECK(draft.at(read).function == Function::read);
  if (const std::size_t slot = partition.map.find(site.first->offset); slot < partition.slot.size())
    serve(draft, read, partition, slot);
  for (const RecordRef& ref : {other.acquired, other.invoke, other.done})
    if (ref.valid()) draft.at(ref).offset = site.first->offset;
  Record& acquired = draft.at(other.acquired);
  acquired.set_value(acquired.value(), site.first->count + 1);
}

// The leader never delivers the record after that time.
void withhold(Draft& draft, const Deliveries& site, std::uint64_t after_ns) {
  std::vector<RecordRef> unwanted;
  for (const Acquisition& one : site.queue->acquisitions)
    if (one.offset == site.first->offset && one.received_ns > after_ns)
      unwanted.insert(unwanted.end(), {one.acquired, one.invoke, one.done});
  for (const RecordRef& ref : unwanted)
    if (ref.valid()) draft.at(ref).object = history::kNoObject;
  draft.erase([](const Record& record) {
    const bool of_delivery = record.function == Function::acknowledge ||
                             (record.function == Function::acquire && record.type == history::Type::ok);
    return of_delivery && record.object == history::kNoObject;
  });
}

bool confirmed(const Acquisition& one) { return one.ack_state == Sent::ok; }

bool polled_afterwards(const Acquisition& first, const Acquisition& other) {
  return other.polled_ns > first.ack_done_ns;
}

// Another member is waiting in a poll while the first provably holds the lock, and receives the record at once.
Plants lock_twice(const Recorded& run) {
  const Evidence evidence(run.context);
  std::vector<Deliveries> sites;
  for (std::size_t object = 0; object < run.journal.queues.size(); ++object) {
    for (const ShareHistory& queue : run.journal.queues[object]) {
      const ShareLocks locks(run.index.partitions[object], queue, by_time(queue), evidence);
      for (const Lock& lock : locks.all()) {
        if (!locks.is_exclusive(lock)) continue;
        const auto near = locks.deliveries_near(lock);
        const auto waiting = std::ranges::find_if(near, [&](const Acquisition* other) {
          return other->process != lock.of->process && other->session_open && lock.overlaps_poll_of(*other);
        });
        if (waiting != near.end()) sites.push_back({static_cast<std::uint16_t>(object), &queue, lock.of, *waiting});
      }
    }
  }
  return at_sites(sites, [&run](Draft& draft, const Deliveries& site) {
    deliver_again(run, draft, site);
    draft.at(site.other->acquired).time_ns = std::max(site.first->received_ns + 1, site.other->polled_ns);
  });
}

Plants deliver_settled(const Recorded& run) {
  const auto settled =
      deliveries(run, [](const Acquisition& one, const ShareHistory&) { return confirmed(one) && one.settles(); });
  // During a fault, only a delivery that cannot have been prefetched proves the violation.
  const auto fetched_afterwards = [](const Acquisition& first, const Acquisition& other) {
    return other.requested_ns > first.ack_done_ns;
  };
  std::vector<Deliveries> sites = paired(settled, polled_afterwards);
  std::ranges::copy(paired(settled, fetched_afterwards), std::back_inserter(sites));
  return at_sites(sites, [&run](Draft& draft, const Deliveries& site) { deliver_again(run, draft, site); });
}

Plants exceed_limit(const Recorded& run) {
  const auto last = deliveries(run, [](const Acquisition& one, const ShareHistory& queue) {
    return one.count >= queue.limit && !(one.settles() && confirmed(one));
  });
  return at_sites(paired(last, polled_afterwards),
                  [&run](Draft& draft, const Deliveries& site) { deliver_again(run, draft, site); });
}

Plants repeat_count(const Recorded& run) {
  const auto redelivered = deliveries(run, [](const Acquisition& one, const ShareHistory& queue) {
    return confirmed(one) && !one.settles() && &one != &queue.acquisitions.back() &&
           std::next(&one)->offset == one.offset && std::next(&one)->session_open;
  });
  return at_sites(redelivered, [](Draft& draft, const Deliveries& site) {
    Record& again = draft.at(std::next(site.first)->acquired);
    again.set_value(again.value(), site.first->count);
  });
}

Plants skip_record(const Recorded& run) {
  const auto fresh = deliveries(run, [](const Acquisition& one, const ShareHistory&) { return one.count == 1; });
  return at_sites(fresh, [](Draft& draft, const Deliveries& site) { withhold(draft, site, 0); });
}

// The drain waits for a record that is never delivered. A client that reports empty fetches records that wait.
void wait_in_drain(const Recorded& run, Draft& draft, const Deliveries& site) {
  if (!site.queue->losses_reported) return;
  const RecordRef& member = site.queue->acquisitions.back().acquired;
  const std::uint16_t process = draft.at(member).process;
  const Instant end = Instant(Duration(run.index.t1_ns + site.queue->lock_ns)) + history::kShareDrainWait;
  draft.add_last(member.file, history::acquire_begins(end, process, {}));
  draft.add_last(member.file, history::acquired(end, process, site.object, kNoOffset, -1, site.first->node));
}

// The lock of a member that did not acknowledge never expires, so the group's start offset stays at its record.
Plants keep_lock(const Recorded& run) {
  const auto abandoned = deliveries(run, [](const Acquisition& one, const ShareHistory& queue) {
    return (!one.outcome || (!confirmed(one) && one.session_open) || one.ack_state == Sent::fail) &&
           queue.audited.valid();
  });
  return at_sites(abandoned, [&run](Draft& draft, const Deliveries& site) {
    draft.at(site.queue->audited).offset = site.first->offset;
    wait_in_drain(run, draft, site);
    withhold(draft, site, site.first->received_ns);
  });
}

// The leader passes over the partition in every fetch of a series, and only then delivers the record that was waiting.
Plants starve_partition(const Recorded& run) {
  constexpr std::size_t kMaxSites = 100;
  const Evidence evidence(run.context);
  std::vector<Deliveries> sites;
  for (std::size_t number = 0; number < run.journal.queues.size(); ++number) {
    const auto object = static_cast<std::uint16_t>(number);
    for (const ShareHistory& queue : run.journal.queues[object]) {
      const std::vector<const Acquisition*> ordered = by_time(queue);
      for (const Wait& wait : Starvation(run.index, object, queue, ordered, evidence).opportunities(kMaxSites)) {
        const auto next = std::ranges::find_if(
            ordered, [&](const Acquisition* one) { return one->requested_ns >= wait.last.received_ns; });
        ORDEAL_CHECK(next != ordered.end());
        sites.push_back({object, &queue, wait.record, *next});
      }
    }
  }
  return at_sites(sites, [&run](Draft& draft, const Deliveries& site) {
    for (const Acquisition& one : site.queue->acquisitions) {
      if (one.received_ns < site.first->received_ns || one.received_ns >= site.other->received_ns) continue;
      Record& response = draft.at(one.acquired);
      response.offset = kNoOffset;
      response.set_value(response.value(), history::kPassedOver);
    }
    deliver_again(run, draft, site);
  });
}

}  // namespace

std::vector<Planter> share_planters() {
  return {{"double-lock", lock_twice},
          {"delivered-after-ack", deliver_settled},
          {"delivery-limit", exceed_limit},
          {"delivery-count-regression", repeat_count},
          {"forgotten-record", skip_record},
          {"lock-not-returned", keep_lock},
          {"starved-partition", starve_partition}};
}

}  // namespace ordeal::checker::audit
