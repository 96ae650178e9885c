// A generator of IDs must never return one twice.
#include <fmt/format.h>

#include "checker/formats/numbering.h"
#include "checker/models/findings.h"

namespace ordeal::models {
namespace {

Status check_generator(std::span<const std::uint32_t> operations, Findings& findings) {
  formats::Numbering ids;
  std::vector<std::uint32_t> first;  // by ID: the operation that returned it first
  for (const std::uint32_t index : operations) {
    const Operation& operation = findings[index];
    if (operation.function != "generate") return findings.unsupported(operation, "unique-ids", "generate");
    if (operation.outcome != Outcome::ok) continue;
    ORDEAL_TRY(formats::require_result(findings.history(), operation));
    if (!first.empty()) findings.tested();
    const std::uint32_t id = ids.of(operation.result);
    if (id == first.size()) {
      first.push_back(index);
      continue;
    }
    findings.add("duplicate-id", [&] {
      return witness_of(fmt::format("the operations in lines {} and {} both returned {}", findings[first[id]].line,
                                    operation.line, formats::brief_edn(operation.result)),
                        {first[id], index});
    });
  }
  return {};
}

}  // namespace

Result<Checked> check_unique_ids(const formats::History& history, const Options& options) {
  static const std::vector<cycles::Profile> profiles{
      {.name = "unique", .title = "no ID is returned twice", .anomalies = {"duplicate-id"}}};
  const auto profile =
      cycles::choose_profile(profiles, options.profile.empty() ? "unique" : options.profile, "unique-ids");
  if (!profile) return fail(profile.error());
  Findings findings(history, **profile, options);
  for (const auto& operations : formats::operations_by_key(history)) ORDEAL_TRY(check_generator(operations, findings));
  return std::move(findings).finish("generator", "no generator returned two IDs", false);
}

}  // namespace ordeal::models
