#include "checker/cycles/windows.h"

#include <algorithm>
#include <utility>

namespace ordeal::cycles {
namespace {

class Surveyor {
 public:
  Surveyor(const Order& order, Relations wanted)
      : order_(order), txns_(order.transactions()), wanted_(wanted), until_(order.size()) {}

  Survey run() {
    if ((wanted_ & kWw) != 0) versions();
    for (std::uint32_t place = 0; place < order_.size(); ++place)
      for (const Mop mop : order_.mops(place)) look(place, mop);
    merge();
    return std::move(found_);
  }

 private:
  void edge(std::uint32_t from, std::uint32_t to) {
    if (from == kNone || to == kNone || from == to) return;
    ++found_.edges;
    if (from < to) return;
    until_[to] = std::max(until_[to], from);
  }

  void versions() {
    const auto& writers = order_.writers();
    for (std::uint32_t k = 0; k < txns_.keys(); ++k) {
      std::uint32_t last = kNone;
      for (std::uint32_t s = txns_.key_first[k]; s < txns_.key_first[k + 1]; ++s) {
        if (writers[s] == kNone) continue;
        edge(last, writers[s]);
        last = writers[s];
      }
      for (const std::uint32_t place : order_.tail(k)) edge(last, place);
    }
  }

  void look(std::uint32_t place, Mop mop) {
    const Did did = mop.did();
    if (did == Did::append) return;
    if (did != Did::reached && (wanted_ & kWr) != 0) edge(order_.writer_seen(mop), place);
    if (did == Did::saw || (wanted_ & kRw) == 0) return;
    const std::uint32_t next = order_.writer_after(mop.key, mop.at());
    if (next != kNone) return edge(place, next);
    // The lowest of the tail spans the others.
    if (const auto tail = order_.tail(mop.key); !tail.empty()) edge(place, tail.front());
  }

  // Intervals that share a place belong together: the furthest end so far says whether the next place still does.
  void merge() {
    for (std::uint32_t place = 0; place < order_.size(); ++place) {
      if (until_[place] == 0) continue;
      if (!found_.windows.empty() && place <= found_.windows.back().high)
        found_.windows.back().high = std::max(found_.windows.back().high, until_[place]);
      else
        found_.windows.push_back({place, until_[place]});
    }
  }

  const Order& order_;
  const Transactions& txns_;
  Relations wanted_;
  std::vector<std::uint32_t> until_;  // by place: the furthest that a backward edge comes from; 0: none
  Survey found_;
};

}  // namespace

Survey survey(const Order& order, Relations wanted) { return Surveyor(order, wanted).run(); }

}  // namespace ordeal::cycles
