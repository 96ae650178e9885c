// Opens the log directory and recovers its logs. Several are recovered at once, because recovery mostly waits for
// syncs.
#include <algorithm>
#include <span>
#include <utility>

#include "broker/base/directory_id.h"
#include "broker/replica/manager_impl.h"

namespace ordeal::replica {
namespace {

constexpr std::size_t kRecoveryJobs = 8;

struct LogToRecover {
  log::LogDirectory::Found found;
  log::LogDirectory::OpenJob open;
  Result<std::unique_ptr<log::PartitionLog>> log;
};

Result<std::unique_ptr<log::LogDirectory>> open_directory(const ReplicaContext& context, WallMs now,
                                                          std::vector<LogToRecover>& logs) {
  const Options& options = context.options;
  const log::LogDirIdentity identity{options.cluster_id, options.node_id,
                                     directory_id_of(options.cluster_id, options.node_id)};
  auto directory = log::LogDirectory::open(context.env.disk, options.log_dir, identity, context.switches,
                                           context.env.trace, context.env.buggify);
  if (!directory) return directory;
  for (const log::LogDirectory::Found& found : (*directory)->found()) {
    auto job =
        (*directory)
            ->prepare_open(found.partition, found.topic_id, options.log, now, log::OnCorruption::refuse, options.fsync);
    if (!job) return fail(job.error().at(found.partition.to_string()));
    logs.push_back({found, std::move(*job), {}});
  }
  return directory;
}

env::Task<> recover_share(env::Scheduler* scheduler, std::span<LogToRecover> logs, std::size_t first) {
  std::function<void()> work = [logs, first] {
    for (std::size_t i = first; i < logs.size(); i += kRecoveryJobs) logs[i].log = logs[i].open();
  };
  co_await env::blocking(*scheduler, std::move(work));
}

// Corrupt logs are left out. They are repaired later.
Status adopt_all(log::LogDirectory& directory, std::span<LogToRecover> logs) {
  for (auto& [found, open, log] : logs) {
    if (!log && log.error().code == Errc::corrupt) continue;
    const auto adopted = log ? directory.adopt(found.partition, std::move(*log)) : fail(log.error());
    if (!adopted) return fail(adopted.error().at(found.partition.to_string()));
  }
  return {};
}

}  // namespace

env::Task<Status> ReplicaManager::open() {
  Impl& impl = *impl_;
  env::Scheduler& scheduler = impl.env.scheduler;
  using Opened = Result<std::unique_ptr<log::LogDirectory>>;
  std::vector<LogToRecover> logs;
  std::function<Opened()> list = [&impl, &logs, now = scheduler.wall_ms()] {
    return open_directory(impl.context, now, logs);
  };
  Opened opened = co_await env::blocking(scheduler, std::move(list));
  if (!opened) co_return fail(opened.error());

  env::Gate jobs(scheduler);
  for (std::size_t first = 0; first < std::min(kRecoveryJobs, logs.size()); ++first)
    jobs.spawn(recover_share(&scheduler, logs, first), "replica.recovery");
  co_await jobs.close();

  std::function<Status()> adopt = [&opened, &logs] { return adopt_all(**opened, logs); };
  ORDEAL_CO_TRY(co_await env::blocking(scheduler, std::move(adopt)));
  impl.directory = std::move(*opened);
  for (const auto& [found, open, log] : logs) {
    if (!log) impl.note_corrupt(found.partition, found.topic_id, log.error().text);
  }
  co_return Status{};
}

}  // namespace ordeal::replica
