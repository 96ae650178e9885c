#include "checker/cycles/recorded.h"

#include <algorithm>
#include <map>
#include <set>

#include "checker/cycles/builder.h"

namespace ordeal::cycles {
namespace {

using history::Function;
using history::Record;
using history::Type;

struct Deed {
  bool send = false;
  std::uint32_t key = 0;
  std::int64_t offset = -1;
  std::int64_t value = 0;
};
struct RecordedRow {
  std::int64_t process = 0;
  std::uint64_t from = 0, to = 0;
  Outcome outcome = Outcome::info;  // until its end says otherwise: without one, a crash may have hidden it
  std::vector<Deed> deeds;
  bool consumes = false;  // it committed offsets
};

class Reader {
 public:
  explicit Reader(const history::History& history) : history_(history) {}

  Result<Transactions> run() {
    for (const history::FileView& file : history_.files) read(file);
    if (rows_.empty()) return fail(Errc::not_found, "this history contains no sends or polls");
    for (const RecordedRow& row : rows_) {
      builder_.begin(row.process, row.from, row.to, row.outcome);
      if (!row.consumes) builder_.observes();
      for (const Deed& deed : row.deeds) {
        if (!deed.send)
          builder_.saw(deed.key, deed.offset, deed.value);
        else if (!refused_.contains(deed.value))
          builder_.send(deed.key, offsets_.contains(deed.value) ? offsets_.at(deed.value) : -1, deed.value);
      }
    }
    return std::move(builder_).finish();
  }

 private:
  void read(const history::FileView& file) {
    keys_.clear();
    for (const TopicPartition& where : file.header.objects) keys_.push_back(builder_.key(where.to_string()));
    const auto isolation = file.header.config.find("isolation.level");
    proves_ = isolation == file.header.config.end() || isolation->second != "read_uncommitted";
    open_.clear();
    polls_.clear();
    for (const auto& block : file.blocks)
      for (const Record& record : block) take(record);
  }

  std::size_t row(const Record& record, Outcome outcome = Outcome::info) {
    rows_.push_back({record.process, record.time_ns, record.time_ns, outcome, {}});
    return rows_.size() - 1;
  }
  // The row of what belongs to a transaction; a new one for what stands alone.
  std::size_t row_of(const Record& record) {
    const auto found = open_.find({record.process, record.txn()});
    return record.txn() == history::kNoTxn || found == open_.end() ? row(record) : found->second;
  }
  void end(std::size_t at, const Record& record, Outcome outcome) {
    rows_[at].to = std::max(rows_[at].to, record.time_ns);
    rows_[at].outcome = outcome;
  }

  void take(const Record& record) {
    const auto value = static_cast<std::int64_t>(record.value());
    switch (record.function) {
      case Function::txn_begin:
        open_[{record.process, record.txn()}] = row(record);
        break;
      case Function::txn_commit:
      case Function::txn_abort: {
        const auto found = open_.find({record.process, record.txn()});
        if (found == open_.end()) break;
        const bool aborted = record.function == Function::txn_abort || record.type == Type::fail;
        if (aborted || record.type == Type::ok) end(found->second, record, aborted ? Outcome::fail : Outcome::ok);
        break;
      }
      case Function::offset_commit:
        if (const auto found = open_.find({record.process, record.txn()}); found != open_.end())
          rows_[found->second].consumes = true;
        break;
      case Function::send:
        if (record.type == Type::invoke) {
          const std::size_t at = row_of(record);
          rows_[at].deeds.push_back({true, keys_[record.object], -1, value});
          if (record.txn() == history::kNoTxn) alone_[value] = at;
        } else {
          if (record.type == Type::ok && record.offset >= 0) offsets_[value] = record.offset;
          if (record.type == Type::fail) refused_.insert(value);
          if (const auto at = alone_.find(value); at != alone_.end() && record.type != Type::info)
            end(at->second, record, record.type == Type::ok ? Outcome::ok : Outcome::fail);
        }
        break;
      case Function::poll:
        if (record.type == Type::invoke)
          polls_[record.process] = {row_of(record), record.txn() == history::kNoTxn};
        else if (const auto found = polls_.find(record.process); found != polls_.end() && found->second.second)
          end(found->second.first, record, record.type == Type::ok ? Outcome::ok : Outcome::fail);
        break;
      case Function::read:
        if (const auto found = polls_.find(record.process);
            proves_ && found != polls_.end() && record.offset >= 0 && record.value() < history::kForeignValue)
          rows_[found->second.first].deeds.push_back({false, keys_[record.object], record.offset, value});
        break;
      default:
        break;
    }
  }

  const history::History& history_;
  Builder builder_{Model::log};
  std::vector<RecordedRow> rows_;
  std::vector<std::uint32_t> keys_;                                     // by object of the file
  std::map<std::pair<std::uint16_t, std::int64_t>, std::size_t> open_;  // process and number: its row
  std::map<std::uint16_t, std::pair<std::size_t, bool>> polls_;         // by process: the last one's row; alone
  std::unordered_map<std::int64_t, std::size_t> alone_;                 // sends outside of transactions, by value
  std::unordered_map<std::int64_t, std::int64_t> offsets_;              // by value
  std::set<std::int64_t> refused_;                                      // provably not there
  bool proves_ = true;
};

}  // namespace

Result<Transactions> recorded(const history::History& history) { return Reader(history).run(); }

}  // namespace ordeal::cycles
