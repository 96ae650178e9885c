// OpenSSL reads from and writes to two buffers, and never blocks. Only read_some() refills the input and only write()
// sends the output, so one read and one write may be outstanding together. What a read adds to the output, such as the
// response to a key update, is sent with the next write.
#include "broker/real/tls_stream.h"

#include <fmt/format.h>

#include <algorithm>
#include <utility>

#include "broker/base/check.h"
#include "broker/real/subject_name.h"

namespace ordeal::real {
namespace {

constexpr std::size_t kIdleInput = 2 << 10;
constexpr std::size_t kBusyInput = 256 << 10;
constexpr std::size_t kOutputChunk = 256 << 10;
constexpr std::size_t kRecordMax = SSL3_RT_MAX_PACKET_SIZE;

class OpenSslStream final : public env::TlsStream {
 public:
  OpenSslStream(openssl::Ssl ssl, std::unique_ptr<env::Stream> transport)
      : transport_(std::move(transport)), ssl_(std::move(ssl)) {
    BIO* bio = BIO_new(buffer_method());
    ORDEAL_CHECK(bio != nullptr);
    BIO_set_data(bio, this);
    BIO_set_init(bio, 1);
    SSL_set_bio(ssl_.get(), bio, bio);
  }

  env::Task<Result<std::optional<env::Subject>>> handshake() override {
    for (bool first = true;; first = false) {
      ERR_clear_error();
      const int result = SSL_do_handshake(ssl_.get());
      const Status progress = result == 1 ? Status{} : wants_input(result);
      const Status sent = co_await send_output();  // after a failure, this is the alert
      if (!progress) co_return fail(progress.error());
      if (!sent) co_return fail(sent.error());
      if (result == 1) co_return subject_of(SSL_get0_peer_certificate(ssl_.get()));
      ORDEAL_CO_TRY(co_await receive_input());
      if (first && unread_.front() != SSL3_RT_HANDSHAKE && unread_.front() != SSL3_RT_ALERT)
        co_return fail(Errc::invalid_argument, "this side uses TLS, but the peer does not");
    }
  }

  env::Task<Result<std::size_t>> read_some(MutableByteView buffer) override {
    while (true) {
      ERR_clear_error();
      std::size_t total = 0;
      std::size_t count = 0;
      while (total < buffer.size() && SSL_read_ex(ssl_.get(), &buffer[total], buffer.size() - total, &count) == 1)
        total += count;
      if (total > 0) co_return total;
      ORDEAL_CO_TRY(wants_input(0));
      if (unsent_ > 2 * kOutputChunk) co_return fail(Errc::corrupt, "TLS: the peer does not read its responses");
      ORDEAL_CO_TRY(co_await receive_input());
    }
  }

  void expect(std::size_t bytes) override { expected_ = bytes; }

  env::Task<Status> write(std::span<const ByteView> parts) override {
    for (ByteView part : parts) {
      while (!part.empty()) {
        const ByteView chunk = part.first(std::min(part.size(), kOutputChunk));
        if (chunk.size() > kRecordMax) reserve_output(2 * kOutputChunk + kRecordMax);
        std::size_t count = 0;
        if (SSL_write_ex(ssl_.get(), chunk.data(), chunk.size(), &count) != 1)
          co_return fail(Errc::closed, "TLS: " + openssl::take_error());
        part = part.subspan(count);
        if (unsent_ >= kOutputChunk) ORDEAL_CO_TRY(co_await send_output());
      }
    }
    co_return co_await send_output();
  }

  // Kafka's frames have lengths, so a missing close_notify hides no truncation.
  void close() override { transport_->close(); }
  [[nodiscard]] Endpoint peer() const override { return transport_->peer(); }
  [[nodiscard]] Endpoint local() const override { return transport_->local(); }

 private:
  static OpenSslStream& owner(BIO* bio) { return *static_cast<OpenSslStream*>(BIO_get_data(bio)); }

  static const BIO_METHOD* buffer_method() {
    static const BIO_METHOD* const method = [] {
      BIO_METHOD* made = BIO_meth_new(BIO_TYPE_SOURCE_SINK, "buffers");
      BIO_meth_set_read_ex(made, [](BIO* bio, char* to, std::size_t size, std::size_t* count) {
        ByteView& unread = owner(bio).unread_;
        *count = std::min(size, unread.size());
        std::copy_n(as_text(unread).begin(), *count, to);  // libstdc++ 12's ranges::copy would copy single bytes
        unread = unread.subspan(*count);
        BIO_clear_retry_flags(bio);
        if (*count == 0) BIO_set_retry_read(bio);
        return *count == 0 ? 0 : 1;
      });
      BIO_meth_set_write_ex(made, [](BIO* bio, const char* from, std::size_t size, std::size_t* count) {
        OpenSslStream& stream = owner(bio);
        if (stream.unsent_ + size > stream.output_.size()) stream.reserve_output(2 * stream.unsent_ + size);
        std::copy_n(as_bytes({from, size}).data(), size, stream.output_.data() + stream.unsent_);
        stream.unsent_ += size;
        *count = size;
        return 1;
      });
      BIO_meth_set_ctrl(made, [](BIO*, int command, long, void*) { return command == BIO_CTRL_FLUSH ? 1L : 0L; });
      return made;
    }();
    return method;
  }

  // Returns an error unless the call that returned `result` merely needs more input.
  Status wants_input(int result) {
    const int error = SSL_get_error(ssl_.get(), result);
    if (error == SSL_ERROR_WANT_READ) return {};
    if (error == SSL_ERROR_ZERO_RETURN) return fail(Errc::closed, peer().to_string() + ": closed by the peer");
    std::string reason = openssl::take_error();
    if (const auto verified = SSL_get_verify_result(ssl_.get()); verified != X509_V_OK)
      reason = fmt::format("the peer's certificate was rejected: {}", X509_verify_cert_error_string(verified));
    return fail(Errc::invalid_argument, "TLS: " + reason);
  }

  env::Task<Status> receive_input() {
    ORDEAL_CHECK(unread_.empty());
    const std::size_t size = expected_ > 0 || more_pending_ ? kBusyInput : kIdleInput;
    if (input_.size() != size) input_ = Buffer(size);
    // OpenSSL may already hold most of one record.
    transport_->expect(std::min(expected_ - std::min(expected_, kRecordMax), size));
    const Result<std::size_t> count = co_await transport_->read_some(input_);
    if (!count) co_return fail(count.error());
    more_pending_ = *count == size;
    unread_ = ByteView(input_).first(*count);
    co_return Status{};
  }

  void reserve_output(std::size_t size) {
    if (size <= output_.size()) return;
    Buffer larger(size);
    std::copy_n(output_.data(), unsent_, larger.data());
    output_ = std::move(larger);
  }

  env::Task<Status> send_output() {
    if (unsent_ == 0) co_return Status{};
    const Buffer sending = std::exchange(output_, Buffer(0));
    co_return co_await transport_->write_all(ByteView(sending).first(std::exchange(unsent_, 0)));
  }

  std::unique_ptr<env::Stream> transport_;
  openssl::Ssl ssl_;
  Buffer input_{kIdleInput};
  ByteView unread_;  // a part of input_
  bool more_pending_ = false;
  std::size_t expected_ = 0;
  Buffer output_{0};  // from the block cache, because new pages would have to be faulted in
  std::size_t unsent_ = 0;
};

}  // namespace

std::unique_ptr<env::TlsStream> make_tls_stream(openssl::Ssl ssl, std::unique_ptr<env::Stream> transport) {
  return std::make_unique<OpenSslStream>(std::move(ssl), std::move(transport));
}

}  // namespace ordeal::real
