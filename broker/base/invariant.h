// Assertions that are evaluated only while a simulation observes them.
//
//   ORDEAL_INVARIANT("GenerationRises", next > generation, "{} went back to generation {}", id, next);
//
// Unlike ORDEAL_CHECK they never stop a broker, so they may concern state that was loaded from a log, and they may be
// expensive. A simulation reports each as a violation at the moment when the state goes wrong.
#pragma once

#include <fmt/format.h>

#include <cstdint>
#include <string>
#include <string_view>
#include <utility>

namespace ordeal {

// Observes the current thread for as long as it exists. Observers must be destroyed in reverse order of creation.
class InvariantObserver {
 public:
  InvariantObserver() : outer_(std::exchange(slot(), this)) {}
  virtual ~InvariantObserver() { slot() = outer_; }
  InvariantObserver(const InvariantObserver&) = delete;
  InvariantObserver& operator=(const InvariantObserver&) = delete;

  static InvariantObserver* current() { return slot(); }

  virtual void violated(std::string_view name, std::string_view file, int line, std::string text) = 0;
  // No broker of the cluster may issue this value of this kind again.
  virtual void issued(std::string_view kind, std::int64_t value) = 0;

 private:
  static InvariantObserver*& slot() {
    static thread_local InvariantObserver* observer = nullptr;
    return observer;
  }

  InvariantObserver* outer_;
};

inline bool invariants_observed() { return InvariantObserver::current() != nullptr; }

}  // namespace ordeal

#define ORDEAL_INVARIANT(name, condition, ...)                                                                   \
  do {                                                                                                           \
    if (::ordeal::invariants_observed() && !(condition)) [[unlikely]]                                            \
      ::ordeal::InvariantObserver::current()->violated(name, __FILE_NAME__, __LINE__, fmt::format(__VA_ARGS__)); \
  } while (false)
