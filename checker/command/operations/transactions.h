// What the judges of transactions have in common, whether they come from a file or from a trial.
#pragma once

#include "checker/command/operations/judges.h"
#include "checker/cycles/judge.h"

namespace ordeal::command {

// The one that was asked for, or the model's usual one. invalid_argument names those that there are.
Result<const cycles::Profile*> profile_of(const Asked& asked);
Result<Judged> judged(const Result<cycles::Transactions>& txns, const cycles::Profile& profile, const Asked& asked,
                      std::string doubt = {});

}  // namespace ordeal::command
