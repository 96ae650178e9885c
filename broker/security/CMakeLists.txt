ordeal_library(ordeal_security ordeal_wire ordeal_env ordeal_base OpenSSL::Crypto nlohmann_json::nlohmann_json
               ${PC_cjose_LINK_LIBRARIES} ${PC_re2_LINK_LIBRARIES})
ordeal_fuzzer(ordeal_security_fuzz security_fuzz.cpp ordeal_security)
