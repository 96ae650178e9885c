#include "workloads/recording/record_fetched.h"

#include <fmt/format.h>

#include "workloads/history/payload.h"

namespace ordeal::workload {
namespace {

void record_batch(history::Recorder& recorder, Instant now, const ReadBy& by, const client::Fetched& chunk,
                  const wire::BatchView& batch, std::vector<Taken>& into) {
  const auto complain = [&](const Error& error) {
    recorder.note(fmt::format("process {}: {}", by.process, error.text));
  };
  auto reader = wire::RecordReader::open(batch);
  if (!reader) return complain(reader.error());
  const LeaderEpoch epoch = batch.partition_leader_epoch();
  wire::Record record;
  while (true) {
    const auto more = reader->next(record);
    if (!more) return complain(more.error());
    if (!*more) return;
    if (record.offset < chunk.from) continue;
    const ByteView bytes = record.value.value_or(ByteView{});
    const history::Decoded decoded = history::decode_payload(by.run_hash, bytes);
    std::uint64_t value = history::kForeignValue;
    if (const auto* ours = std::get_if<history::PayloadValue>(&decoded)) {
      value = ours->id;
      recorder.read(now, by.process, by.object, record.offset, value, epoch);
    } else {
      const auto& foreign = std::get<history::PayloadForeign>(decoded);
      recorder.read_foreign(now, by.process, by.object, record.offset, foreign.describe(bytes), epoch);
    }
    into.push_back({by.object, record.offset, value});
  }
}

}  // namespace

std::vector<Taken> record_fetched(history::Recorder& recorder, Instant now, const ReadBy& by,
                                  const client::Fetched& chunk, const mutation::Switches& switches) {
  std::vector<Taken> taken;
  const auto batches = client::unpack(chunk, switches);
  if (!batches) {
    recorder.note(fmt::format("process {}: {}", by.process, batches.error().text));
    return taken;
  }
  for (const client::UnpackedBatch& batch : *batches) {
    const bool stepped_over = !batch.crc_ok && switches.is_on(mutation::Bug::cli_skip_corrupt);
    const bool shown = !stepped_over && !batch.view.is_control() && !batch.aborted;
    if (shown) record_batch(recorder, now, by, chunk, batch.view, taken);
  }
  return taken;
}

}  // namespace ordeal::workload
