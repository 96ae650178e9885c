// The checks of a log that can be sure at once, made while the trial is still going on.
//
// Every writer's records come in the order of their times; they are judged once all writers have passed that time (the
// watermark), so that "acknowledged before the other was asked for" means what it says. A writer that stays behind
// holds the others up only until `pending` records wait: then they are judged without it. That costs sight, never
// truth: each alarm compares the times of the two operations themselves.
//
// Memory is bounded (bound()): of each partition the latest offsets are remembered, of all sends the latest values. What happens
// further apart is left to the check after the trial, which also has the last word: an alarm ends a trial, it is no
// verdict.
//
//   aborted-read           a value was served whose send provably failed
//   inconsistent-offsets   one offset held two values
//   real-time-order        a write acknowledged before another was asked for stands behind it
//   duplicate              one value at two offsets
// Which of them are promised whatever faults come is the caller's to say.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <optional>
#include <set>
#include <span>

#include "workloads/history/history.h"

namespace ordeal::checker {

struct Alarm {
  std::string property;
  TopicPartition where;
  std::int64_t offset = -1;
  std::uint64_t time_ns = 0;  // when it was certain
  std::string text;           // one sentence
};

struct LiveOptions {
  std::set<std::string> promised{"aborted-read", "inconsistent-offsets", "real-time-order"};
  std::size_t values = 1 << 19;   // sends remembered; rounded up to a power of two, as the next
  std::size_t offsets = 1 << 14;  // records remembered of each partition
  std::size_t pending = 1 << 20;  // records waiting for a slow writer
};

class LiveCheck {
 public:
  explicit LiveCheck(LiveOptions options = {});

  std::size_t open(const history::Header& header);  // a writer; before its first records
  void feed(std::size_t writer, std::span<const history::Record> records);
  void close(std::size_t writer);  // it holds nobody up any more, unless it says something again

  // Judges what it can. True: something certain was found, and nothing is judged any more.
  bool advance();
  const std::optional<Alarm>& alarm() const { return alarm_; }
  std::uint64_t judged() const { return judged_; }  // records
  std::uint64_t bytes() const;                      // what it holds on to
  std::uint64_t bound() const;                      // after advance() it is never more, however much came

 private:
  static constexpr std::size_t kKeep = 1 << 14;  // records that each writer has room for, whether they come or not
  enum class State : std::uint8_t { none, open, ok, failed };
  struct Sent {
    std::uint64_t value = history::kNoValue;
    std::uint64_t invoke_ns = 0;
    std::int64_t floor = -1;  // the highest offset of its partition that had been acknowledged before
    std::uint64_t floor_value = 0;
    std::int64_t offset = -1;
    std::uint16_t object = 0;
    State state = State::none;
  };
  struct Slot {
    std::int64_t offset = -1;
    std::uint64_t value = 0;
  };
  struct Partition {
    TopicPartition where;
    std::vector<Slot> slots;
    std::int64_t highest = -1;  // acknowledged
    std::uint64_t highest_value = 0, highest_ns = 0;
  };
  struct Writer {
    std::vector<std::uint16_t> objects;  // of its header, as ours
    std::vector<history::Record> waiting;
    std::size_t next = 0;  // of these
    std::uint64_t passed_ns = 0;
    bool closed = false;
    bool is_transactional = false;
    bool may_reuse_sequences = false;
  };

  void judge_waiting();
  void tidy();
  void run(Writer& writer, std::uint64_t until_ns, bool included);
  void judge(const history::Record& record, std::uint16_t object);
  void sent(const history::Record& record, std::uint16_t object);
  void stands(std::uint64_t value, std::int64_t offset, std::uint16_t object, std::uint64_t time_ns);
  void raise(const char* property, std::uint16_t object, std::int64_t offset, std::uint64_t time_ns, std::string text);

  LiveOptions options_;
  std::vector<Writer> writers_;
  std::vector<Partition> partitions_;
  std::vector<Sent> sends_;
  std::optional<Alarm> alarm_;
  std::uint64_t judged_ = 0;
};

// Figures as linear::figures() has them: healthy logs of eight writers, fed in small pieces. Sends and reads count.
nlohmann::json live_figures(std::uint64_t operations, int repeats);

}  // namespace ordeal::checker
