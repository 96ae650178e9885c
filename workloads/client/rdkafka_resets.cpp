#include "workloads/client/rdkafka_resets.h"

#include <charconv>
#include <utility>

#include "broker/wire/error_codes.h"

namespace ordeal::client {
namespace {

// Removes everything up to the end of `label` from the text.
bool skip_label(std::string_view& text, std::string_view label) {
  const std::size_t at = text.find(label);
  if (at != std::string_view::npos) text.remove_prefix(at + label.size());
  return at != std::string_view::npos;
}

bool labelled_number(std::string_view& text, std::string_view label, auto& number) {
  return skip_label(text, label) && std::from_chars(text.data(), text.data() + text.size(), number).ec == std::errc();
}

}  // namespace

std::optional<Reset> reset_in_log(std::string_view line) {
  const bool unknown = line.contains("failed due to unknown producer id (PID");
  if ((!unknown && !line.contains("failed due to skipped sequence numbers")) ||
      !skip_label(line, "ProduceRequest for "))
    return std::nullopt;
  Reset reset{.code = std::to_underlying(unknown ? wire::ErrorCode::unknown_producer_id
                                                 : wire::ErrorCode::out_of_order_sequence_number)};
  TopicPartition at{std::string(line.substr(0, line.find(' '))), 0};
  if (!labelled_number(line, " [", at.partition) || !labelled_number(line, "Id:", reset.old_id) ||
      !labelled_number(line, "Epoch:", reset.old_epoch))
    return std::nullopt;
  // A batch that follows a failed one is out of order for every broker, so its rejection is no evidence against this
  // one.
  if (unknown && labelled_number(line, "base seq ", reset.sequence)) reset.refused = std::move(at);
  return reset;
}

}  // namespace ordeal::client
