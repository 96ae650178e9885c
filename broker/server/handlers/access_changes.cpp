#include "broker/server/handlers/access_changes.h"

#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/server/listener_security.h"

namespace ordeal::server {
namespace {

bool restricts_access(const std::string& name) {
  const ConfigKey* key = config_text::ruling_key(name);
  return key != nullptr && (key->use == ConfigUse::security || key->name == "max.connections.per.ip.overrides");
}

}  // namespace

env::Task<Status> check_access_change(Services* services,
                                      wire::IncrementalAlterConfigsRequest::AlterConfigsResource change, bool replace) {
  if (change.resource_type != meta::kBrokerResource) co_return Status{};
  BrokerConfig config = services->config;
  ConfigMap& layer = change.resource_name.empty() ? config.changed_for_all : config.changed_here;
  const ConfigMap before = layer;
  if (replace) std::erase_if(layer, [](const auto& entry) { return restricts_access(entry.first); });
  ConfigMap added;
  for (const auto& one : change.configs) {
    if (!restricts_access(one.name)) continue;
    layer.erase(one.name);
    const auto operation = static_cast<wire::AlterConfigOp>(one.config_operation);
    if (operation == wire::AlterConfigOp::remove) continue;
    if (operation != wire::AlterConfigOp::set) co_return config_text::wrong(one.name + " can only be set as a whole");
    layer[one.name] = added[one.name] = one.value.value_or("");
  }
  if (layer == before && added.empty()) co_return Status{};
  ORDEAL_CO_TRY(check_listener_prefixes(config, added));
  auto work = [&] { return ListenerSecurity::check(services->env, config); };
  co_return co_await env::blocking(services->env.scheduler, work);
}

}  // namespace ordeal::server
