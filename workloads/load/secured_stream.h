// A blocking connection with the TLS and SASL settings that the harness provides. Each call is handed to another
// thread, so plaintext measurements do not use it.
#pragma once

#include <memory>
#include <string>

#include "broker/env/network.h"

namespace ordeal::load {

class SecuredStream {
 public:
  static bool required();
  // Returns null if the connection or the login fails. `timeout` also applies to each read and write.
  static std::unique_ptr<SecuredStream> connect(const std::string& address, Duration timeout);

  explicit SecuredStream(Duration timeout) : timeout_(timeout) {}
  ~SecuredStream();
  SecuredStream(const SecuredStream&) = delete;
  SecuredStream& operator=(const SecuredStream&) = delete;

  Status write(ByteView bytes);
  Status read(MutableByteView into);

 private:
  env::Task<Status> open(Endpoint to);
  env::Task<Status> in_time(env::Task<Status> work);

  Duration timeout_;
  std::unique_ptr<env::Stream> stream_;
};

}  // namespace ordeal::load
