// Configuration as text: properties files, lists, numbers, addresses, and what is wrong with a value. The public
// face is config.h. Errors name the key and the place, and are Errc::invalid_argument.
#pragma once

#include "broker/base/config.h"

namespace ordeal::config_text {

inline std::unexpected<Error> wrong(std::string text) { return fail(Errc::invalid_argument, std::move(text)); }

std::string_view trim(std::string_view text);
std::vector<std::string> split(std::string_view text, char separator);  // trimmed, without empty parts
std::string lower_case(std::string_view text);
std::optional<std::int64_t> to_integer(std::string_view text);
std::string suggestion(std::string_view name, bool topic);  // " (did you mean 'x'?)", or nothing

// A value as Kafka keeps it in mind: "true" for " TRUE", "0.5" for ".5". The error is the reason alone ("not a number").
Result<std::string> plain_value(const ConfigKey& key, std::string_view value);
// Of a broker key that was given; also of `listener.name.NAME.KEY`, which takes what KEY takes. The error names the key.
Result<std::string> plain_given(std::string_view name, std::string_view value);
// Returns the key whose rules `name` follows, or nullptr. That is KEY for listener.name.NAME.[MECHANISM.]KEY.
const ConfigKey* ruling_key(std::string_view name);
bool without_meaning(std::string_view broker_key);

// A number that a single place asks for, as it was given or by default: BrokerConfig has a field for all others. `given`
// was checked.
std::int64_t number_in_force(const ConfigMap& given, std::string_view broker_key);
std::string text_in_force(const ConfigMap& given, std::string_view broker_key);

// Of a properties file; `source` is its name for errors. Errors about other keys than a broker's never quote the file.
enum class Keys : std::uint8_t { broker, any };
Result<ConfigMap> parse_properties(std::string_view text, std::string_view source, Keys keys = Keys::broker);
// Replaces each ${PROVIDER:PATH:KEY} whose provider is listed in config.providers.
Status resolve_variables(ConfigMap& given, const ReadFile& read_file);
Result<Endpoint> parse_endpoint(std::string_view text);
Result<std::map<NodeId, Endpoint>> parse_voters(std::string_view text);

}  // namespace ordeal::config_text
