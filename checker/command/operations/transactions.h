// Code shared by the transaction checks of history files and of trials.
#pragma once

#include "checker/command/operations/judges.h"
#include "checker/cycles/judge.h"

namespace ordeal::command {

// Returns the requested profile, or the model's default. The invalid_argument error lists the valid profiles.
Result<const cycles::Profile*> profile_of(const Asked& options);
Result<Judged> check_transactions(const Result<cycles::Transactions>& txns, const cycles::Profile& profile,
                                  const Asked& options, std::string doubt = {});

}  // namespace ordeal::command
