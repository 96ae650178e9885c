#include "workloads/client/rdkafka_token.h"

#include <chrono>
#include <sstream>
#include <vector>

#include "workloads/client/rdkafka_internal.h"
#include "workloads/client/security_properties.h"

namespace ordeal::client {
namespace {

// The claimed lifetime only sets how often the file is read. The broker decides whether the token has expired.
constexpr std::chrono::seconds kRereadToken{2};

void set_token(rd_kafka_t* handle, const char* /*config*/, void* /*opaque*/) {
  std::istringstream text(access_token());
  std::string token;
  std::getline(text, token);
  std::vector<std::string> parts;
  for (std::string key; std::getline(text, key, '=');) {
    parts.push_back(key);
    std::getline(text, parts.emplace_back());
  }
  std::vector<const char*> extensions;
  extensions.reserve(parts.size());
  for (const std::string& part : parts) extensions.push_back(part.c_str());
  const auto until = (std::chrono::system_clock::now() + kRereadToken).time_since_epoch();
  std::string error(256, '\0');
  if (rd_kafka_oauthbearer_set_token(handle, token.c_str(), until / std::chrono::milliseconds(1), "ordeal",
                                     extensions.data(), extensions.size(), error.data(),
                                     error.size()) != RD_KAFKA_RESP_ERR_NO_ERROR)
    rd_kafka_oauthbearer_set_token_failure(handle, error.c_str());
}

}  // namespace

void use_token_file(rd_kafka_conf_t* conf) {
  rd_kafka_conf_set_oauthbearer_token_refresh_cb(conf, set_token);
  if (auto* enable = optional_function<void(rd_kafka_conf_t*, int)>("rd_kafka_conf_enable_sasl_queue")) enable(conf, 1);
}

Status refresh_tokens_in_background(rd_kafka_t* handle) {
  if (rdkafka_security_properties()["sasl.mechanism"] != "OAUTHBEARER") return {};
  auto* enable = optional_function<rd_kafka_error_t*(rd_kafka_t*)>("rd_kafka_sasl_background_callbacks_enable");
  if (enable == nullptr) return fail(Errc::unsupported, "OAUTHBEARER requires librdkafka 1.9 or later");
  rd_kafka_error_t* error = enable(handle);
  if (error == nullptr) return {};
  const std::string text = rd_kafka_error_string(error);
  rd_kafka_error_destroy(error);
  return fail(Errc::unsupported, text);
}

}  // namespace ordeal::client
