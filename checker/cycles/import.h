// Transactions that other tools recorded, from the lines of a history as it was read.
//
// list-append, as Jepsen and Elle write it: a value is a list of [:append k v] and [:r k [v ...]].
// kafka, as Jepsen's workload for it writes logs: [:send k v] that ends as [:send k [offset v]], and
// [:poll {k [[offset v] ...]}]. Ours alone: [:end k offset], which says that the polls before it came to the end of k, where
// nothing followed yet, and [:start k offset], that what stood before it has been removed on purpose.
#pragma once

#include "broker/base/result.h"
#include "checker/cycles/transactions.h"
#include "checker/formats/history.h"

namespace ordeal::cycles {

// "list-append", "kafka"; invalid_argument for anything else.
Result<Model> parse_model(std::string_view name);

// Whether the model kafka checks operations of this function. It skips the others, such as crash.
bool is_log_function(std::string_view f);

// Errors are `corrupt` and name the file and the line of the invocation.
Result<Transactions> transactions_of(const formats::History& history, Model model);

}  // namespace ordeal::cycles
