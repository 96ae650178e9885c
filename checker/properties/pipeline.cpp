// The properties of a pipeline: their cross-checks, explanations and descriptions.
#include <fmt/format.h>

#include "checker/properties/checks/checks_groups.h"
#include "checker/properties/checks/coverage.h"
#include "checker/properties/pairs.h"
#include "checker/properties/story.h"

namespace ordeal::checker {
namespace {

constexpr Area kPipelineArea{"Pipeline", "each input is processed as often as the declared delivery semantics require"};

bool covered(const Operation& input, const Operation& end) {
  return end.function == Function::audit_offset && end.where == input.where && end.offset > input.offset;
}

bool committed_in_log(const Ops& ops, std::uint64_t value) {
  return any(ops, [&](const Operation& op) {
    return found(op) && op.value == value && (txn_outcome(ops, op) == "plain" || txn_outcome(ops, op) == "commit");
  });
}

bool input_skipped_once(const Ops& ops) {
  return any_pair(ops, [&](const Operation& input, const Operation& end) {
    return found(input) && covered(input, end) && !any(ops, [&](const Operation& made) {
             return made.function == Function::made_of && made.where == input.where && made.offset == input.offset &&
                    committed_in_log(ops, made.value);
           });
  });
}

void explain_input_skipped(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("the input at offset {} of {} has no output, but the group committed offset {}",
                  number_text(finding.offset), explanation.where(), number_text(finding.other_offset));
  explanation.course();
}

bool twice(const Ops& ops) {
  const auto persisted = [&](std::uint64_t value) {
    return any(ops, [&](const Operation& op) { return op.function == Function::accept && op.value == value; });
  };
  const bool other = any_pair(ops, [&](const Operation& a, const Operation& b) {
    return a.function == Function::made_of && b.function == Function::made_of && a.where == b.where &&
           a.offset == b.offset && a.value != b.value &&
           ((committed_in_log(ops, a.value) && committed_in_log(ops, b.value)) ||
            (persisted(a.value) && persisted(b.value)));
  });
  return other || any_pair(ops, [](const Operation& a, const Operation& b) {
           return a.function == Function::accept && b.function == Function::accept && a.value == b.value;
         });
}

void explain_input_processed_twice(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("the input at offset {} of {} was processed twice, producing values {} and {}",
                  number_text(finding.offset), explanation.where(), finding.other_value, finding.value);
  explanation.course();
}

bool uncommitted_output(const Ops& ops) {
  return any_pair(ops, [&](const Operation& made, const Operation& end) {
    return made.function == Function::made_of && end.function == Function::audit_offset && made.where == end.where &&
           end.offset <= made.offset && committed_in_log(ops, made.value);
  });
}

void explain_output_without_commit(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("the input at offset {} of {} has output {}, but the group's committed offset is only {}",
                  number_text(finding.offset), explanation.where(), finding.value, number_text(finding.other_offset));
  explanation.course();
}

bool commit_alone(const Ops& ops) {
  return input_skipped_once(ops) && any_pair(ops, [&](const Operation& made, const Operation& commit) {
           const Operation* send = made.function == Function::made_of ? send_of(ops, made.value) : nullptr;
           return send != nullptr && is(commit, Function::offset_commit, Type::invoke) && same_txn(commit, *send) &&
                  commit.where == made.where && commit.offset > made.offset;
         });
}

void explain_commit_without_output(Story& explanation, const Finding& finding) {
  explanation.title() =
      fmt::format("the input at offset {} of {} was committed in a transaction whose output is missing",
                  number_text(finding.offset), explanation.where());
  explanation.course();
}

}  // namespace

constexpr PropertyKind kInputSkipped{
    .name = "input-skipped",
    .title = "every committed input has an output",
    .says = "Every input record below the group's final committed offset has an output record.",
    .broken = "an input was skipped",
    .area = &kPipelineArea,
    .needs = &Journal::has_pipeline,
    .rules = "input-skipped",
    .check = check_pipeline,
    .breaks = input_skipped_once,
    .explain = explain_input_skipped,
    .unchecked = coverage::audited_inputs};

constexpr PropertyKind kInputProcessedTwice{.name = "input-processed-twice",
                                            .title = "no input is processed twice",
                                            .says = "The pipeline produces at most one output for each input record.",
                                            .broken = "an input was processed twice",
                                            .area = &kPipelineArea,
                                            .needs = &Journal::has_pipeline,
                                            .rules = "input-processed-twice",
                                            .check = check_pipeline,
                                            .breaks = twice,
                                            .explain = explain_input_processed_twice,
                                            .unchecked = coverage::audited_outputs};

constexpr PropertyKind kOutputWithoutCommit{
    .name = "output-without-commit",
    .title = "no output is committed without its input offset",
    .says = "If an output is committed, the group's committed offset is past the input that produced it.",
    .broken = "an output was committed without its input offset",
    .area = &kPipelineArea,
    .needs = &Journal::has_pipeline,
    .rules = "exactly-once",
    .check = check_pipeline,
    .breaks = uncommitted_output,
    .explain = explain_output_without_commit,
    .unchecked = coverage::audited_outputs};

constexpr PropertyKind kCommitWithoutOutput{.name = "commit-without-output",
                                            .title = "no input offset is committed without its output",
                                            .says =
                                                "If a transaction commits the offset of an input, the output that it "
                                                "produced from that input is committed too.",
                                            .broken = "an input offset was committed without its output",
                                            .area = &kPipelineArea,
                                            .needs = &Journal::has_pipeline,
                                            .rules = "exactly-once",
                                            .check = check_pipeline,
                                            .breaks = commit_alone,
                                            .explain = explain_commit_without_output,
                                            .unchecked = coverage::transactional_outputs,
                                            .secondary = true};

}  // namespace ordeal::checker
