// Any bytes must end in a view or an error, never in a crash; what reads well must export, and come back.
// Checksums would keep random bytes from ever reaching the records, so half of the inputs become the records and side
// entries of a file that is whole. A quarter are imported as JSON lines.
#include <cstring>
#include <memory>
#include <sstream>

#include "workloads/history/codec.h"
#include "workloads/history/export.h"
#include "workloads/history/reader.h"

namespace {

using namespace ordeal;

// A closed file of one block: as many records as half of the bytes hold, the rest as side entries.
Bytes whole_file(ByteView body) {
  history::Header header;
  header.run_id = "fuzz";
  header.writer = "fuzz";
  header.objects = {{"t", 0}, {"t", 1}};
  history::codec::BlockHeader head;
  head.record_count = static_cast<std::uint32_t>(body.size() / 2 / sizeof(history::Record));
  head.side_bytes = static_cast<std::uint32_t>(body.size() - head.record_count * sizeof(history::Record));
  head.flags = history::codec::kFlagLast;
  head.body_crc = crc32c(body);
  head.header_crc = head.compute_crc();
  Bytes file = history::codec::encode_file_header(header);
  const std::size_t at = file.size();
  file.resize(at + history::codec::padded(sizeof head + body.size()));
  std::memcpy(file.data() + at, &head, sizeof head);
  if (!body.empty()) std::memcpy(file.data() + at + sizeof head, body.data(), body.size());
  return file;
}

void read(ByteView bytes) {
  const auto copy = std::make_unique<std::uint64_t[]>(bytes.size() / 8 + 1);  // aligned, as the reader needs it
  if (!bytes.empty()) std::memcpy(copy.get(), bytes.data(), bytes.size());
  const auto file = history::read_bytes("fuzz", {reinterpret_cast<const std::uint8_t*>(copy.get()), bytes.size()});
  if (!file) return;
  const auto joined = history::join({*file});
  if (!joined) return;
  std::ostringstream out;
  static_cast<void>(history::export_jsonl(*joined, out));
  std::istringstream in(out.str());
  static_cast<void>(history::import_jsonl(in, "fuzz"));
}

}  // namespace

extern "C" int LLVMFuzzerTestOneInput(const std::uint8_t* data, std::size_t size) {
  if (size == 0) return 0;
  const ByteView rest{data + 1, size - 1};
  if ((data[0] & 1) != 0) {
    read(whole_file(rest));
  } else if ((data[0] & 2) != 0) {
    std::istringstream lines(std::string(rest.begin(), rest.end()));
    static_cast<void>(history::import_jsonl(lines, "fuzz"));
  } else {
    read(rest);
  }
  return 0;
}
