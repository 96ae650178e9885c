// Plants violations of the properties of transactions, groups, pipelines and reassignments.
#include <map>
#include <set>
#include <tuple>
#include <utility>

#include "checker/audit/plants.h"
#include "checker/evidence/removals.h"

namespace ordeal::checker::audit {

using history::AuditBatch;
using history::ControlType;
using history::Function;
using history::Record;

namespace {

// The marker that ends the transaction of a value; null if the log has none, or lacks the value.
const AuditBatch* marker_of(const Recorded& run, std::uint64_t value) {
  const std::int64_t offset = value < run.journal.audited_at.size() ? run.journal.audited_at[value] : -1;
  if (offset < 0) return nullptr;
  const Partition& partition = run.index.partitions[run.index.sends[value].object];
  const AuditBatch* batch = batch_at(partition, offset);
  return batch != nullptr && is_transactional(*batch) ? marker_behind(partition, batch->producer_id, offset) : nullptr;
}

struct Marked {
  const Txn* txn = nullptr;
  std::set<AuditBatch> markers;
  std::vector<std::uint64_t> values;  // those in front of a marker
};

// The transactions that have a marker of this type.
std::vector<Marked> transactions_ended_by(const Recorded& run, ControlType type) {
  std::vector<Marked> all;
  for (const Txn& txn : run.journal.txns) {
    Marked marked{&txn, {}, {}};
    for (const std::uint64_t value : txn.sends) {
      const AuditBatch* marker = marker_of(run, value);
      if (marker == nullptr || marker->control != type) continue;
      marked.markers.insert(*marker);
      marked.values.push_back(value);
    }
    if (!marked.values.empty()) all.push_back(std::move(marked));
  }
  return all;
}

void invert_marker(Draft& draft, const AuditBatch& marker) {
  draft.edit_batch(marker, [](AuditBatch& batch) {
    batch.control = batch.control == ControlType::commit ? ControlType::abort : ControlType::commit;
  });
}

void invert_markers(Draft& draft, const Marked& marked) {
  for (const AuditBatch& marker : marked.markers) invert_marker(draft, marker);
}

Plants serve_aborted(const Recorded& run) {
  std::vector<std::pair<RecordRef, std::size_t>> sites;  // a read, and the slot of an aborted record that it passed
  for (const Step& step : consumer_steps(run.index)) {
    const Record& before = run.index.record(step.before);
    const Record& read = run.index.record(step.read);
    const OffsetMap& map = run.index.partitions[read.object].map;
    const std::vector<Fate>& fates = run.journal.fate[read.object];
    if (before.offset < 0 || fates.empty() || !run.journal.read_committed[step.read.file]) continue;
    for (std::size_t slot = map.lower_bound(before.offset); slot < map.lower_bound(read.offset); ++slot)
      if (fates[slot] == Fate::aborted) sites.emplace_back(step.read, slot);
  }
  return at_sites(sites, [&index = run.index](Draft& draft, const auto& site) {
    serve(draft, site.first, index.partitions[index.record(site.first).object], site.second);
  });
}

Plants serve_before_commit(const Recorded& run) {
  std::vector<std::pair<std::uint64_t, RecordRef>> sites;  // when the commit was requested, and a read of its record
  for (const Step& step : consumer_steps(run.index)) {
    const std::uint32_t txn = run.journal.txn_of_value(run.index.record(step.read).value());
    if (txn != kNone && run.journal.txns[txn].commit_ns != 0 && run.journal.read_committed[step.read.file])
      sites.emplace_back(run.journal.txns[txn].commit_ns, step.read);
  }
  return at_sites(sites, [](Draft& draft, const auto& site) { draft.at(site.second).time_ns = site.first - 1; });
}

Plants abort_committed(const Recorded& run) {
  std::vector<Marked> sites = transactions_ended_by(run, ControlType::commit);
  std::erase_if(sites, [](const Marked& marked) { return marked.txn->ended != Ended::committed; });
  return at_sites(sites, invert_markers);
}

Plants commit_in_part(const Recorded& run) {
  std::vector<Marked> sites = transactions_ended_by(run, ControlType::commit);
  std::erase_if(sites, [](const Marked& marked) { return marked.values.size() < 2; });
  return at_sites(sites, [](Draft& draft, const Marked& marked) {
    if (marked.markers.size() > 1) return invert_marker(draft, *marked.markers.begin());
    draft.hide(marked.values.back());
  });
}

// The markers of one partition that directly follow data of their producer.
struct Markers {
  std::vector<AuditBatch> inner;                        // the producer wrote more data later
  std::vector<std::pair<AuditBatch, Offset>> trailing;  // it wrote no more; with the first offset of the transaction
};

Markers markers_in(const Partition& partition) {
  Markers markers;
  std::map<ProducerId, Offset> open;
  std::map<ProducerId, std::pair<AuditBatch, Offset>> last;
  for (const AuditBatch& batch : partition.batches) {
    if (is_transactional(batch)) {
      open.try_emplace(batch.producer_id, batch.base_offset);
      if (const auto ended = last.extract(batch.producer_id)) markers.inner.push_back(ended.mapped().first);
    } else if (const auto begun = open.extract(batch.producer_id)) {
      last[batch.producer_id] = {batch, begun.mapped()};
    }
  }
  for (const auto& [producer, ended] : last) markers.trailing.push_back(ended);
  return markers;
}

Plants join_transactions(const Recorded& run) {
  std::vector<AuditBatch> inner;
  for (const Partition& partition : run.index.partitions)
    std::ranges::copy(markers_in(partition).inner, std::back_inserter(inner));
  // A coordinator may have written the marker more than once.
  Plants plants = at_sites(inner, [&run](Draft& draft, const AuditBatch& marker) {
    for (const AuditBatch& batch : run.index.partitions[marker.object].batches) {
      if (batch.producer_id != marker.producer_id || batch.base_offset < marker.base_offset) continue;
      if (is_transactional(batch)) break;
      draft.erase_batch(batch);
    }
  });
  std::vector<Marked> aborted = transactions_ended_by(run, ControlType::abort);
  std::erase_if(aborted, [](const Marked& marked) { return marked.txn->ended != Ended::aborted; });
  std::ranges::move(at_sites(aborted, invert_markers), std::back_inserter(plants));
  return plants;
}

// The final read then waits for the last stable offset until its timeout.
Plants leave_open(const Recorded& run) {
  std::vector<std::pair<AuditBatch, Offset>> sites;
  for (const Partition& partition : run.index.partitions)
    std::ranges::copy(markers_in(partition).trailing, std::back_inserter(sites));
  return at_sites(sites, [&run](Draft& draft, const auto& site) {
    const auto& [marker, first_offset] = site;
    for (const AuditBatch& batch : run.index.partitions[marker.object].batches)
      if (batch.producer_id == marker.producer_id && batch.base_offset >= marker.base_offset) draft.erase_batch(batch);
    if (const RecordRef& stable = run.journal.stable_ref[marker.object]; stable.valid()) {
      draft.at(stable).offset = first_offset;
      draft.at(stable).time_ns = run.index.record(run.index.partitions[marker.object].audit_end).time_ns;
      draft.at(stable).time_ns += run.stable_wait_ns;
    }
  });
}

void accept_request(Draft& draft, const RecordRef& response) {
  draft.at(response).type = history::Type::ok;
  draft.at(response).detail = 0;
}

// The responses that rejected a producer after another one had initialized its transactional id.
std::vector<RecordRef> zombie_rejections(const Journal& journal) {
  std::vector<RecordRef> responses;
  for (const Txn& txn : journal.txns) {
    const Session& own = journal.sessions[txn.session];
    const auto replaced_before = [&](std::uint64_t time_ns) {
      return std::ranges::any_of(journal.sessions, [&](const Session& other) {
        return other.transactional_id == own.transactional_id && other.init_invoke_ns > own.init_ok_ns &&
               other.init_ok_ns != 0 && other.init_ok_ns < time_ns;
      });
    };
    if (txn.ended == Ended::committed) continue;
    if (txn.end.valid() && replaced_before(txn.commit_ns)) responses.push_back(txn.end);
    for (const std::uint32_t at : txn.stagings)
      if (journal.commits[at].done.valid() && replaced_before(journal.commits[at].invoke_ns))
        responses.push_back(journal.commits[at].done);
  }
  return responses;
}

Plants accept_zombie(const Recorded& run) {
  std::vector<AuditBatch> outdated;  // their producer has a higher epoch later in the partition
  for (const Partition& partition : run.index.partitions) {
    std::map<ProducerId, ProducerEpoch> newest;
    for (const AuditBatch& batch : partition.batches) newest[batch.producer_id] = batch.producer_epoch;
    for (const AuditBatch& batch : partition.batches)
      if (batch.control == ControlType::data && batch.producer_epoch < newest[batch.producer_id] &&
          partition.audit_end.valid())
        outdated.push_back(batch);
  }
  Plants plants = at_sites(outdated, [&index = run.index](Draft& draft, const AuditBatch& batch) {
    const Partition& partition = index.partitions[batch.object];
    draft.append(partition.audit_end, partition.value_at(batch.base_offset), batch);
  });
  std::ranges::move(at_sites(zombie_rejections(run.journal), accept_request), std::back_inserter(plants));
  return plants;
}

bool is_member_commit(const OffsetCommit& commit) {
  return commit.who != nullptr && commit.who->generation >= 0 && commit.done.valid();
}

// The coordinator gives a second member the partition of the first, and that member commits for it.
Plants assign_twice(const Recorded& run) {
  std::map<std::pair<std::uint32_t, std::int32_t>, const OffsetCommit*> first;
  std::vector<std::pair<const OffsetCommit*, std::uint16_t>> sites;
  for (const OffsetCommit& commit : run.journal.commits) {
    if (!is_member_commit(commit) || commit.state != Sent::ok) continue;
    // A group without offsets can be deleted, and its generations then start again.
    if (commit.txn != kNone && run.journal.txns[commit.txn].ended != Ended::committed) continue;
    const OffsetCommit* owner = first.try_emplace({commit.group, commit.who->generation}, &commit).first->second;
    const bool rejoined = !commit.who->instance.empty() && owner->who->instance == commit.who->instance;
    if (owner->who->member != commit.who->member && !rejoined) sites.emplace_back(&commit, owner->object);
  }
  return at_sites(sites, [](Draft& draft, const auto& site) {
    draft.at(site.first->invoke).object = draft.at(site.first->done).object = site.second;
  });
}

Plants accept_stale_commit(const Recorded& run) {
  const auto& commits = run.journal.commits;
  std::vector<RecordRef> sites;
  for (const OffsetCommit& commit : commits) {
    if (!is_member_commit(commit) || commit.state == Sent::ok) continue;
    const auto supersedes = [&](const OffsetCommit& other) {
      return is_member_commit(other) && other.state == Sent::ok && other.group == commit.group &&
             other.who->generation > commit.who->generation && other.end_ns < commit.invoke_ns;
    };
    if (std::ranges::any_of(commits, supersedes)) sites.push_back(commit.done);
  }
  return at_sites(sites, accept_request);
}

// A fetch returns no offset although a commit had been acknowledged, or one that no client committed.
Plants forget_committed_offset(const Recorded& run) {
  std::map<std::tuple<std::uint32_t, std::uint16_t, bool>, std::uint64_t> since;  // by group, partition and stability
  for (const OffsetCommit& commit : run.journal.commits) {
    const Txn* txn = commit.txn == kNone ? nullptr : &run.journal.txns[commit.txn];
    if (commit.state != Sent::ok || (txn != nullptr && txn->ended != Ended::committed)) continue;
    for (const bool stable : {true, txn != nullptr}) {
      std::uint64_t& first_ns = since.try_emplace({commit.group, commit.object, stable}, kForever).first->second;
      first_ns = std::min(first_ns, txn == nullptr ? commit.end_ns : txn->end_ns);
    }
  }
  return at_sites(run.journal.answers, [since](Draft& draft, const OffsetAnswer& answer) {
    const auto first = since.find({answer.group, answer.object, answer.stable});
    const bool known = answer.committed >= 0 && first != since.end() && first->second < answer.invoke_ns;
    draft.at(answer.ok).offset = known ? kNoOffset : INT32_MAX;
  });
}

// The outputs that a read_committed consumer finds in the end, in the order in which they were made.
std::vector<Made> visible_outputs(const Recorded& run) {
  std::vector<Made> outputs = run.journal.made;
  std::erase_if(outputs, [&](const Made& made) {
    const std::int64_t offset = made.output < run.index.sends.size() ? run.journal.audited_at[made.output] : -1;
    if (offset < 0) return true;
    const Fate fate = run.journal.fate_at(run.index, run.index.sends[made.output].object, offset);
    return fate != Fate::plain && fate != Fate::committed;
  });
  std::ranges::sort(outputs, {}, [&](const Made& made) { return run.index.record(made.ref).time_ns; });
  return outputs;
}

// No worker receives the input, so none of its outputs is ever sent.
Plants withhold_input(const Recorded& run) {
  std::vector<Made> sites = visible_outputs(run);
  std::erase_if(sites, [&](const Made& made) {  // a lost input needs no output
    return made.from.offset >= run.index.partitions[made.from.object].position;
  });
  return at_sites(sites, [&journal = run.journal](Draft& draft, const Made& site) {
    std::set<std::uint64_t> outputs;
    for (const Made& made : journal.made)
      if (made.from == site.from) outputs.insert(made.output);
    draft.erase([&](const Record& record) {
      return history::value_is_sent(record.function) && outputs.contains(record.value());
    });
  });
}

// A worker receives the previous input again in place of the next one.
Plants redeliver_input(const Recorded& run) {
  const std::vector<Made> outputs = visible_outputs(run);
  std::vector<std::pair<RecordRef, Input>> sites;
  for (std::size_t i = 1; i < outputs.size(); ++i) sites.emplace_back(outputs[i].ref, outputs[i - 1].from);
  return at_sites(sites, [](Draft& draft, const auto& site) {
    draft.at(site.first).object = site.second.object;
    draft.at(site.first).offset = site.second.offset;
  });
}

Plants drop_offsets_of_output(const Recorded& run) {
  return at_sites(visible_outputs(run), [](Draft& draft, const Made& made) {
    draft.edit([&](Record& record) {
      if (record.function == Function::audit_offset && record.object == made.from.object)
        record.offset = made.from.offset;
    });
  });
}

Plants drop_output_of_commit(const Recorded& run) {
  return at_sites(visible_outputs(run), [](Draft& draft, const Made& made) { draft.hide(made.output); });
}

Plants shrink_isr_in_reassignment(const Recorded& run) {
  std::vector<Removal> sites = removals_in(run.context.traces);
  for (Removal& removal : sites)
    std::erase_if(removal.before.isr, [&](NodeId id) { return removal.before.adding.contains(id); });
  std::erase_if(sites, [&](const Removal& removal) {
    return removal.before.isr.empty() || std::ranges::count(run.index.partitions, removal.at, &Partition::name) == 0;
  });
  return at_sites(sites, [](Draft& draft, const Removal& removal) {
    const bool keeps_one =
        draft.context().settings.min_isr > 1 && removal.before.isr.size() > 1 && removal.after.isr.size() > 1;
    for (TraceEvent& event : draft.context().traces) {
      nlohmann::json& body = event.body;
      if (event.kind == "controller.partition" && body["topic"] == removal.at.topic &&
          body["partition"] == removal.at.partition && body["partition_epoch"] == removal.partition_epoch)
        body["isr"] = keeps_one ? std::to_string(*removal.after.isr.begin()) : "";
    }
  });
}

}  // namespace

std::vector<Planter> coordinated_planters() {
  return {{"aborted-transaction-read", serve_aborted},
          {"intermediate-read", serve_before_commit},
          {"lost-commit", abort_committed},
          {"torn-transaction", commit_in_part},
          {"fused-transactions", join_transactions},
          {"hanging-transaction", leave_open},
          {"zombie-write", accept_zombie},
          {"double-ownership", assign_twice},
          {"fenced-commit", accept_stale_commit},
          {"committed-offset-regression", forget_committed_offset},
          {"input-skipped", withhold_input},
          {"input-processed-twice", redeliver_input},
          {"output-without-commit", drop_offsets_of_output},
          {"commit-without-output", drop_output_of_commit},
          {"unsafe-move", shrink_isr_in_reassignment}};
}

}  // namespace ordeal::checker::audit
