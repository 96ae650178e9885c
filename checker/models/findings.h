// Collects the anomalies of one history, and turns them into a report.
#pragma once

#include <span>
#include <string>
#include <string_view>

#include "checker/models/models.h"

namespace ordeal::models {

using cycles::kNone;
using formats::kNever;
using formats::Operation;
using formats::Outcome;
using formats::Value;

using Wide = __int128_t;  // No sum of the 64-bit integers of a history overflows it.

// A sentence, and the indices of the operations that it cites.
cycles::Witness witness_of(std::string_view sentence, std::vector<std::uint32_t> operations);

class Findings {
 public:
  Findings(const formats::History& history, const cycles::Profile& profile, const Options& options)
      : history_(history), profile_(profile), witnesses_(options.witnesses) {}

  // Counts one occurrence. `witness` is called only for the first few.
  template <class MakeWitness>
  void add(const std::string& anomaly, const MakeWitness& witness) {
    cycles::Sighting& sighting = sightings_[anomaly];
    ++sighting.count;
    if (sighting.witnesses.size() < witnesses_) sighting.witnesses.push_back(witness());
  }
  // Adds an anomaly whose class, not its name, decides whether the profile allows it.
  void add_cycle(cycles::Anomaly cycle) { cycles_.push_back(std::move(cycle)); }
  // Records why the history cannot pass. The first reason is reported.
  void doubt(std::string reason);
  void skip(std::string_view what, const Operation& operation) { skipped_.add(what, operation.line); }
  // Records a doubt unless one of the operations is a successful read that is marked final.
  void require_final_read(std::span<const std::uint32_t> operations);
  // Records that some result could have been wrong.
  void tested() { tested_ = true; }

  [[nodiscard]] const formats::History& history() const { return history_; }
  [[nodiscard]] const Operation& operator[](std::uint32_t index) const { return history_.operations[index]; }
  [[nodiscard]] bool forbids(std::string_view anomaly) const { return profile_.forbids(anomaly); }
  [[nodiscard]] bool has_violation() const;
  // Returns the error for an operation whose function `model` does not have.
  [[nodiscard]] std::unexpected<Error> unsupported(const Operation& operation, std::string_view model,
                                                   std::string_view functions) const;
  // Returns when a read began. A final read without a recorded invocation follows all that completed before it.
  [[nodiscard]] std::uint64_t start_of(const Operation& read) const {
    return read.final && history_.completions_only ? read.ret : read.invoke;
  }

  // `object` is as for cycles::conclude(). `untested` is the reason for UNKNOWN if tested() was never called.
  // `real_time`: the profile depends on invocations.
  Checked finish(std::string_view object, std::string_view untested, bool real_time) &&;

 private:
  const formats::History& history_;
  const cycles::Profile& profile_;
  std::size_t witnesses_;
  cycles::Sightings sightings_;
  std::vector<cycles::Anomaly> cycles_;
  formats::Skipped skipped_;
  std::string doubt_;
  bool tested_ = false;
};

}  // namespace ordeal::models
