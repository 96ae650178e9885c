set(ORDEAL_BATCH ${ORDEAL_SMALL_BATCH})
set(ORDEAL_DRAFT OFF)  # its tests search, and would take ten times as long
ordeal_library(ordeal_linear ordeal_formats ordeal_base nlohmann_json::nlohmann_json Threads::Threads)
