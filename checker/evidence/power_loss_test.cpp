// Tests which power failures can explain the loss of committed records.
#include "checker/evidence/power_loss.h"

#include <doctest/doctest.h>

namespace ordeal::checker {
namespace {

FaultSpan power_cut_at(std::uint64_t time_ns, std::set<std::int32_t> nodes) {
  return {.kind = "node.power_cut", .nodes = std::move(nodes), .took_hold = true, .begin_ns = time_ns};
}

std::vector<std::uint64_t> losses_with(std::vector<IsrState> states, const std::vector<FaultSpan>& faults,
                                       std::size_t min_isr = 2) {
  const PartitionStory story{.isr = std::move(states)};
  return total_power_losses(&story, faults, min_isr);
}

using Times = std::vector<std::uint64_t>;

TEST_CASE("power failures explain a loss only if no in-sync replica has caught up since its own") {
  const std::vector<FaultSpan> one_after_another{power_cut_at(10, {1}), power_cut_at(50, {2, 3})};
  const IsrState full{.t_ns = 1, .epoch = 0, .isr = {1, 2, 3}};
  const IsrState without_first{.t_ns = 20, .epoch = 1, .isr = {2, 3}};
  CHECK(losses_with({full, without_first, {.t_ns = 30, .epoch = 1, .isr = {1, 2, 3}}}, one_after_another).empty());
  CHECK(losses_with({full, without_first}, one_after_another) == Times{50});
  CHECK(losses_with({full}, one_after_another) == Times{50});
  // An election adds a replica to the ISR without making it catch up.
  CHECK(losses_with({full, without_first, {.t_ns = 30, .epoch = 2, .isr = {1}}}, one_after_another) == Times{50});
}

TEST_CASE("a power failure of the last in-sync replica explains no loss while another has the committed records") {
  const std::vector<IsrState> alone{{.t_ns = 1, .epoch = 0, .isr = {1, 2, 3}}, {.t_ns = 5, .epoch = 0, .isr = {1}}};
  CHECK(losses_with(alone, {power_cut_at(10, {1})}).empty());
  CHECK(losses_with(alone, {power_cut_at(10, {1})}, 1) == Times{10});
  // A killed replica has the records too, but is no longer eligible.
  const FaultSpan kill{.kind = "proc.kill", .nodes = {2}, .took_hold = true, .begin_ns = 12};
  CHECK(losses_with(alone, {power_cut_at(10, {1}), kill}) == Times{10});
  CHECK(losses_with(alone, {kill}, 1).empty());
  // So is one that stopped because its disk failed. A slow disk or a pause stops no broker.
  const auto losses_after = [&](const char* kind) {
    return losses_with(alone, {power_cut_at(10, {1}), {.kind = kind, .nodes = {2}, .took_hold = true, .begin_ns = 12}});
  };
  for (const char* kind : {"disk.eio", "disk.short_write", "disk.full", "memory.limit"})
    CHECK(losses_after(kind) == Times{10});
  for (const char* kind : {"disk.slow", "proc.pause", "proc.restart"}) CHECK(losses_after(kind).empty());
}

TEST_CASE("without a trace, every power failure of a broker can explain a loss") {
  const std::vector<FaultSpan> faults{power_cut_at(10, {1}), power_cut_at(20, {})};
  CHECK(total_power_losses(nullptr, faults, 2) == Times{10});
}

}  // namespace
}  // namespace ordeal::checker
