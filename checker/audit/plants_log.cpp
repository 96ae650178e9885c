// Plants violations of the properties of writes and reads.
#include <map>
#include <set>
#include <utility>

#include "checker/audit/plants.h"

namespace ordeal::checker::audit {

using history::AuditBatch;
using history::Function;
using history::Record;

std::vector<Step> consumer_steps(const Index& index) {
  std::vector<Step> steps;
  for (std::uint32_t file = 0; file < index.history->files.size(); ++file) {
    std::map<std::pair<std::uint16_t, std::uint16_t>, RecordRef> last;  // by process and partition
    std::map<std::uint16_t, std::uint32_t> poll_began;                  // by process
    const auto& records = index.history->files[file].blocks.front();
    for (std::uint32_t at = 0; at < records.size(); ++at) {
      const Record& record = records[at];
      const std::pair key(record.process, record.object);
      const RecordRef ref{file, 0, at};
      if (record.function == Function::poll && record.type == history::Type::invoke) poll_began[record.process] = at;
      if (record.function == Function::lose || record.function == Function::acquire) last.erase(key);
      if (record.function == Function::assign || record.function == Function::gain) last[key] = ref;
      if (record.function != Function::read) continue;
      if (const RecordRef before = std::exchange(last[key], ref); before.valid()) {
        const bool follows_read = records[before.index].function == Function::read;
        steps.push_back({before, ref, follows_read && before.index >= poll_began[record.process]});
      }
    }
  }
  return steps;
}

void serve(Draft& draft, const RecordRef& read, const Partition& partition, std::size_t slot) {
  Record& record = draft.at(read);
  Record stored;
  stored.packed = partition.slot.at(slot);
  record.offset = partition.map.offset_at(slot);
  record.set_value(stored.value(), record.leader_epoch() == kNoEpoch ? kNoEpoch : stored.leader_epoch());
}

namespace {

// A sent record that the final read found.
struct Stored {
  const Partition* partition = nullptr;
  std::uint16_t object = 0;
  std::int64_t offset = 0;
  std::uint64_t value = 0;
  const Send* send = nullptr;
  bool was_read = false;
  [[nodiscard]] bool acknowledged() const { return send->state == Sent::ok; }
};
using StoredPair = std::pair<Stored, Stored>;

// In the order of the logs.
std::vector<Stored> stored_records(const Index& index, bool (*wanted)(const Stored&) = nullptr) {
  std::vector<Stored> all;
  for (std::size_t object = 0; object < index.partitions.size(); ++object) {
    const Partition& partition = index.partitions[object];
    for (std::size_t at = 0; at < partition.slot.size() && partition.audit_end.valid(); ++at) {
      const std::uint64_t value = partition.slot[at] & history::kNoValue;
      if ((partition.seen[at] & kSlotAudited) == 0 || value >= index.sends.size()) continue;
      const Stored stored{&partition,          static_cast<std::uint16_t>(object),   partition.map.offset_at(at), value,
                          &index.sends[value], (partition.seen[at] & kSlotRead) != 0};
      if (wanted == nullptr || wanted(stored)) all.push_back(stored);
    }
  }
  return all;
}

std::vector<Stored> acknowledged_records(const Index& index) {
  return stored_records(index, [](const Stored& stored) { return stored.acknowledged(); });
}

bool is_audit_of(const Record& record, const Stored& stored) {
  return record.function == Function::audit && record.object == stored.object && record.offset == stored.offset;
}

Plants lose_write(const Recorded& run) {
  return at_sites(acknowledged_records(run.index), [](Draft& draft, const Stored& one) { draft.hide(one.value); });
}

Plants stall_final_read(const Recorded& run) {
  return at_sites(acknowledged_records(run.index), [](Draft& draft, const Stored& one) {
    Record& end = draft.at(one.partition->audit_end);
    end.type = history::Type::info;
    end.offset = one.offset;
    draft.erase([&](const Record& record) {
      return record.function == Function::audit && record.object == one.object && record.offset >= one.offset;
    });
  });
}

Plants drop_delivered_record(const Recorded& run) {
  const auto sites = stored_records(run.index, [](const Stored& stored) { return stored.was_read; });
  return at_sites(sites, [](Draft& draft, const Stored& one) {
    draft.erase([&](const Record& record) { return is_audit_of(record, one); });
  });
}

Plants reorder_final_log(const Recorded& run) {
  const std::vector<Stored> all = stored_records(run.index);
  std::vector<StoredPair> sites;
  for (std::size_t i = 1; i < all.size(); ++i)
    if (all[i - 1].object == all[i].object) sites.emplace_back(all[i - 1], all[i]);
  return at_sites(sites, [](Draft& draft, const StoredPair& pair) {
    draft.edit([&](Record& record) {
      if (is_audit_of(record, pair.first)) record.set_value(pair.second.value, record.leader_epoch());
      if (is_audit_of(record, pair.second)) record.set_value(pair.first.value, record.leader_epoch());
    });
  });
}

Plants append_again(const Recorded& run) {
  return at_sites(stored_records(run.index), [](Draft& draft, const Stored& one) {
    const AuditBatch* original = batch_at(*one.partition, one.offset);
    AuditBatch retry = original == nullptr ? AuditBatch{} : *original;
    if (retry.base_sequence >= 0) retry.base_sequence += static_cast<std::int32_t>(one.offset - retry.base_offset);
    draft.append(one.partition->audit_end, one.value, retry);
  });
}

Plants append_rejected(const Recorded& run) {
  std::vector<std::pair<RecordRef, std::uint64_t>> sites;
  for (std::uint64_t value = 0; value < run.index.sends.size(); ++value) {
    const Send& send = run.index.sends[value];
    if (send.state != Sent::fail) continue;
    if (const RecordRef end = run.index.partitions[send.object].audit_end; end.valid()) sites.emplace_back(end, value);
  }
  return at_sites(sites, [](Draft& draft, const auto& site) { draft.append(site.first, site.second); });
}

std::vector<RecordRef> log_ends(const Index& index) {
  std::vector<RecordRef> ends;
  for (const Partition& partition : index.partitions)
    if (partition.audit_end.valid()) ends.push_back(partition.audit_end);
  return ends;
}

Plants append_foreign(const Recorded& run, const char* reason) {
  return at_sites(log_ends(run.index), [reason](Draft& draft, const RecordRef& end) {
    draft.append(end, history::kForeignValue, {}, reason);
  });
}

Plants append_elsewhere(const Recorded& run) {
  const std::vector<RecordRef> ends = log_ends(run.index);
  if (ends.size() < 2) return {};
  return at_sites(stored_records(run.index), [ends](Draft& draft, const Stored& one) {
    draft.append(ends[ends[0] == one.partition->audit_end ? 1 : 0], one.value);
  });
}

Plants exchange_pairs(const std::vector<StoredPair>& sites) {
  return at_sites(sites, [](Draft& draft, const StoredPair& pair) {
    draft.exchange(pair.first.value, pair.first.offset, pair.second.value, pair.second.offset);
  });
}

Plants reorder_sends(const Recorded& run, bool pipelined) {
  std::map<std::pair<std::uint16_t, std::uint32_t>, Stored> previous;  // by partition and process
  std::vector<StoredPair> sites;
  for (const Stored& one : acknowledged_records(run.index)) {
    const Stored before = std::exchange(previous[{one.object, one.send->process}], one);
    if (before.send != nullptr && (before.send->end_ns >= one.send->invoke_ns) == pipelined)
      sites.emplace_back(before, one);
  }
  return exchange_pairs(sites);
}

Plants overtake_acknowledged(const Recorded& run) {
  std::vector<StoredPair> sites;
  Stored first;
  for (const Stored& one : acknowledged_records(run.index)) {
    const bool same_log = first.partition == one.partition;
    if (same_log && first.send->end_ns >= one.send->invoke_ns) continue;
    if (same_log) sites.emplace_back(first, one);
    first = one;
  }
  return exchange_pairs(sites);
}

Plants raise_leader_epoch(const Recorded& run) {
  std::vector<std::pair<AuditBatch, LeaderEpoch>> sites;
  for (const Partition& partition : run.index.partitions)
    for (std::size_t i = 1; i < partition.batches.size(); ++i)
      if (partition.batches[i - 1].leader_epoch != kNoEpoch)
        sites.emplace_back(partition.batches[i - 1], partition.batches[i].leader_epoch + 1);
  return at_sites(sites, [](Draft& draft, const auto& site) {
    draft.edit_batch(site.first, [&](AuditBatch& batch) { batch.leader_epoch = site.second; });
  });
}

Plants skip_sequence(const Recorded& run) {
  std::vector<AuditBatch> sites;
  for (const Partition& partition : run.index.partitions) {
    std::set<std::pair<ProducerId, ProducerEpoch>> producers;
    for (const AuditBatch& batch : partition.batches)
      if (batch.base_sequence >= 0 && !producers.emplace(batch.producer_id, batch.producer_epoch).second)
        sites.push_back(batch);
  }
  return at_sites(sites, [](Draft& draft, const AuditBatch& site) {
    draft.edit_batch(site, [](AuditBatch& batch) { batch.base_sequence ^= 1; });
  });
}

Plants serve_future_record(const Recorded& run) {
  const auto& sends = run.index.sends;
  if (run.index.partitions.empty()) return {};
  std::vector<std::uint64_t> newest(run.index.partitions.size(), history::kNoValue);
  for (std::uint64_t value = 0; value < sends.size(); ++value) {
    std::uint64_t& known = newest[sends[value].object];
    if (known == history::kNoValue || sends[value].invoke_ns > sends[known].invoke_ns) known = value;
  }
  std::vector<std::pair<RecordRef, std::uint64_t>> sites;
  for (std::uint32_t file = 0; file < run.index.history->files.size(); ++file) {
    const auto& records = run.index.history->files[file].blocks.front();
    for (std::uint32_t at = 0; at < records.size(); ++at) {
      if (records[at].function != Function::read) continue;
      const std::uint64_t value = newest[records[at].object];
      if (value != history::kNoValue && records[at].time_ns < sends[value].invoke_ns)
        sites.emplace_back(RecordRef{file, 0, at}, value);
    }
  }
  return at_sites(sites, [](Draft& draft, const auto& site) {
    draft.at(site.first).set_value(site.second, draft.at(site.first).leader_epoch());
  });
}

Plants lower_end_offset(const Recorded& run) {
  std::vector<std::pair<RecordRef, std::int64_t>> sites;
  for (const Partition& partition : run.index.partitions) {
    std::uint64_t written_ns = UINT64_MAX;
    for (const std::uint64_t value : partition.ack)
      if (const Send* send = run.index.send_of(value)) written_ns = std::min(written_ns, send->end_ns);
    for (std::size_t i = 0; i < partition.ends.size(); ++i) {
      const EndAnswer& response = partition.ends[i];
      std::int64_t known = run.context.settings.acks == Acks::all && written_ns < response.invoke_ns ? 1 : 0;
      if (i > 0 && partition.ends[i - 1].end_ns < response.invoke_ns)
        known = std::max(known, partition.ends[i - 1].end);
      if (known > 0 && response.end >= known) sites.emplace_back(response.ok, known - 1);
    }
  }
  return at_sites(sites, [](Draft& draft, const auto& site) { draft.at(site.first).offset = site.second; });
}

Plants skip_record(const Recorded& run, bool same_poll) {
  std::vector<std::pair<RecordRef, std::size_t>> sites;  // a read, and the slot of the next record
  for (const Step& step : consumer_steps(run.index)) {
    if (step.same_poll != same_poll) continue;
    const Record& read = run.index.record(step.read);
    const Partition& partition = run.index.partitions[read.object];
    std::size_t next = partition.map.lower_bound(read.offset + 1);
    while (next < partition.slot.size() &&
           (partition.slot[next] == kEmptySlot || !run.journal.shown_to(step.read.file, read.object, next)))
      ++next;
    if (next < partition.slot.size()) sites.emplace_back(step.read, next);
  }
  return at_sites(sites, [&index = run.index](Draft& draft, const auto& site) {
    serve(draft, site.first, index.partitions[index.record(site.first).object], site.second);
  });
}

Plants repeat_record(const Recorded& run, bool same_poll) {
  std::vector<Step> sites = consumer_steps(run.index);
  std::erase_if(sites, [&](const Step& step) {
    return step.same_poll != same_poll || run.index.record(step.before).function != Function::read;
  });
  return at_sites(sites, [](Draft& draft, const Step& step) {
    draft.at(step.read).offset = draft.at(step.before).offset;
    draft.at(step.read).packed = draft.at(step.before).packed;
  });
}

}  // namespace

std::vector<Planter> log_planters() {
  return {{"lost-write", lose_write},
          {"unseen", stall_final_read},
          {"vanished-read", drop_delivered_record},
          {"inconsistent-offsets", reorder_final_log},
          {"duplicate", append_again},
          {"aborted-read", append_rejected},
          {"phantom-value", [](const Recorded& run) { return append_foreign(run, "other_run"); }},
          {"wrong-partition", append_elsewhere},
          {"corrupt-value", [](const Recorded& run) { return append_foreign(run, "bad_crc"); }},
          {"nonmonotonic-send", [](const Recorded& run) { return reorder_sends(run, false); }},
          {"int-nonmonotonic-send", [](const Recorded& run) { return reorder_sends(run, true); }},
          {"real-time-order", overtake_acknowledged},
          {"log-epoch-order", raise_leader_epoch},
          {"broken-sequence", skip_sequence},
          {"read-before-write", serve_future_record},
          {"end-offset-regression", lower_end_offset},
          {"poll-skip", [](const Recorded& run) { return skip_record(run, false); }},
          {"int-poll-skip", [](const Recorded& run) { return skip_record(run, true); }},
          {"nonmonotonic-poll", [](const Recorded& run) { return repeat_record(run, false); }},
          {"int-nonmonotonic-poll", [](const Recorded& run) { return repeat_record(run, true); }}};
}

}  // namespace ordeal::checker::audit
