# The workloads are small, and one library: so they are compiled in two batches instead of six.
file(GLOB rooms CONFIGURE_DEPENDS RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} ${CMAKE_SOURCE_DIR}/workloads/*/trial.toml)
list(TRANSFORM rooms REPLACE "/trial.toml" "")
ordeal_library(ordeal_workload_kinds ordeal_workload_common ordeal_client ordeal_history ordeal_env ordeal_base
               ROOMS ${rooms})
add_subdirectory(commands)
ordeal_program(ordeal-workload main.cpp ordeal_workload_commands)
