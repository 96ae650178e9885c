// Calls a broker on its REPLICATION listener, and reconnects if the connection broke or the broker's address changed.
#pragma once

#include <memory>
#include <string>
#include <utility>

#include "broker/channel/kafka_channel.h"
#include "broker/meta/image.h"

namespace ordeal::coord::txn {

class BrokerLink {
 public:
  BrokerLink(env::Env& env, NodeId node, std::string name) : env_(env), node_(node), options_{std::move(name)} {}

  // Only one call may be in flight. `image` provides the broker's address; if it is null, the address is unknown.
  template <class Request>
  env::Task<Result<typename Request::Response>> call(meta::ImagePtr image, Request request, std::int16_t version,
                                                     Duration timeout) {
    constexpr Duration kConnectTimeout = 1s;
    const meta::BrokerImage* broker = image ? image->broker(node_) : nullptr;
    const Endpoint* to = broker == nullptr ? nullptr : broker->endpoint(meta::kReplicationListener);
    if (to == nullptr) co_return fail(Errc::not_found, "the broker has no replication listener");
    if (!channel_ || channel_->broken() || channel_to_ != *to) {
      channel_.reset();
      auto opened = co_await channel::KafkaChannel::open(env_, *to, options_, env_.scheduler.now() + kConnectTimeout);
      if (!opened) co_return fail(opened.error());
      channel_ = std::move(*opened);
      channel_to_ = *to;
    }
    auto response = co_await channel_->call<Request>(std::move(request), version, env_.scheduler.now() + timeout);
    co_return response;
  }

  // Cancels the call in flight.
  void close() {
    if (channel_) channel_->close();
  }

 private:
  env::Env& env_;
  NodeId node_;
  channel::ChannelOptions options_;
  std::unique_ptr<channel::KafkaChannel> channel_;
  Endpoint channel_to_;
};

}  // namespace ordeal::coord::txn
