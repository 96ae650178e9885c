#include "workloads/real/env_thread.h"

#include "broker/base/check.h"
#include "workloads/client/security_properties.h"

namespace ordeal::workload {

EnvThread::EnvThread() : world_(trace_, 2) {
  if (const std::string path = client::security_file(client::kJavaSecurityFile); !path.empty()) {
    const Result<security::Settings> settings = security::load_client_settings(world_.env, path);
    ORDEAL_CHECK(settings.has_value(), "{}", settings.error().text);  // the harness has validated the file
    auto credentials = security::ClientCredentials::create(world_.crypto, *settings,
                                                           settings->values.at("sasl.mechanism"), client::access_token);
    ORDEAL_CHECK(credentials.has_value(), "{}", credentials.error().text);
    network_.use(std::move(*credentials));
  }
  thread_ = std::thread([this] { world_.scheduler.run(); });
}

}  // namespace ordeal::workload
