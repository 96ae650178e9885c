#include "broker/server/listener_security.h"

#include <fmt/format.h>

#include <algorithm>

#include "broker/base/config_listeners.h"
#include "broker/base/config_text.h"
#include "broker/server/connection_quotas.h"

namespace ordeal::server {
namespace {

constexpr Duration kReloadInterval = 1s;
constexpr Duration kDownloadIntervalMin = 2s;  // any client can claim that a key is missing

struct Credentials {
  std::shared_ptr<const security::Authenticator> incoming;
  security::ClientCredentials outgoing;
};

// Returns the setting that names the mechanism with which nodes log in, or an empty string for a client listener.
std::string_view mechanism_key(const BrokerConfig& config, const std::string& listener) {
  if (listener == config.controller_listener) return "sasl.mechanism.controller.protocol";
  return listener == config.inter_broker_listener ? "sasl.mechanism.inter.broker.protocol" : "";
}

Result<Credentials> make_credentials(env::Crypto& crypto, const security::Settings& settings,
                                     std::string_view mechanism_key) {
  auto incoming = security::Authenticator::create(crypto, settings, !mechanism_key.empty());
  if (!incoming) return fail(incoming.error());
  if (mechanism_key.empty()) return Credentials{*incoming, {}};
  const std::string mechanism = settings.text(mechanism_key);
  if (uses_sasl(settings.protocol) && std::ranges::count((*incoming)->mechanisms(), mechanism) == 0)
    return fail(Errc::invalid_argument,
                fmt::format("{}={} is not in sasl.enabled.mechanisms", mechanism_key, mechanism));
  auto outgoing = security::ClientCredentials::create(crypto, settings, mechanism);
  if (!outgoing) return fail(outgoing.error());
  return Credentials{*incoming, std::move(*outgoing)};
}

bool is_secured(const ListenerAddress& listener) { return listener.protocol != SecurityProtocol::plaintext; }

}  // namespace

ListenerSecurity::ListenerSecurity(env::Env& env, const BrokerConfig& config)
    : env_(&env), config_(&config), to_brokers_(env), to_controllers_(env) {}

bool names_authorizer(const BrokerConfig& config) {
  return !config_text::text_in_force(config.given, "authorizer.class.name").empty();
}

bool ListenerSecurity::needed(const BrokerConfig& config) { return std::ranges::any_of(config.listeners, is_secured); }

Status ListenerSecurity::check(env::Env& env, const BrokerConfig& config) {
  for (const ListenerAddress& listener : config.listeners) {
    if (!is_secured(listener)) continue;
    const auto settings = security::load_settings(env, listener.protocol, security_settings_of(config, listener.name));
    const Result<Credentials> made =
        settings ? make_credentials(*env.crypto, *settings, mechanism_key(config, listener.name))
                 : fail(settings.error());
    if (!made) return fail(made.error().at("listener " + listener.name));
  }
  return ConnectionQuotas::check(env, config);
}

env::Task<Status> ListenerSecurity::load() {
  for (const ListenerAddress& listener : config_->listeners) {
    if (!is_secured(listener)) continue;
    const Status loaded = co_await reload(listener);
    if (!loaded) co_return fail(loaded.error().at("listener " + listener.name));
  }
  co_return Status{};
}

env::Task<Status> ListenerSecurity::apply_settings(std::string listener) {
  while (authenticator(listener) &&
         authenticator(listener)->settings().values != security_settings_of(*config_, listener))
    ORDEAL_CO_TRY(co_await reload(*std::ranges::find(config_->listeners, listener, &ListenerAddress::name)));
  co_return Status{};
}

bool ListenerSecurity::download_due(State& state) const {
  if (!state.authenticator || state.authenticator->tokens() == nullptr) return true;
  state.missed_key = state.authenticator->tokens()->take_missed_key() || state.missed_key;
  const Duration age = env_->scheduler.now() - state.downloaded;
  const std::int64_t refresh_ms =
      state.authenticator->settings().number("sasl.oauthbearer.jwks.endpoint.refresh.ms", "OAUTHBEARER");
  return age >= kDownloadIntervalMin && (state.missed_key || !state.failure.empty() || age / 1ms >= refresh_ms);
}

env::Task<Status> ListenerSecurity::reload(ListenerAddress listener) {
  State& state = states_[listener.name];
  const std::shared_ptr<const security::Authenticator> previous = state.authenticator;
  const bool download = download_due(state);
  if (download) state = {previous, env_->scheduler.now(), false, state.failure};
  const ConfigMap values = security_settings_of(*config_, listener.name);
  const std::string_view key = mechanism_key(*config_, listener.name);
  auto work = [&]() -> Result<Credentials> {
    const auto settings =
        security::load_settings(*env_, listener.protocol, values, download ? nullptr : &previous->settings());
    if (!settings) return fail(settings.error());
    if (previous && previous->settings() == *settings) return Credentials{};
    return make_credentials(*env_->crypto, *settings, key);
  };
  Result<Credentials> loaded = co_await env::blocking(env_->scheduler, work);
  if (!loaded) co_return fail(loaded.error());
  if (!loaded->incoming) co_return Status{};
  state.authenticator = loaded->incoming;
  if (!key.empty())
    (listener.name == config_->controller_listener ? to_controllers_ : to_brokers_).use(loaded->outgoing);
  if (previous) env_->trace.info("listener.reloaded", {{"listener", listener.name}});
  co_return Status{};
}

env::Task<> ListenerSecurity::keep_current(env::Gate* gate) {
  while (true) {
    const bool go_on = co_await gate->sleep_for(kReloadInterval);
    if (!go_on) co_return;
    for (const ListenerAddress& listener : config_->listeners) {
      if (!is_secured(listener)) continue;
      const Status reloaded = co_await reload(listener);
      const std::string failure = reloaded ? "" : reloaded.error().text;
      if (std::exchange(states_[listener.name].failure, failure) != failure && !reloaded)
        env_->trace.warn("listener.reload_failed", {{"listener", listener.name}, {"error", failure}});
    }
  }
}

std::shared_ptr<const security::Authenticator> ListenerSecurity::authenticator(const std::string& listener) const {
  const auto found = states_.find(listener);
  return found == states_.end() ? nullptr : found->second.authenticator;
}

}  // namespace ordeal::server
