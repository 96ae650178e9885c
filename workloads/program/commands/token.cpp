// `ordeal-workload token KEY_FILE CLAIMS`: signs a JWT for a trial with OAUTHBEARER.
#include <cjose/cjose.h>
#include <fmt/format.h>

#include <fstream>
#include <iterator>
#include <memory>
#include <nlohmann/json.hpp>

#include "broker/base/bytes.h"
#include "workloads/program/commands/commands.h"

namespace ordeal::program {
namespace {

using SigningKey = std::unique_ptr<cjose_jwk_t, decltype(&cjose_jwk_release)>;
constexpr const char* kKeyId = "ordeal";

nlohmann::json key_to_json(const SigningKey& key, bool with_private_part) {
  const std::unique_ptr<char, cjose_dealloc_fn_t> text(cjose_jwk_to_json(key.get(), with_private_part, nullptr),
                                                       cjose_get_dealloc());
  return nlohmann::json::parse(text.get());
}

SigningKey load_or_generate_key(const std::string& path) {
  if (std::ifstream file(path); file) {
    const std::string text(std::istreambuf_iterator<char>(file), {});
    return {cjose_jwk_import(text.data(), text.size(), nullptr), cjose_jwk_release};
  }
  SigningKey key(cjose_jwk_create_RSA_random(2048, nullptr, 0, nullptr), cjose_jwk_release);
  if (key && !(std::ofstream(path) << key_to_json(key, true) << std::flush)) key.reset();
  return key;
}

}  // namespace

int run_token(const std::string& key_file, const std::string& claims) {
  const SigningKey key = load_or_generate_key(key_file);
  const std::unique_ptr<cjose_header_t, decltype(&cjose_header_release)> header(cjose_header_new(nullptr),
                                                                                cjose_header_release);
  cjose_header_set(header.get(), CJOSE_HDR_ALG, CJOSE_HDR_ALG_RS256, nullptr);
  cjose_header_set(header.get(), CJOSE_HDR_KID, kKeyId, nullptr);
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> signed_claims(
      key ? cjose_jws_sign(key.get(), header.get(), as_bytes(claims).data(), claims.size(), nullptr) : nullptr,
      cjose_jws_release);
  const char* token = nullptr;
  if (!signed_claims || !cjose_jws_export(signed_claims.get(), &token, nullptr)) {
    fmt::print(stderr, "{} is not usable as a signing key\n", key_file);
    return kExitUsage;
  }
  nlohmann::json public_key = key_to_json(key, false);
  public_key.update({{"kid", kKeyId}, {"use", "sig"}, {"alg", "RS256"}});
  fmt::print("{}\n", nlohmann::json{{"token", token}, {"keys", nlohmann::json::array({public_key})}}.dump());
  return 0;
}

}  // namespace ordeal::program
