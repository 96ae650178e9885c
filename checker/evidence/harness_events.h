// Reads the harness events of a trial that rule out a pass although no history shows them.
#pragma once

#include <string>

#include "checker/verdict/check.h"

namespace ordeal::checker {

// Adds a gap for each broker or watcher that crashed, and the requirements of the plan as the fault injector stated
// them. `context.faults` has been read.
Status apply_harness_events(Context& context, const std::string& file);

// Adds a gap for each history file that ends early, unless a client was killed.
void apply_unfinished_files(const history::History& history, Context& context);

// The first alarm in the output of `ordeal-check --watch`, as a sentence; empty if there is none.
std::string first_alarm(const std::string& output);

}  // namespace ordeal::checker
