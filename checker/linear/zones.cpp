#include "checker/linear/zones.h"

#include <algorithm>
#include <functional>
#include <queue>
#include <utility>

namespace ordeal::linear {
namespace {

constexpr std::uint32_t kNoBlock = UINT32_MAX;

struct Block {  // all operations on one value
  std::uint64_t first_ret = kNever;
  std::uint64_t last_call = 0;
  std::uint32_t writer = kNoBlock;  // position in the ops
  std::uint32_t next = kNoBlock;    // the value that a compare-and-set put in its place
};

struct Zone {  // of a chain of blocks
  std::uint64_t first_ret = kNever;
  std::uint64_t last_call = 0;
  std::uint32_t head = kInitial;  // the chain's first value
  bool operator>(const Zone& other) const { return first_ret > other.first_ret; }
};

class Zones {
 public:
  Zones(std::span<const Op> ops, std::uint32_t values) : ops_(ops), blocks_(values) {}

  Finding run() {
    collect();
    if (Finding found = settle(); found.answer == Answer::violated) return found;
    return sweep();
  }

 private:
  void collect() {
    took_.assign(blocks_.size(), false);
    for (std::uint32_t i = 0; i < ops_.size(); ++i) {
      const Op& op = ops_[i];
      if (op.action == Action::read) {
        if (op.open()) continue;
        Block& block = blocks_[op.a];
        block.first_ret = std::min(block.first_ret, op.ret);
        block.last_call = std::max(block.last_call, op.call);
      } else {
        chained_ = chained_ || op.action == Action::cas;
        blocks_[written(op)].writer = i;
      }
    }
  }

  bool is_cas(std::uint32_t value) const {
    return blocks_[value].writer != kNoBlock && ops_[blocks_[value].writer].action == Action::cas;
  }

  // Which writes took effect: those that were answered, and those whose value somebody found. The others never did, which
  // is always possible. Their times join their blocks.
  Finding settle() {
    std::vector<std::uint32_t> found;  // values found by compare-and-sets, still to be looked at
    for (std::uint32_t value = 0; value < blocks_.size(); ++value) {
      Block& block = blocks_[value];
      const bool seen = block.first_ret != kNever;
      if (block.writer == kNoBlock) {
        if (seen && value != kInitial) return phantom(value, Action::read);
      } else if (ops_[block.writer].open() && !seen) {
        continue;
      } else if (Finding bad = take(value, found); bad.answer == Answer::violated) {
        return bad;
      }
    }
    while (!found.empty()) {
      const std::uint32_t value = found.back();
      found.pop_back();
      if (value == kInitial || took_[value]) continue;
      if (blocks_[value].writer == kNoBlock) return phantom(value, Action::cas);
      if (Finding bad = take(value, found); bad.answer == Answer::violated) return bad;
    }
    return {};
  }

  Finding take(std::uint32_t value, std::vector<std::uint32_t>& found) {
    Block& block = blocks_[value];
    const Op& writer = ops_[block.writer];
    took_[value] = true;
    if (block.first_ret < writer.call) return violated("a value was read before its write began", {writer, first_end(value)});
    block.first_ret = std::min(block.first_ret, writer.ret);
    block.last_call = std::max(block.last_call, writer.call);
    if (writer.action != Action::cas) return {};
    Block& before = blocks_[writer.a];
    if (before.next != kNoBlock) {
      const Op& other = ops_[blocks_[before.next].writer];
      return violated("two compare-and-sets found the same value, which was written once", {writer, other, writer_of(writer.a)});
    }
    before.next = value;
    found.push_back(writer.a);
    return {};
  }

  // Chains by the call of their first write, zones by their first end. None that begins later ends earlier, so few wait.
  Finding sweep() {
    std::priority_queue<Zone, std::vector<Zone>, std::greater<>> waiting;
    std::size_t blocks = 0;
    Zone last;
    if (Finding bad = chain(kInitial, last, blocks); bad.answer == Answer::violated) return bad;
    bool last_is_initial = true;
    const auto next = [&]() -> Finding {
      const Zone zone = waiting.top();
      waiting.pop();
      if (last.last_call > zone.first_ret && (last_is_initial || last.first_ret < zone.last_call)) return exclude(last, zone);
      if (zone.first_ret < zone.last_call) last = zone, last_is_initial = false;
      return {};
    };
    for (std::uint32_t i = 0; i < ops_.size(); ++i) {
      const Op& op = ops_[i];
      if (op.action != Action::write || !took_[op.a]) continue;
      while (!waiting.empty() && waiting.top().first_ret < op.call)
        if (Finding bad = next(); bad.answer == Answer::violated) return bad;
      Zone zone;
      if (Finding bad = chain(op.a, zone, blocks); bad.answer == Answer::violated) return bad;
      waiting.push(zone);
    }
    while (!waiting.empty())
      if (Finding bad = next(); bad.answer == Answer::violated) return bad;
    return chained_ ? circles(blocks) : Finding{};
  }

  // Walks a chain: everything on one value comes before everything on the next.
  Finding chain(std::uint32_t head, Zone& zone, std::size_t& blocks) {
    zone = {blocks_[head].first_ret, blocks_[head].last_call, head};
    ++blocks;
    for (std::uint32_t value = blocks_[head].next; value != kNoBlock; value = blocks_[value].next, ++blocks) {
      if (blocks_[value].first_ret < zone.last_call) return disorder(head, value);
      zone.first_ret = std::min(zone.first_ret, blocks_[value].first_ret);
      zone.last_call = std::max(zone.last_call, blocks_[value].last_call);
    }
    return {};
  }

  // What no chain from a write leads to was found before it was written, all around.
  Finding circles(std::size_t walked) {
    std::size_t all = 1;
    for (std::uint32_t value = 1; value < blocks_.size(); ++value) all += took_[value] ? 1 : 0;
    if (all == walked) return {};
    std::vector<bool> reached(blocks_.size());
    for (std::uint32_t value = 0; value < blocks_.size(); ++value)
      if (value == kInitial || (took_[value] && !is_cas(value)))
        for (std::uint32_t at = value; at != kNoBlock; at = blocks_[at].next) reached[at] = true;
    std::vector<Op> witness;
    for (std::uint32_t value = 1; value < blocks_.size(); ++value) {
      if (reached[value] || !took_[value]) continue;
      for (std::uint32_t at = value; !reached[at]; at = ops_[blocks_[at].writer].a) {
        reached[at] = true;
        witness.push_back(ops_[blocks_[at].writer]);
      }
      break;
    }
    return violated("compare-and-sets form a cycle: each needs the value that another one writes", std::move(witness));
  }

  // ---- witnesses: looked up again, since a history has one violation at most that is told

  Finding violated(std::string why, std::vector<Op> witness) const {
    std::erase_if(witness, [](const Op& op) { return op.call == kNever; });
    for (std::size_t i = 0; i < witness.size() && witness.size() < 2 * ops_.size() + 8; ++i) prove(Op{witness[i]}, witness);
    const auto key = [](const Op& op) { return std::pair(op.call, op.id); };
    std::ranges::sort(witness, {}, key);
    const auto same = std::ranges::unique(witness, {}, &Op::id);
    witness.erase(same.begin(), same.end());
    // A compare-and-set whose compared value is left out counts as a write: that was possible wherever it was.
    std::vector<std::uint32_t> there{kInitial};
    for (const Op& op : witness)
      if (op.action != Action::read) there.push_back(written(op));
    std::ranges::sort(there);
    for (Op& op : witness)
      if (op.action == Action::cas && blocks_[op.a].writer != kNoBlock && !std::ranges::binary_search(there, op.a))
        op = {op.call, op.ret, op.b, 0, op.id, Action::write};
    return {Answer::violated, std::move(why), std::move(witness)};
  }

  // A write without an answer took effect because somebody found its value: he belongs to the witness.
  void prove(const Op& op, std::vector<Op>& witness) const {
    if (op.action == Action::read || !op.open()) return;
    const std::uint32_t value = written(op);
    if (const Op reader = first_end(value); !reader.open())
      witness.push_back(reader);
    else if (blocks_[value].next != kNoBlock)
      witness.push_back(writer_of(blocks_[value].next));
  }

  static Op nothing() { return {.call = kNever}; }
  Op writer_of(std::uint32_t value) const { return blocks_[value].writer == kNoBlock ? nothing() : ops_[blocks_[value].writer]; }

  bool on(const Op& op, std::uint32_t value) const {
    return op.action == Action::read ? op.a == value && !op.open() : written(op) == value;
  }
  Op first_end(std::uint32_t value) const {
    Op found = nothing();
    for (const Op& op : ops_)
      if (on(op, value) && (found.call == kNever || op.ret < found.ret)) found = op;
    return found;
  }
  Op last_begin(std::uint32_t value) const {
    Op found = nothing();
    for (const Op& op : ops_)
      if (on(op, value) && (found.call == kNever || op.call > found.call)) found = op;
    return found;
  }

  Finding phantom(std::uint32_t value, Action action) const {
    const char* const why = action == Action::read ? "a value was read that no process wrote" : "a compare-and-set found a value that no process wrote";
    for (const Op& op : ops_)
      if (op.action == action && op.a == value && (action == Action::read ? !op.open() : took_[op.b])) return violated(why, {op});
    return {};
  }

  // Of a chain: what ended before something on the other began, what began after something on the other had ended, and what ties
  // the two together, as close to each other as there are. Before the initial value's chain there is nothing, so that it
  // needs no operation that ended before. Returns the ends of these alone.
  Zone ends_of(const Zone& zone, const Zone& other, std::vector<Op>& out) const {
    std::vector<std::uint32_t> values;
    std::size_t from = SIZE_MAX, to = SIZE_MAX, before = SIZE_MAX, after = SIZE_MAX;
    const auto closer = [&](std::size_t a, std::size_t b) {
      if (a == SIZE_MAX || b == SIZE_MAX) return;
      if (from == SIZE_MAX || std::max(a, b) - std::min(a, b) < std::max(from, to) - std::min(from, to)) from = a, to = b;
    };
    for (std::uint32_t value = zone.head; value != kNoBlock; value = blocks_[value].next) {
      const std::size_t at = values.size();
      values.push_back(value);
      if (value == kInitial || blocks_[value].first_ret < other.last_call) before = at;
      if (other.head == kInitial || blocks_[value].last_call > other.first_ret) after = at;
      if (before == at || after == at) closer(before, after);
    }
    if (from == SIZE_MAX) return zone;
    for (std::size_t at = std::min(from, to); at <= std::max(from, to); ++at) out.push_back(writer_of(values[at]));
    out.push_back(first_end(values[from]));
    out.push_back(last_begin(values[to]));
    return {blocks_[values[from]].first_ret, blocks_[values[to]].last_call, values[from]};
  }

  Finding exclude(const Zone& a, const Zone& b) const {
    std::vector<Op> witness;
    ends_of(b, ends_of(a, b, witness), witness);
    return violated("two values conflict: whichever was written first was read again after the other had replaced it", std::move(witness));
  }

  Finding disorder(std::uint32_t head, std::uint32_t value) const {
    Op late = nothing();
    std::uint32_t from = head;
    for (std::uint32_t at = head; at != value; at = blocks_[at].next)
      if (const Op op = last_begin(at); op.call != kNever && (late.call == kNever || op.call > late.call)) late = op, from = at;
    std::vector<Op> witness{late, first_end(value), writer_of(from)};
    for (std::uint32_t at = from; at != value; at = blocks_[at].next) witness.push_back(writer_of(blocks_[at].next));
    return violated("a value was still visible after a compare-and-set had replaced it", std::move(witness));
  }

  const std::span<const Op> ops_;
  std::vector<Block> blocks_;  // by value
  std::vector<bool> took_;  // by value: its write certainly took effect
  bool chained_ = false;
};

}  // namespace

bool written_once(std::span<const Op> ops, std::uint32_t values) {
  std::vector<bool> written(values);
  written[kInitial] = true;
  for (const Op& op : ops) {
    if (op.action == Action::read) continue;
    if (op.action != Action::write && op.action != Action::cas) return false;
    const std::uint32_t value = op.action == Action::cas ? op.b : op.a;
    if (written[value]) return false;
    written[value] = true;
  }
  return true;
}

Finding check_zones(std::span<const Op> ops, std::uint32_t values) { return Zones(ops, values).run(); }

}  // namespace ordeal::linear
