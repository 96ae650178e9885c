// Several drives as one: they start one after the other and come to their ends at the same time.
#pragma once

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "workloads/host/client_threads.h"
#include "workloads/host/drive.h"

namespace ordeal::workload {

class SideBySide final : public Drive {
 public:
  explicit SideBySide(std::vector<std::unique_ptr<Drive>> drives) : drives_(std::move(drives)) {}

  Status start() override {
    for (const auto& drive : drives_) ORDEAL_TRY(drive->start());
    return {};
  }
  void pause(bool paused) override {
    for (const auto& drive : drives_) drive->pause(paused);
  }
  Status finish() override {
    ClientThreads ending;
    for (const auto& drive : drives_) ending.spawn([&drive] { return drive->finish(); });
    return ending.join();
  }
  bool failed() const override {
    return std::ranges::any_of(drives_, [](const auto& drive) { return drive->failed(); });
  }

 private:
  std::vector<std::unique_ptr<Drive>> drives_;
};

}  // namespace ordeal::workload
