// What lists and logs have in common when they are read from lines: names of keys and elements, and complaints.
#pragma once

#include "checker/cycles/builder.h"
#include "checker/formats/history.h"

namespace ordeal::cycles {

std::int64_t element_of(Builder& builder, const formats::Value& value);
std::uint32_t key_of(Builder& builder, const formats::Value& value);

// `corrupt`: "rule, not value".
std::unexpected<Error> unreadable(const char* rule, const formats::Value& value);
// A list of lists, each of which begins with a name.
Status must_be_transaction(const formats::Value& value);

Result<Transactions> transactions_of_log(const formats::History& history);

}  // namespace ordeal::cycles
