// TLS over any env::Stream.
#pragma once

#include "broker/base/openssl.h"
#include "broker/env/crypto.h"

namespace ordeal::real {

// `ssl` must be in the accept or the connect state.
std::unique_ptr<env::TlsStream> make_tls_stream(openssl::Ssl ssl, std::unique_ptr<env::Stream> transport);

}  // namespace ordeal::real
