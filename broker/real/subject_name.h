// Spells the subject of a certificate. ACLs compare it as text, so every character matters.
#pragma once

#include "broker/base/openssl.h"
#include "broker/env/crypto.h"

namespace ordeal::real {

// Returns nothing if `certificate` is null.
std::optional<env::Subject> subject_of(const X509* certificate);

}  // namespace ordeal::real
