// Generates histories of a correct system for tests and benchmarks.
#pragma once

#include <string_view>

#include "broker/base/random.h"
#include "checker/formats/history.h"

namespace ordeal::models {

struct Workload {
  std::string_view model;  // set, counter, bank, unique-ids, rw-register, long-fork, kv or multi-register
  std::uint32_t operations = 1000, clients = 10;
  std::uint32_t keys = 10;                 // that are in use at a time; the accounts of a bank
  std::uint32_t unknown_per_thousand = 2;  // As many operations fail.
  std::uint32_t set_reads = 10;            // on average, besides the final one
};

// Each operation takes effect atomically at a random moment between its invocation and its completion.
formats::History generate(const Workload& workload, Random& random);

}  // namespace ordeal::models
