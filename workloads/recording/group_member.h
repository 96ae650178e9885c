// One logical process that is a member of a group, and whose every step is recorded: polls, what it gains and loses,
// commits with the generation they were made in.
//
// `who()` is the membership as it was right after the last poll: a transaction commits positions in the name under
// which their records were read, so that a member which was thrown out since is refused and not quietly renamed.
//
// A position that the log does not have is never left to the client's reset policy. A group that has committed nothing
// has none yet; and a deposed leader may say so of one that it has not seen (KIP-320, which older clients lack): who
// then began anew from the start would do everything twice. It goes on from what is committed.
#pragma once

#include <map>
#include <memory>
#include <set>
#include <string>
#include <vector>

#include "workloads/client/client.h"
#include "workloads/history/payload.h"
#include "workloads/history/writer.h"
#include "workloads/recording/progress.h"

namespace ordeal::workload {

// A record as it was read: `value` is kForeignValue if nobody of this run sent it.
struct Taken {
  std::uint16_t object = 0;
  Offset offset = 0;
  std::uint64_t value = 0;
};

Taken record_read(history::Recorder& recorder, std::uint64_t run_hash, Instant now, std::uint16_t process, const client::Received& received);

class GroupMember {
 public:
  GroupMember(history::Recorder& recorder, Progress& progress, std::uint16_t process,
              std::vector<TopicPartition> table);
  ~GroupMember();  // without leave(): a crash

  Status open(client::ClientFamily& family, const client::GroupSettings& settings);
  Status subscribe(const std::vector<std::string>& topics);
  Status assign(const std::vector<client::Position>& positions);

  std::vector<Taken> poll(int timeout_ms, std::size_t max, std::int64_t txn = history::kNoTxn);
  const client::Membership& who() const { return who_; }
  // A member of a generation, as far as the client tells: what it commits may be accepted.
  bool joined() const { return !who_.known || (who_.generation >= 0 && !who_.member.empty()); }
  const std::set<std::size_t>& owned() const { return owned_; }
  std::uint64_t rebalances() const {
    return rebalances_;
  }  // so far: what was read before one is of an older generation

  bool commit(const std::vector<client::Position>& next);
  // Records a commit in that name, which `send` makes.
  bool commit_as(const client::Membership& who, const std::vector<client::Position>& next,
                 const std::function<client::CallResult()>& send);
  // The committed offsets as the coordinator tells them; false: it did not.
  bool fetch_committed(const std::vector<std::size_t>& objects, int timeout_ms);
  bool rewind(const std::vector<client::Position>& to);  // false: this process has to be replaced
  void regain();  // its client begins each partition at the committed offset again, as one that was just given
  void leave();
  client::GroupClient& client() { return *consumer_; }

  bool finished() const { return gave_up_ || consumer_->fatal_error().has_value(); }
  std::optional<Error> broken() const { return consumer_ ? consumer_->broken() : std::nullopt; }
  const client::GroupSettings& settings() const { return settings_; }

 private:
  void on_rebalance(const client::Rebalance& rebalance);
  void find_positions();
  history::Membership recorded(const client::Membership& who) const;

  history::Recorder& recorder_;
  Progress& progress_;
  std::uint16_t process_;
  std::vector<TopicPartition> table_;
  std::uint64_t run_hash_;
  client::GroupSettings settings_;
  client::Membership who_;
  std::set<std::size_t> owned_;
  std::set<std::size_t> lost_;  // of these, the ones without a position
  std::map<std::size_t, Offset> tried_;   // where each was sent, and nothing was read since
  std::map<std::size_t, Offset> beyond_;  // what turned out to be outside of the log: retention may pass a slow group by
  std::uint64_t rebalances_ = 0;
  Instant lost_at_{};           // since when there are such
  bool gave_up_ = false;
  bool subscribed_ = false;
  bool joining_ = false;
  bool seen_record_ = false;
  client::Time* time_ = &client::kernel_time();  // the family's, once open
  std::unique_ptr<client::GroupClient> consumer_;
};

// The next positions after these records: one for each object, the last offset plus one.
std::vector<client::Position> positions_after(const std::vector<Taken>& records);
// Where these records begin.
std::vector<client::Position> positions_of(const std::vector<Taken>& records);

}  // namespace ordeal::workload
