// The codec of broker/wire has only the versions that Kafka 4 serves, so version 0 is added here.
#include "workloads/client/native/describe_configs.h"

#include <utility>

#include "broker/wire/message_codec.h"

namespace ordeal::wire {
namespace {

struct DescribeConfigsV0Response {
  struct Entry {
    DescribeConfigsResponse::DescribeConfigsResourceResult config;
    bool is_default = false;
    template <class V>
    void visit(V& v) {
      v("name", config.name);
      v("value", config.value);
      v("read_only", config.read_only);
      v("is_default", is_default);
      v("is_sensitive", config.is_sensitive);
    }
  };
  struct Resource {
    DescribeConfigsResponse::DescribeConfigsResult result;
    std::vector<Entry> entries;
    template <class V>
    void visit(V& v) {
      v("error_code", result.error_code);
      v("error_message", result.error_message);
      v("resource_type", result.resource_type);
      v("resource_name", result.resource_name);
      v("configs", entries);
    }
  };

  std::int32_t throttle_time_ms = 0;
  std::vector<Resource> resources;
  template <class V>
  void visit(V& v) {
    v("throttle_time_ms", throttle_time_ms);
    v("results", resources);
  }
};

struct DescribeConfigsV0Request {
  using Response = DescribeConfigsV0Response;
  DescribeConfigsRequest body;
};

}  // namespace

template <>
Bytes encode_request(const RequestHeader& header, const DescribeConfigsV0Request& request) {
  Bytes out;
  begin_request_frame(header, ApiKey::describe_configs, out);
  Encoder(out, 0, false).message(request.body);
  finish_frame(out, out.size());
  return out;
}

template <>
Result<DecodedResponse<DescribeConfigsV0Response>> decode_response(const Slice& frame, std::int16_t version) {
  const Result<ResponseHead> head = decode_response_header(frame, ApiKey::describe_configs, version);
  if (!head) return fail(head.error());
  DecodedResponse<DescribeConfigsV0Response> response{.correlation_id = head->correlation_id};
  ORDEAL_TRY(Decoder(head->body, version, false, DescribeConfigsResponse::kName).message(response.body));
  return response;
}

}  // namespace ordeal::wire

namespace ordeal::client {

env::Task<Result<wire::DescribeConfigsResponse>> describe_configs(NativeCluster* cluster, NodeId node,
                                                                  wire::DescribeConfigsRequest request,
                                                                  Instant deadline) {
  const auto connection = co_await cluster->connect(node, deadline);
  if (!connection) co_return fail(connection.error());
  if (cluster->highest_version_of(node, wire::ApiKey::describe_configs) != 0)
    co_return co_await cluster->call(node, std::move(request), deadline);
  wire::DescribeConfigsV0Request old{std::move(request)};
  auto decoded = co_await (*connection)->call(std::move(old), 0, deadline);
  if (!decoded) co_return fail(decoded.error());
  wire::DescribeConfigsResponse response;
  for (auto& [result, entries] : decoded->resources) {
    for (auto& [config, is_default] : entries) {
      if (is_default) config.config_source = std::to_underlying(wire::ConfigSource::default_config);
      result.configs.push_back(std::move(config));
    }
    response.results.push_back(std::move(result));
  }
  co_return response;
}

}  // namespace ordeal::client
