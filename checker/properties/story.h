// Findings in words: who did what when, what stands there now, and which faults were active. The reader has two
// minutes and did not write the trial.
#pragma once

#include "checker/evidence/evidence.h"
#include "checker/properties/witness.h"
#include "checker/properties/words.h"

namespace ordeal::checker {

struct StoryTeller {
  const Index& index;
  const Journal& journal;
  const Locator& locator;
  const Evidence& evidence;
  const Context& context;

  // False if the second opinion disagrees: then nothing may be said.
  bool tell(const Finding& finding, Standing status, const std::string& promise, Violation& out) const;
};

// Title and lines of what is about transactions, groups and pipelines (story_groups.cpp).
void tell_more(const StoryTeller& with, const Finding& finding, const std::vector<Operation>& everything,
               Violation& out);

// When it happened, and what was going on then: late messages, faults, the cluster's own trace (story_surroundings.cpp).
void tell_surroundings(const StoryTeller& with, const Finding& finding, const std::vector<Operation>& everything,
                       Violation& out);

}  // namespace ordeal::checker
