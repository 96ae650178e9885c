#include "broker/simulated/sim_trace.h"

namespace ordeal::sim {

void TraceLog::add(TraceEvent event) {
  const SimLoop::Aside own(loop_);
  Digest& digest = loop_.digest();
  digest.note("trace", event.at, static_cast<std::uint64_t>(event.node), std::string_view(event.kind));
  for (const auto& [name, value] : event.fields) {
    digest.mix(std::string_view(name));
    if (const auto* number = std::get_if<std::int64_t>(&value)) digest.mix(static_cast<std::uint64_t>(*number));
    if (const auto* text = std::get_if<std::string>(&value)) digest.mix(std::string_view(*text));
  }
  for (const auto& observer : observers_) observer(event);
  events_.push_back(std::move(event));
}

void NodeTrace::emit(Severity severity, std::string_view kind, std::initializer_list<TraceField> fields) {
  if (muted_) return;
  TraceEvent event{scheduler_.loop().now(), scheduler_.wall_ms(), node_, severity, std::string(kind), {}};
  event.fields.reserve(fields.size());
  for (const TraceField& field : fields) {
    if (const auto* number = std::get_if<std::int64_t>(&field.value))
      event.fields.emplace_back(std::string(field.key), *number);
    else
      event.fields.emplace_back(std::string(field.key), std::string(std::get<std::string_view>(field.value)));
  }
  log_.add(std::move(event));
}

}  // namespace ordeal::sim
