// TLS over any env::Stream.
#pragma once

#include "broker/env/crypto.h"
#include "broker/real/openssl.h"

namespace ordeal::real {

// `ssl` must be in the accept or the connect state.
std::unique_ptr<env::TlsStream> make_tls_stream(openssl::Ssl ssl, std::unique_ptr<env::Stream> transport);

}  // namespace ordeal::real
