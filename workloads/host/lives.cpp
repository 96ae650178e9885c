#include "workloads/host/lives.h"

#include <fmt/format.h>

namespace ordeal::workload {
namespace {
constexpr std::int32_t kFirstProcess = 20000;
constexpr std::int32_t kLivesPerHost = 1000;
}  // namespace

std::string ClientContext::name(const std::string& group) const { return fmt::format("{}-{}-{}", group, host, index); }

Random ClientContext::random(const std::string& purpose) const {
  return Random(config.seed).fork(fmt::format("{}-{}-{}", purpose, config.value_offset, index));
}

Lives::Lives(const ClientContext& context, std::int32_t clients, const AccidentPlan& plan)
    : context_(context), clients_(clients), accidents_(plan, context.random("accidents"), context.time()) {}

Status Lives::begin() {
  const std::int32_t number = begun_++ * clients_ + context_.index;
  if (number >= kLivesPerHost) return fail(Errc::internal, "too many client incarnations: no process numbers are left");
  process_ = static_cast<std::uint16_t>(kFirstProcess + context_.config.process_base + number);
  return {};
}

void Lives::end(const std::string& why) { context_.recorder->note(fmt::format("process {} ended: {}", process_, why)); }

void Lives::stay_away() { back_at_ = accidents_.back_at(); }

bool Lives::is_back() {
  if (context_.now() >= back_at_) return true;
  context_.time().sleep_for(20ms);
  return false;
}

}  // namespace ordeal::workload
