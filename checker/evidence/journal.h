// What the history says of transactions, groups and pipelines, gathered in one pass; empty for histories that have
// none.
//
// A transaction is what one client process meant to be one; what the log made of it is told by its markers alone
// (Fate), because a reply may be lost and a request may come late.
#pragma once

#include <map>
#include <set>
#include <string>
#include <vector>

#include "checker/evidence/index.h"
#include "checker/evidence/queues.h"

namespace ordeal::checker {

inline constexpr std::uint32_t kNone = 0xFFFFFFFF;
inline constexpr std::uint64_t kForever = UINT64_MAX;

// Of an audited record, by the first marker of its producer behind it. plain: not transactional, or nobody knows.
enum class Fate : std::uint8_t { plain, committed, aborted, open };

// One process' time with a transactional id.
struct Session {
  std::string transactional_id;
  std::uint64_t init_invoke_ns = 0, init_ok_ns = 0;  // 0: never
  std::uint32_t last_txn = kNone;
  RecordRef init_invoke, init_ok;
};

enum class Ended : std::uint8_t { no, committed, aborted, refused, unknown };  // what the client was told

struct Txn {
  std::uint32_t session = kNone;
  std::uint32_t file = 0;
  std::int64_t number = 0;
  std::uint64_t begin_ns = 0, commit_ns = 0, end_ns = 0;  // commit_ns: first asked for; 0: never
  Ended ended = Ended::no;
  bool commit_in_doubt = false;     // asked to commit, and nothing proves that it had no effect
  std::uint64_t end_asked_ns = 0;   // when its last commit or abort was asked for; 0: never
  std::uint32_t before = kNone;     // the session's transaction before it
  bool followed = false;            // the session began another one after it
  RecordRef begin, commit, end;
  std::vector<std::uint64_t> sends;     // values
  std::vector<std::uint32_t> stagings;  // offset commits, in order
};

struct OffsetCommit {
  std::uint32_t group = kNone;
  std::uint16_t object = 0;
  std::int64_t offset = -1;
  std::uint32_t txn = kNone;
  const history::Membership* who = nullptr;  // null: not recorded
  std::uint64_t invoke_ns = 0, end_ns = 0;   // end 0: none recorded
  Sent state = Sent::open;
  std::uint32_t file = 0;
  RecordRef invoke, done;
};

struct OffsetAnswer {  // one answered fetch, or the auditor's (then nothing may be stale any more)
  std::uint32_t group = kNone;
  std::uint16_t object = 0;
  std::int64_t committed = -1;
  bool stable = false, final = false;
  LeaderEpoch epoch = kNoEpoch;
  std::uint64_t invoke_ns = 0, end_ns = 0;
  RecordRef invoke, ok;
};

struct Gain {  // an object given to a process, and the first record it read then
  std::uint32_t group = kNone;
  std::uint16_t object = 0;
  std::uint64_t at_ns = 0, read_ns = 0;  // read 0: none before it was lost or sought elsewhere
  std::int64_t first = -1;
  const history::Membership* who = nullptr;
  std::uint32_t file = 0;
  std::uint16_t process = 0;
  RecordRef gain, read;
};

struct Input {
  std::uint16_t object = 0;
  std::int64_t offset = -1;
  auto operator<=>(const Input&) const = default;
};
struct Made {
  std::uint64_t output = 0;
  Input from;
  RecordRef ref;
};
struct Accepted {
  std::uint64_t value = 0;
  RecordRef ref;
};

struct Journal {
  bool has_txns = false, has_groups = false, has_pipeline = false;
  bool has_members = false;  // groups gave partitions to members; else whoever likes commits
  bool has_moves = false;    // replicas left partitions of the history
  bool has_queues = false;
  std::vector<std::vector<ShareHistory>> queues;  // by partition
  std::vector<Session> sessions;
  std::vector<Txn> txns;
  std::vector<std::uint32_t> txn_of;     // by value; kNone outside of transactions. Empty without transactions
  std::vector<std::int64_t> audited_at;  // by value: offset in its own partition, -1
  std::vector<std::vector<Fate>> fate;   // by partition and slot; empty where no batch is transactional
  std::vector<std::string> groups;
  std::set<std::uint32_t> consumer_groups;  // those of them with a member of the consumer protocol (KIP-848)
  std::vector<OffsetCommit> commits;  // in the order of files
  std::vector<OffsetAnswer> answers;
  std::vector<Gain> gains;
  // By group and generation: when a member first recorded an assignment, which shows that the generation is replicated.
  std::map<std::pair<std::uint32_t, std::int32_t>, std::uint64_t> first_assigned_ns;
  std::vector<Made> made;
  std::vector<Accepted> accepted;
  // By partition: the last stable offset at the end of the drain (-1: nobody asked), and where it says so.
  std::vector<std::int64_t> stable_end;
  std::vector<RecordRef> stable_ref;
  std::vector<bool> read_committed;  // by file: its readers ask for read_committed
  std::vector<bool> closed;          // by file

  Fate fate_at(const Index& index, std::uint16_t object, std::int64_t offset) const {
    if (object >= fate.size() || fate[object].empty()) return Fate::plain;
    const std::size_t at = index.partitions[object].map.find(offset);
    return at < fate[object].size() ? fate[object][at] : Fate::plain;
  }
  // Whether a reader of that file is to be shown what stands in a slot.
  bool shown_to(std::uint32_t file, std::uint16_t object, std::size_t slot) const {
    if (object >= fate.size() || slot >= fate[object].size()) return true;
    const Fate of = fate[object][slot];
    return of == Fate::plain || of == Fate::committed || !read_committed[file];
  }
  std::uint32_t number_of(const Txn& txn) const { return static_cast<std::uint32_t>(&txn - txns.data()); }
  std::uint32_t txn_of_value(std::uint64_t value) const { return value < txn_of.size() ? txn_of[value] : kNone; }
};

// `read_committed`: what the trial declares, for files that do not say.
Journal build_journal(const Index& index, const Settings& settings);

// The batch that holds an offset; null if the auditor saw none.
const history::AuditBatch* batch_at(const Partition& partition, std::int64_t offset);
// Whether a batch belongs to a transaction, as far as anybody knows.
inline bool is_transactional(const history::AuditBatch& batch) {
  return batch.transactional == history::Transactional::yes && batch.producer_id >= 0 &&
         batch.control == history::ControlType::data;
}
// Fates of all slots of one partition; empty without a transactional batch.
std::vector<Fate> fates_of(const Partition& partition);
// The first marker of that producer behind `offset`; null if there is none.
const history::AuditBatch* marker_behind(const Partition& partition, ProducerId producer, std::int64_t offset);

}  // namespace ordeal::checker
