// The recorder: one a writer (one client thread, or one simulated client). Thread-compatible: callers that share one
// must serialise. Records are buffered and leave as checksummed blocks when the buffer is full or `flush_interval`
// has passed since the last block, judged by the records' own times, so the simulated world stays deterministic.
//
// A recorder never fails an append: the first error of its sink sticks, and status(), flush() and close() return it.
// A workload must look at status() now and then and end the trial when it is bad: a history with holes judges nothing.
//
// If the process dies, up to one interval of records is lost. That is safe for every verdict: sends without an
// invoke in a file that was not closed are treated as unknown, not as values nobody sent (see value_first/stride).
#pragma once

#include <chrono>
#include <map>
#include <memory>
#include <string>
#include <vector>

#include "broker/base/result.h"
#include "workloads/history/history.h"

namespace ordeal::history {

class FileSink;  // where finished blocks go

struct RecorderOptions {
  std::size_t block_records = 4096;  // at most 1 << 20
  Duration flush_interval = std::chrono::milliseconds(200);
};

class Recorder {
 public:
  // Creates `path` (must not exist: histories are never overwritten) and writes the header at once.
  static Result<std::unique_ptr<Recorder>> create(const std::string& path, Header header, RecorderOptions options = {});
  // Keeps everything in memory; take it out with to_memory().
  static std::unique_ptr<Recorder> in_memory(Header header);

  ~Recorder();  // flushes, but does not mark the file closed: only close() does
  Recorder(const Recorder&) = delete;
  Recorder& operator=(const Recorder&) = delete;

  const Header& header() const { return header_; }
  // The n-th value id of this writer: value_first + n * value_stride. Ids must be sent in this order.
  std::uint64_t value_id(std::uint64_t n) const { return header_.value_first + n * header_.value_stride; }

  void append(const Record& record);

  // Shorthands; `now` is the Env's monotonic clock, taken just before the call or just after its return.
  // `txn`: the process' transaction that it belongs to.
  void send_invoke(Instant now, std::uint16_t process, std::uint16_t object, std::uint64_t value,
                   std::int64_t txn = kNoTxn);
  // `epoch`: leader epoch the append was acknowledged under, if the client knows it. offset -1: acknowledged without
  // one.
  void send_ok(Instant now, std::uint16_t process, std::uint16_t object, std::uint64_t value, Offset offset,
               LeaderEpoch epoch = kNoEpoch);
  // Only for errors that prove that nothing was and will be appended; everything else is send_info.
  void send_fail(Instant now, std::uint16_t process, std::uint16_t object, std::uint64_t value, const ErrorDetail& why);
  void send_info(Instant now, std::uint16_t process, std::uint16_t object, std::uint64_t value, const ErrorDetail& why);
  void poll_invoke(Instant now, std::uint16_t process, std::int64_t txn = kNoTxn);
  void read(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::uint64_t value,
            LeaderEpoch epoch = kNoEpoch);
  void read_foreign(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, const ForeignPayload& what,
                    LeaderEpoch epoch = kNoEpoch);
  void poll_done(Instant now, std::uint16_t process, Type type, std::int64_t records, const ErrorDetail* why = nullptr);
  void list_end_invoke(Instant now, std::uint16_t process, std::uint16_t object);
  void list_end_ok(Instant now, std::uint16_t process, std::uint16_t object, Offset end, LeaderEpoch epoch = kNoEpoch);
  void list_end_failed(Instant now, std::uint16_t process, std::uint16_t object, const ErrorDetail& why);
  void assign(Instant now, std::uint16_t process, std::uint16_t object, Offset position);
  void audit(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::uint64_t value,
             LeaderEpoch epoch);
  void audit_foreign(Instant now, std::uint16_t process, std::uint16_t object, Offset offset,
                     const ForeignPayload& what, LeaderEpoch epoch);
  void audit_start(Instant now, std::uint16_t process, std::uint16_t object, Offset log_start);
  // proven: everything in [log start, position) was read and position is the proven end. Otherwise position is how far
  // the auditor came (it read everything below it) and `why` says what stopped it.
  void audit_end(Instant now, std::uint16_t process, std::uint16_t object, Offset position, bool proven,
                 const ErrorDetail* why = nullptr);

  // Transactions (writer_groups.cpp). A process numbers its transactions, each number once; one is open at a time.
  // fail: the answer proves that nothing came of the request; info: anything may have. A process whose commit or abort
  // ended with info begins no further transaction; whoever takes over its transactional id is a new process.
  void txn_init_invoke(Instant now, std::uint16_t process, const std::string& transactional_id);
  void txn_init_ok(Instant now, std::uint16_t process, ProducerId producer_id = kNoProducerId,
                   ProducerEpoch producer_epoch = -1);
  void txn_init_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why);
  void txn_begin(Instant now, std::uint16_t process, std::int64_t txn);
  void txn_end_invoke(Instant now, std::uint16_t process, std::int64_t txn, bool commit);
  void txn_end_done(Instant now, std::uint16_t process, std::int64_t txn, bool commit, Type type,
                    const ErrorDetail* why = nullptr);

  // Groups. One record an object; a request for several is several records with the same time. `offset` is the next to
  // be read, as Kafka commits it. Commits inside a transaction carry its number.
  void offset_commit_invoke(Instant now, std::uint16_t process, std::uint16_t object, Offset offset,
                            const Membership& who, std::int64_t txn = kNoTxn);
  void offset_commit_done(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, Type type,
                          const ErrorDetail* why = nullptr);
  // `stable`: the answer waits for open transactions (require stable).
  void offset_fetch_invoke(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who,
                           bool stable);
  // `committed` -1: none. `coordinator` and its epoch if the client knows who answered.
  void offset_fetch_ok(Instant now, std::uint16_t process, std::uint16_t object, Offset committed,
                       LeaderEpoch coordinator_epoch = kNoEpoch, NodeId coordinator = kNoNode);
  void offset_fetch_failed(Instant now, std::uint16_t process, std::uint16_t object, Type type, const ErrorDetail& why);
  void join_invoke(Instant now, std::uint16_t process, const Membership& who);
  void join_ok(Instant now, std::uint16_t process, const Membership& who);
  void join_failed(Instant now, std::uint16_t process, Type type, const ErrorDetail& why);
  // `position`: where reading goes on if that is known already; -1: at the committed offset.
  void gain(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who,
            Offset position = kNoOffset);
  void lose(Instant now, std::uint16_t process, std::uint16_t object, const Membership& who, bool in_time);

  // Pipelines. made_of before the output's send_invoke, one for each input; accept after a sink kept the record.
  void made_of(Instant now, std::uint16_t process, std::uint64_t output, std::uint16_t input_object,
               Offset input_offset);
  void accept(Instant now, std::uint16_t process, std::uint16_t object, Offset offset, std::uint64_t value);

  // Of the auditor, once everything has healed and settled.
  void audit_offset(Instant now, std::uint16_t process, std::uint16_t object, const std::string& group,
                    Offset committed);
  void audit_stable(Instant now, std::uint16_t process, std::uint16_t object, Offset last_stable);

  std::uint16_t membership_id(const Membership& who);            // interned
  std::uint16_t txn_id_id(const std::string& transactional_id);  // interned
  std::uint16_t error_id(const ErrorDetail& error);              // interned: equal details share an id
  std::uint16_t foreign_id(const ForeignPayload& payload);       // not interned
  void audit_batch(const AuditBatch& batch);
  void producer_reset(const ProducerReset& reset);
  void note(std::string text);
  // Everything of another writer's part; details get ids of their own.
  void append_all(const FileView& view);

  Status flush();  // writes what is buffered; to the kernel, no fsync
  Status close();  // flushes and marks the end; idempotent, nothing may be appended after it
  const Status& status() const { return status_; }
  std::uint64_t records() const { return records_; }

  // For in_memory() only; ORDEAL_CHECKs otherwise. Counts as closed. Leaves the recorder empty.
  FileView to_memory();

 private:
  Recorder(Header header, std::unique_ptr<FileSink> sink, RecorderOptions options);
  std::uint16_t next_detail();
  std::uint16_t error_id_if_any(const ErrorDetail* error) { return error != nullptr ? error_id(*error) : 0; }
  Status write_out(bool last);

  Header header_;
  std::unique_ptr<FileSink> sink_;  // null for in_memory()
  RecorderOptions options_;
  std::vector<Record> buffer_;
  Side pending_;  // collected beside the records since the last block
  std::map<ErrorDetail, std::uint16_t> error_ids_;
  std::map<Membership, std::uint16_t> membership_ids_;
  std::map<std::string, std::uint16_t> txn_id_ids_;
  std::uint32_t last_detail_ = 0;
  std::uint64_t last_flush_ns_ = 0;
  std::uint64_t records_ = 0;
  bool closed_ = false;
  Status status_;
};

}  // namespace ordeal::history
