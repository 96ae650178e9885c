// Transactions as the search for cycles wants them: columns, one row a transaction, and every read told by its place in
// the order of versions.
//
// A key is a list or a partition of a log. Its versions are known in order: for a list from the longest read, for a log
// from the offsets. Version `at` is the at-th element or record, counted from 1; 0 is the state before any. So a read
// of a thousand elements costs 8 bytes, and whoever needs the elements gets them back with `list_of`.
#pragma once

#include <cstdint>
#include <string>
#include <unordered_map>
#include <vector>

#include "checker/formats/history.h"

namespace ordeal::cycles {

inline constexpr std::uint32_t kNone = 0xFFFFFFFF;
using formats::kNever;  // the return of what never returned

enum class Model : std::uint8_t { list_append, log };
// info: nobody knows. It counts as committed, all of it, once a valid reader saw any of it.
using formats::Outcome;

enum class Did : std::uint8_t {
  append,   // installed version `at`; kUnplaced: nobody read it, so it came after all that were read, or it is lost
  read,     // a list: the versions up to `at`, and none after
  saw,      // a log: the record `at`, perhaps not the last. A list: a read that fits no order, by its last element.
            // 0: nobody else saw that
  reached,  // a log: up to `at` everything committed was delivered, and that was the end (a fetch up to the LSO)
};
inline constexpr std::uint32_t kUnplaced = (1U << 30) - 1;

struct Mop {  // a micro-operation
  std::uint32_t key = 0;
  std::uint32_t packed = 0;  // high 2 bits what, low 30 bits which version

  Mop() = default;
  Mop(std::uint32_t of, Did did, std::uint32_t at) : key(of), packed(static_cast<std::uint32_t>(did) << 30 | at) {}
  Did did() const { return static_cast<Did>(packed >> 30); }
  std::uint32_t at() const { return packed & kUnplaced; }
};

// What a history shows before anybody looks for cycles: values that contradict each other.
struct Flaw {
  std::string name;  // "incompatible-order"
  std::string text;  // one sentence
  std::vector<std::uint32_t> txns;
  bool undecided = false;   // it may be nobody's fault
  bool excused = false;     // by the settings of a trial, whatever the profile says
  std::uint64_t count = 1;  // occurrences, of which this tells the first
};

struct Transactions {
  Model model = Model::list_append;
  std::vector<std::uint64_t> invoked, returned;  // nanoseconds, or positions in a file; equal ones are concurrent
  std::vector<std::uint32_t> process;            // dense from 0
  std::vector<Outcome> outcome;
  std::vector<bool> observes;  // it polls and commits no offsets, so it consumes nothing; empty: nobody said so
  std::vector<std::uint32_t> first{0};  // micro-operations of t: [first[t], first[t + 1])
  std::vector<Mop> mops;
  std::vector<std::uint32_t> key_first{0};  // versions of k: slots [key_first[k], key_first[k + 1])

  // For words and for the second opinion; a generated history goes without.
  std::vector<std::int64_t> elements;                        // by slot: what was appended
  std::vector<std::int64_t> offsets;                         // by slot, of logs
  std::vector<std::uint32_t> longest;                        // by key: who read the most of it, or kNone
  std::vector<std::pair<std::int64_t, std::int64_t>> times;  // nanoseconds, -1 unknown, where `invoked` are positions
  std::vector<std::string> key_names;                        // by key
  std::vector<std::int64_t> process_names;                   // by process
  std::unordered_map<std::int64_t, std::string> spelled;     // elements that are no whole numbers
  std::unordered_map<std::uint32_t, std::int64_t> unplaced;  // by micro-operation: an append that nobody read
  std::unordered_map<std::uint32_t, std::int64_t> polled_at;  // likewise of a record whose offset has another one for others
  std::unordered_map<std::uint32_t, std::vector<std::int64_t>> odd;  // reads that are no prefix of the longest
  std::vector<Flaw> flaws;

  std::uint32_t size() const { return static_cast<std::uint32_t>(outcome.size()); }
  std::uint32_t keys() const { return static_cast<std::uint32_t>(key_first.size() - 1); }
  std::uint32_t versions(std::uint32_t key) const { return key_first[key + 1] - key_first[key]; }
  std::uint32_t slot(std::uint32_t key, std::uint32_t at) const { return key_first[key] + at - 1; }

  std::vector<std::int64_t> list_of(std::uint32_t mop) const;    // what a read returned
  std::int64_t element_of(std::uint32_t mop) const;              // what an append or a record holds
  std::int64_t clock(std::uint32_t txn, bool invocation) const;  // nanoseconds, -1: nobody looked, or it never returned
  std::string key_name(std::uint32_t key) const;
  std::string spell(std::int64_t element) const;
  std::string spell(const std::vector<std::int64_t>& list) const;  // "[1 2 ... 41 42]"
};

}  // namespace ordeal::cycles
