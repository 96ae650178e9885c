// From findings to the verdict: what each property comes to, what was missing, and the sentence.
#pragma once

#include "checker/allowances/explainer.h"
#include "checker/properties/story.h"

namespace ordeal::checker {

struct Judged {
  Index& index;
  const Journal& journal;
  const Context& context;
  const Evidence& evidence;
  const Guarantees& guarantees;
  Findings& findings;
  std::span<const Prop> properties;
};

// What a workload does not have is not in its table.
inline bool applies(Prop prop, const Journal& journal) { return prop->needs == nullptr || journal.*prop->needs; }

// `begun` holds the shares of a pipeline's workers; `notes` end up behind the reasons.
Verdict judge(const Judged& of, Verdict begun, std::vector<std::string> notes);

}  // namespace ordeal::checker
