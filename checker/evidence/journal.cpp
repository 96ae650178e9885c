// One pass over the records that are about transactions, groups and pipelines.
#include "checker/evidence/journal.h"

#include <algorithm>
#include <tuple>

namespace ordeal::checker {

using history::Function;
using history::Record;
using history::Type;

namespace {

class JournalBuilder {
 public:
  JournalBuilder(const Index& index, const Settings& settings, Journal& journal)
      : index_(index), settings_(settings), journal_(journal) {}

  void run() {
    const auto& files = index_.history->files;
    journal_.txn_of.assign(index_.sends.size(), kNone);
    journal_.stable_end.assign(index_.partitions.size(), -1);
    journal_.stable_ref.resize(index_.partitions.size());
    for (std::uint32_t f = 0; f < files.size(); ++f) file(f, files[f]);
    audited();
  }

 private:
  void file(std::uint32_t f, const history::FileView& view) {
    file_ = f;
    view_ = &view;
    map_ = &index_.object_map[f];
    sessions_.clear();
    open_txns_.clear();
    open_commits_.clear();
    open_fetches_.clear();
    open_gains_.clear();
    const auto isolation = view.header.config.find("isolation.level");
    journal_.read_committed.push_back(isolation == view.header.config.end() ? settings_.read_committed
                                                                            : isolation->second == "read_committed");
    journal_.closed.push_back(view.closed);
    for (std::uint32_t b = 0; b < view.blocks.size(); ++b)
      for (std::uint32_t i = 0; i < view.blocks[b].size(); ++i) record(view.blocks[b][i], {f, b, i});
  }

  void record(const Record& r, RecordRef ref) {
    switch (r.function) {
      case Function::send:
        if (r.type == Type::invoke && r.txn() != history::kNoTxn) send(r);
        return;
      case Function::read:
        return first_read(r, ref);
      case Function::assign:
      case Function::lose:
        open_gains_.erase({r.process, object(r)});
        return;
      case Function::txn_init:
        return init(r, ref);
      case Function::txn_begin: {
        const std::uint32_t txn = txn_named(r);
        journal_.txns[txn].begin_ns = r.time_ns;
        journal_.txns[txn].begin = ref;
        return;
      }
      case Function::txn_commit:
      case Function::txn_abort:
        return txn_end(r, ref);
      case Function::offset_commit:
        return r.type == Type::invoke ? commit_begins(r, ref) : commit_ends(r, ref);
      case Function::offset_fetch:
        return r.type == Type::invoke ? fetch_begins(r, ref) : fetch_ends(r, ref);
      case Function::join:
        journal_.has_groups = journal_.has_members = true;
        if (const history::Membership* member = who(r); member != nullptr && member->consumer_protocol)
          journal_.consumer_groups.insert(group_of(r));
        return assigned(r);
      case Function::gain:
        assigned(r);
        return gain(r, ref);
      case Function::made_of:
        journal_.has_pipeline = true;
        journal_.made.push_back({r.value(), {object(r), r.offset}, ref});
        return;
      case Function::accept:
        journal_.has_pipeline = true;
        journal_.accepted.push_back({r.value(), ref});
        return;
      case Function::audit_offset: {
        OffsetAnswer answer = {group_of(r), object(r), r.offset, true, true, kNoEpoch, r.time_ns, r.time_ns, ref, ref};
        if (answer.group != kNone) journal_.answers.push_back(answer);
        return;
      }
      case Function::audit_stable:
        journal_.stable_end[object(r)] = r.offset;
        journal_.stable_ref[object(r)] = ref;
        return;
      case Function::poll:
      case Function::list_end:
      case Function::audit:
      case Function::audit_end:
      case Function::audit_start:
      case Function::acquire:
      case Function::acknowledge:
      case Function::audit_queue:
      case Function::lower_limit:
        return;
    }
  }

  std::uint16_t object(const Record& r) const { return (*map_)[r.object]; }

  const history::Membership* who(const Record& r) const {
    const auto found = view_->side.memberships.find(r.detail);
    return found == view_->side.memberships.end() ? nullptr : &found->second;
  }

  std::uint32_t group_of(const Record& r) {
    const history::Membership* member = who(r);
    if (member == nullptr) return kNone;
    journal_.has_groups = true;
    const auto [known, fresh] = groups_.emplace(member->group, static_cast<std::uint32_t>(journal_.groups.size()));
    if (fresh) journal_.groups.push_back(member->group);
    if (member->consumer_protocol) journal_.consumer_groups.insert(known->second);
    return known->second;
  }

  std::uint32_t session_of(std::uint16_t process) {
    const auto [known, fresh] = sessions_.emplace(process, static_cast<std::uint32_t>(journal_.sessions.size()));
    if (fresh) journal_.sessions.emplace_back();
    return known->second;
  }

  void init(const Record& r, RecordRef ref) {
    journal_.has_txns = true;
    Session& session = journal_.sessions[session_of(r.process)];
    if (r.type == Type::invoke) {
      session.init_invoke = ref;
      session.init_invoke_ns = r.time_ns;
      const auto name = view_->side.txn_ids.find(r.detail);
      if (name != view_->side.txn_ids.end()) session.transactional_id = name->second;
    } else if (r.type == Type::ok) {
      session.init_ok = ref;
      session.init_ok_ns = r.time_ns;
    }
  }

  // Its number is the record's; the first mention makes it.
  std::uint32_t txn_named(const Record& r) {
    journal_.has_txns = true;
    const auto [known, fresh] =
        open_txns_.emplace(std::pair(r.process, r.txn()), static_cast<std::uint32_t>(journal_.txns.size()));
    if (fresh) {
      Txn& txn = journal_.txns.emplace_back();
      txn.session = session_of(r.process);
      txn.file = file_;
      txn.number = r.txn();
      txn.begin_ns = r.time_ns;
      Session& session = journal_.sessions[txn.session];
      txn.before = session.last_txn;
      if (session.last_txn != kNone) journal_.txns[session.last_txn].followed = true;
      session.last_txn = known->second;
    }
    return known->second;
  }

  void send(const Record& r) {
    const std::uint32_t txn = txn_named(r);
    journal_.txn_of[r.value()] = txn;
    journal_.txns[txn].sends.push_back(r.value());
  }

  void txn_end(const Record& r, RecordRef ref) {
    Txn& txn = journal_.txns[txn_named(r)];
    const bool commit = r.function == Function::txn_commit;
    if (commit) txn.commit_in_doubt = r.type != Type::fail;
    if (r.type == Type::invoke) {
      if (commit && txn.commit_ns == 0) {
        txn.commit_ns = std::max<std::uint64_t>(r.time_ns, 1);
        txn.commit = ref;
      }
      txn.end_asked_ns = r.time_ns;
      txn.ended = Ended::unknown;
      return;
    }
    txn.end_ns = r.time_ns;
    txn.end = ref;
    if (r.type == Type::ok)
      txn.ended = commit ? Ended::committed : txn.commit_in_doubt ? Ended::unknown : Ended::aborted;
    else
      txn.ended = r.type == Type::fail ? Ended::refused : Ended::unknown;
  }

  void commit_begins(const Record& r, RecordRef ref) {
    OffsetCommit commit;
    commit.group = group_of(r);
    commit.object = object(r);
    commit.offset = r.offset;
    commit.who = who(r);
    journal_.has_members |= commit.who != nullptr && commit.who->generation >= 0;
    commit.invoke_ns = r.time_ns;
    commit.file = file_;
    commit.invoke = ref;
    const auto at = static_cast<std::uint32_t>(journal_.commits.size());
    if (r.txn() != history::kNoTxn) {
      commit.txn = txn_named(r);
      journal_.txns[commit.txn].stagings.push_back(at);
    }
    open_commits_[{r.process, r.object, r.offset}].push_back(at);
    journal_.commits.push_back(commit);
    journal_.has_groups = true;
  }

  void commit_ends(const Record& r, RecordRef ref) {
    const auto open = open_commits_.find({r.process, r.object, r.offset});
    if (open == open_commits_.end() || open->second.empty()) return;  // of a commit nobody recorded
    OffsetCommit& commit = journal_.commits[open->second.front()];
    open->second.erase(open->second.begin());
    commit.end_ns = std::max<std::uint64_t>(r.time_ns, 1);
    commit.done = ref;
    if (r.type == Type::ok) commit.state = Sent::ok;
    if (r.type == Type::fail) commit.state = Sent::fail;
  }

  void fetch_begins(const Record& r, RecordRef ref) {
    OffsetAnswer answer;
    answer.group = group_of(r);
    answer.object = object(r);
    answer.stable = r.offset == 1;
    answer.invoke_ns = r.time_ns;
    answer.invoke = ref;
    open_fetches_[{r.process, r.object}] = answer;
  }

  void fetch_ends(const Record& r, RecordRef ref) {
    const auto open = open_fetches_.find({r.process, r.object});
    if (open == open_fetches_.end()) return;
    OffsetAnswer answer = open->second;
    open_fetches_.erase(open);
    if (r.type != Type::ok || answer.group == kNone) return;
    answer.committed = r.offset;
    answer.epoch = r.leader_epoch();
    answer.end_ns = r.time_ns;
    answer.ok = ref;
    journal_.answers.push_back(answer);
  }

  void assigned(const Record& r) {
    if (r.type != Type::ok || who(r) == nullptr) return;
    std::uint64_t& first = journal_.first_assigned_ns.try_emplace({group_of(r), who(r)->generation}, r.time_ns).first->second;
    first = std::min(first, r.time_ns);
  }

  void gain(const Record& r, RecordRef ref) {
    const std::uint32_t group = group_of(r);
    if (group == kNone) return;
    journal_.has_members = true;
    open_gains_[{r.process, object(r)}] = journal_.gains.size();
    Gain& gain = journal_.gains.emplace_back();
    gain.group = group;
    gain.object = object(r);
    gain.at_ns = r.time_ns;
    gain.gain = ref;
    gain.who = who(r);
    gain.file = file_;
    gain.process = r.process;
  }

  void first_read(const Record& r, RecordRef ref) {
    if (open_gains_.empty() || r.offset < 0) return;
    const auto open = open_gains_.find({r.process, object(r)});
    if (open == open_gains_.end()) return;
    Gain& gain = journal_.gains[open->second];
    gain.first = r.offset;
    gain.read_ns = r.time_ns;
    gain.read = ref;
    open_gains_.erase(open);
  }

  // Where the audit found each value, and what its markers made of it.
  void audited() {
    journal_.audited_at.assign(index_.sends.size(), -1);
    for (std::size_t p = 0; p < index_.partitions.size(); ++p) {
      const Partition& partition = index_.partitions[p];
      journal_.fate.push_back(fates_of(partition));
      for (std::size_t at = 0; at < partition.slot.size(); ++at) {
        if ((partition.seen[at] & kSlotAudited) == 0) continue;
        const std::uint64_t value = partition.slot[at] & history::kNoValue;
        if (value >= index_.sends.size() || index_.sends[value].object != p) continue;
        if (journal_.audited_at[value] < 0) journal_.audited_at[value] = partition.map.offset_at(at);
      }
    }
  }

  const Index& index_;
  const Settings& settings_;
  Journal& journal_;
  std::uint32_t file_ = 0;
  const history::FileView* view_ = nullptr;
  const std::vector<std::uint16_t>* map_ = nullptr;
  std::map<std::string, std::uint32_t> groups_;
  // Of the current file.
  std::map<std::uint16_t, std::uint32_t> sessions_;
  std::map<std::pair<std::uint16_t, std::int64_t>, std::uint32_t> open_txns_;
  std::map<std::tuple<std::uint16_t, std::uint16_t, std::int64_t>, std::vector<std::uint32_t>> open_commits_;
  std::map<std::pair<std::uint16_t, std::uint16_t>, OffsetAnswer> open_fetches_;
  std::map<std::pair<std::uint16_t, std::uint16_t>, std::size_t> open_gains_;
};

}  // namespace

Journal build_journal(const Index& index, const Settings& settings) {
  Journal journal;
  JournalBuilder(index, settings, journal).run();
  journal.has_pipeline |= settings.delivery != Delivery::none;
  return journal;
}

}  // namespace ordeal::checker
