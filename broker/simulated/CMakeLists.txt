set(ORDEAL_BATCH ${ORDEAL_SMALL_BATCH})
add_subdirectory(messages)
ordeal_library(ordeal_sim_lib ordeal_sim_messages ordeal_wire ordeal_meta ordeal_kv ordeal_env)
