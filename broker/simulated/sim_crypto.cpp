#include "broker/simulated/sim_crypto.h"

#include <algorithm>
#include <array>

#include "broker/base/config_text.h"

namespace ordeal::sim {
namespace {

constexpr std::string_view kHello = "\x16\x03";
constexpr std::size_t kHelloSize = 128;  // the mark, the keystore and spaces

class ModelledTls final : public env::TlsStream {
 public:
  ModelledTls(env::TlsOptions options, std::unique_ptr<env::Stream> transport, std::string host)
      : options_(std::move(options)), transport_(std::move(transport)), host_(std::move(host)) {}

  env::Task<Result<std::optional<env::Subject>>> handshake() override {
    using Verify = env::TlsOptions::Verify;
    std::string hello = std::string(kHello) + options_.keys.content;
    hello.resize(kHelloSize, ' ');
    ORDEAL_CO_TRY(co_await transport_->write_all(as_bytes(hello)));
    std::array<std::uint8_t, kHelloSize> received{};
    ORDEAL_CO_TRY(co_await transport_->read_exact(received));
    if (!as_text(received).starts_with(kHello)) co_return config_text::wrong("TLS: the peer does not use it");
    const std::vector<std::string> certificate = config_text::split(as_text(received).substr(kHello.size()), '|');
    if (options_.verify == Verify::none || (options_.verify == Verify::requested && certificate.empty()))
      co_return std::nullopt;
    const bool valid = certificate.size() == 3 &&
                       std::ranges::count(config_text::split(options_.trusted.content, ','), certificate[1]) > 0 &&
                       (options_.server || !options_.verify_host || certificate[2] == host_);
    if (!valid) co_return config_text::wrong("TLS: the peer's certificate was rejected");
    co_return env::Subject{certificate[0], certificate[0]};
  }

  env::Task<Result<std::size_t>> read_some(MutableByteView buffer) override { return transport_->read_some(buffer); }
  env::Task<Status> write(std::span<const ByteView> parts) override { return transport_->write(parts); }
  void close() override { transport_->close(); }
  [[nodiscard]] Endpoint peer() const override { return transport_->peer(); }
  [[nodiscard]] Endpoint local() const override { return transport_->local(); }

 private:
  env::TlsOptions options_;
  std::unique_ptr<env::Stream> transport_;
  std::string host_;
};

class ModelledContext final : public env::TlsContext {
 public:
  explicit ModelledContext(env::TlsOptions options) : options_(std::move(options)) {}
  [[nodiscard]] std::unique_ptr<env::TlsStream> wrap(std::unique_ptr<env::Stream> stream,
                                                     const std::string& host) const override {
    return std::make_unique<ModelledTls>(options_, std::move(stream), host);
  }

 private:
  env::TlsOptions options_;
};

}  // namespace

Result<std::shared_ptr<const env::TlsContext>> SimCrypto::make_context(const env::TlsOptions& options) {
  if (options.keys.content.size() > kHelloSize - kHello.size())
    return config_text::wrong(options.keys.name + ": a simulated keystore must be SUBJECT|ISSUER|HOST");
  return std::make_shared<const ModelledContext>(options);
}

Result<std::string> SimCrypto::download(const std::string& url) {
  return fail(Errc::unsupported, url + ": a simulation has no HTTP server");
}

Bytes SimCrypto::random_bytes(std::size_t count) {
  Bytes bytes(count);
  std::ranges::generate(bytes, [this] { return static_cast<std::uint8_t>(random_.next()); });
  return bytes;
}

}  // namespace ordeal::sim
