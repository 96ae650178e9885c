// What ordeal-workload does, one function a command. Each prints status lines (JSON) and answers with the exit code.
#pragma once

#include <string>

#include "broker/base/result.h"
#include "workloads/config/config.h"

namespace ordeal::program {

constexpr int kExitUnproven = 2;
constexpr int kExitHarness = 3;
constexpr int kExitUsage = 64;

struct Arguments {
  std::string command;
  std::string config;
  std::string out;
  std::string host = "c1";
  bool planned = false;  // the orders come from a plan, so sending starts at once
  std::string orders;  // of a script: where they come, and where this host says how far it is
  std::string state;
};

// SIGTERM and SIGINT stop a command. Called before any thread is started; the descriptor says whether one has come.
int block_signals();
bool signalled(int signals);

int run_clients(const Arguments& arguments, workload::LogConfig config, int signals);
int run_script_client(const Arguments& arguments, workload::LogConfig config, int signals);
int run_scenario(const std::string& scenario);
int run_probe(const std::string& bootstrap);
int run_credentials(const std::string& path);
int run_token(const std::string& key_file, const std::string& claims);
int run_models(const std::string& text, int signals);
int run_balance();
int run_move(const std::string& bootstrap, const std::string& wanted);
int run_settings(const workload::LogConfig& config);
int run_audit(const Arguments& arguments, workload::LogConfig config);
int run_feed(const Arguments& arguments, const workload::LogConfig& config, int signals);
int run_transcript(const Arguments& arguments, const workload::LogConfig& config, int signals);
int run_watch(const Arguments& arguments, int signals);

}  // namespace ordeal::program
