#include "workloads/load/secured_stream.h"

#include "broker/base/config_text.h"
#include "broker/security/handshake.h"
#include "workloads/client/security_properties.h"
#include "workloads/real/env_thread.h"

namespace ordeal::load {
namespace {

workload::EnvThread& env_thread() {
  static workload::EnvThread thread;
  return thread;
}

}  // namespace

bool SecuredStream::required() { return !client::security_file(client::kJavaSecurityFile).empty(); }

std::unique_ptr<SecuredStream> SecuredStream::connect(const std::string& address, Duration timeout) {
  const Result<Endpoint> to = config_text::parse_endpoint(address);
  auto made = std::make_unique<SecuredStream>(timeout);
  return to && env_thread().await([&] { return made->open(*to); }) ? std::move(made) : nullptr;
}

SecuredStream::~SecuredStream() {
  std::ignore = env_thread().call([this] {
    stream_.reset();
    return Status{};
  });
}

Status SecuredStream::write(ByteView bytes) {
  return env_thread().await([&] { return in_time(stream_->write_all(bytes)); });
}

Status SecuredStream::read(MutableByteView into) {
  return env_thread().await([&] { return in_time(stream_->read_exact(into)); });
}

env::Task<Status> SecuredStream::open(Endpoint to) {
  env::Env& env = env_thread().env();
  Result<std::unique_ptr<env::Stream>> stream = co_await env.network.connect(to, env.scheduler.now() + timeout_);
  if (!stream) co_return fail(stream.error());
  stream_ = std::move(*stream);
  co_return Status{};
}

env::Task<Status> SecuredStream::in_time(env::Task<Status> work) {
  env::Scheduler& scheduler = env_thread().env().scheduler;
  return security::finish_by(&scheduler, scheduler.now() + timeout_, &stream_, std::move(work));
}

}  // namespace ordeal::load
