// What the commands share: the Env beside the main thread, and the lines on standard output.
#pragma once

#include <nlohmann/json_fwd.hpp>
#include <string>

#include "workloads/client/protocol.h"
#include "workloads/config/config.h"
#include "workloads/real/env_thread.h"

namespace ordeal::program {

using workload::EnvThread;

void say(const nlohmann::json& line);
void say_done(const workload::LogConfig& config);  // and before that how often each known bug ran
int harness_failure(const Error& error);  // says it, and is the exit code

// Before the first history is begun: the headers say which versions were spoken.
void learn_versions(EnvThread& world, workload::LogConfig& config, const std::string& kind, client::Speaks speaks);

}  // namespace ordeal::program
