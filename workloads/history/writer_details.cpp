// Side entries of the recorder: ids that records refer to, and copying them from one history into another.
#include "workloads/history/writer.h"

namespace ordeal::history {

std::uint16_t Recorder::next_detail() {
  if (last_detail_ + 1 < kDetailOverflow) return static_cast<std::uint16_t>(++last_detail_);
  return kDetailOverflow;
}

std::uint16_t Recorder::error_id(const ErrorDetail& error) {
  const auto known = error_ids_.find(error);
  if (known != error_ids_.end()) return known->second;
  const std::uint16_t id = next_detail();
  if (id == kDetailOverflow) {
    pending_.errors[id] = {"TOO_MANY_DETAILS", 0, "the writer ran out of detail ids", false, ""};
    return id;
  }
  error_ids_.emplace(error, id);
  pending_.errors[id] = error;
  return id;
}

// Past the last id the entry says nothing: a membership that is not known proves nothing about anybody.
std::uint16_t Recorder::membership_id(const Membership& who) {
  const auto known = membership_ids_.find(who);
  if (known != membership_ids_.end()) return known->second;
  const std::uint16_t id = next_detail();
  if (id == kDetailOverflow) return id;
  membership_ids_.emplace(who, id);
  pending_.memberships[id] = who;
  return id;
}

std::uint16_t Recorder::txn_id_id(const std::string& transactional_id) {
  const auto known = txn_id_ids_.find(transactional_id);
  if (known != txn_id_ids_.end()) return known->second;
  const std::uint16_t id = next_detail();
  if (id == kDetailOverflow) return id;
  txn_id_ids_.emplace(transactional_id, id);
  pending_.txn_ids[id] = transactional_id;
  return id;
}

std::uint16_t Recorder::foreign_id(const ForeignPayload& payload) {
  const std::uint16_t id = next_detail();
  pending_.foreign[id] = payload;  // past the last id the newest stands for all: the reads themselves stay
  return id;
}

void Recorder::audit_batch(const AuditBatch& batch) { pending_.batches.push_back(batch); }
void Recorder::producer_reset(const ProducerReset& reset) { pending_.resets.push_back(reset); }
void Recorder::note(std::string text) { pending_.notes.push_back(std::move(text)); }

void Recorder::append_all(const FileView& view) {
  std::map<std::uint16_t, std::uint16_t> foreign;
  for (const auto& block : view.blocks) {
    for (Record record : block) {
      const std::uint16_t detail = record.detail;
      if (const auto error = view.side.errors.find(detail); error != view.side.errors.end()) {
        record.detail = error_id(error->second);
      } else if (const auto who = view.side.memberships.find(detail); who != view.side.memberships.end()) {
        record.detail = membership_id(who->second);
      } else if (const auto name = view.side.txn_ids.find(detail); name != view.side.txn_ids.end()) {
        record.detail = txn_id_id(name->second);
      } else if (const auto payload = view.side.foreign.find(detail); payload != view.side.foreign.end()) {
        const auto [known, fresh] = foreign.emplace(detail, 0);
        if (fresh) known->second = foreign_id(payload->second);
        record.detail = known->second;
      }
      append(record);
    }
  }
  for (const AuditBatch& batch : view.side.batches) audit_batch(batch);
  for (const ProducerReset& reset : view.side.resets) producer_reset(reset);
  for (const std::string& text : view.side.notes) note(text);
}

}  // namespace ordeal::history
