#include "faults/real/kinds/admin_program.h"

#include <fmt/format.h>

#include "broker/base/json.h"
#include "faults/plan/text.h"

namespace ordeal::nemesis {

void send_admin_request(World& world, nlohmann::json request, Duration within, const AdminResponse& done) {
  constexpr Duration kGrace = 15s;  // for an attempt that begins at the deadline, and for a rollback
  if (!world.owns_brokers() && !request.contains("grow") && !world.partitions.contains(request.value("topic", "")))
    return done(fail(Errc::refused, "only the trial's own topics may be changed on an external cluster"));
  request["within_ms"] = within / 1ms;
  SpawnSpec spec{.argv = world.mover};
  // The assignment of a whole cluster can be too long for an argument.
  spec.argv.push_back(request.contains("assignment") ? "-" : request.dump());
  const Status started = world.run(spec, kHarness, request.dump(), within + kGrace, [done](const World::Ran& ran) {
    const nlohmann::json response = try_json(ran.output);
    if (response.contains("before")) return done(response["before"]);
    if (response.contains("unmet") && response["unmet"].is_string())
      return done(fail(Errc::refused, response["unmet"]));
    done(fail(Errc::io, fmt::format("the admin program ended with {}: {}", ran.status.to_string(), ran.errors)));
  });
  if (!started) done(fail(Errc::io, started.error().text));
}

std::vector<NodeId> node_ids(const std::vector<std::string>& hosts) {
  std::vector<NodeId> ids;
  for (const std::string_view host : hosts) {
    if (const auto id = host.starts_with('n') ? plan::parse_int<NodeId>(host.substr(1)) : std::nullopt)
      ids.push_back(*id);
  }
  return ids;
}

}  // namespace ordeal::nemesis
