ordeal_library(ordeal_workload_common ordeal_client ordeal_history ordeal_env ordeal_base nlohmann_json::nlohmann_json
               ROOMS ../audit ../config ../recording)
