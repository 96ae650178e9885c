// Code shared by the importers of lists and logs: the names of keys and elements, and error messages.
#pragma once

#include "checker/cycles/builder.h"
#include "checker/formats/history.h"

namespace ordeal::cycles {

std::int64_t element_of(Builder& builder, const formats::Value& value);
std::uint32_t key_of(Builder& builder, const formats::Value& value);

// Returns a `corrupt` error with the message "<rule>, not <value>".
std::unexpected<Error> unreadable(const char* rule, const formats::Value& value);
// A list of lists, each of which begins with a name.
Status must_be_transaction(const formats::Value& value);

Result<Transactions> transactions_of_log(const formats::History& history);

}  // namespace ordeal::cycles
