// Issues certificates for test clusters.
#pragma once

#include <string>
#include <vector>

#include "broker/base/openssl.h"
#include "broker/base/result.h"

namespace ordeal::real {

// An authority whose key exists only in this object.
class CertificateAuthority {
 public:
  CertificateAuthority();
  [[nodiscard]] std::string certificate_pem() const;
  // Returns a new private key and its certificate, which is valid for servers and clients. `hosts` are names or
  // addresses.
  [[nodiscard]] Result<std::string> issue_pem(const std::string& common_name,
                                              const std::vector<std::string>& hosts) const;

 private:
  openssl::Key key_;
  openssl::Certificate certificate_;
};

// Writes ca.pem, broker.pem (CN=broker, for `hosts`) and client.pem (CN=client) into an existing directory.
Status write_test_certificates(const std::string& directory, const std::vector<std::string>& hosts);

}  // namespace ordeal::real
