#include "workloads/client/security_properties.h"

#include <cstdlib>
#include <fstream>
#include <sstream>

#include "broker/base/check.h"
#include "broker/base/config_text.h"

namespace ordeal::client {
namespace {

std::string text_of(const char* name) {
  const std::string path = security_file(name);
  if (path.empty()) return "";
  const std::ifstream file(path);
  ORDEAL_CHECK(file.good(), "{} cannot be read", path);
  std::ostringstream text;
  text << file.rdbuf();
  return text.str();
}

}  // namespace

std::string security_file(const char* name) {
  const char* directory = std::getenv("ORDEAL_CLIENT_SECURITY");
  return directory == nullptr || *directory == '\0' ? "" : std::string(directory) + "/" + name;
}

ConfigMap java_security_properties() {
  const auto properties =
      config_text::parse_properties(text_of(kJavaSecurityFile), kJavaSecurityFile, config_text::Keys::any);
  ORDEAL_CHECK(properties.has_value(), "{}", properties.error().text);
  return *properties;
}

// This format has no escapes.
ConfigMap rdkafka_security_properties() {
  ConfigMap properties;
  std::istringstream text(text_of("librdkafka.properties"));
  for (std::string key; std::getline(text, key, '=');) std::getline(text, properties[key]);
  return properties;
}

std::string access_token() { return text_of("token"); }

}  // namespace ordeal::client
