ordeal_library(ordeal_server ordeal_coord_group ordeal_coord_share ordeal_coord_txn ordeal_coord ordeal_balance ordeal_security ordeal_channel ordeal_replica ordeal_log ordeal_meta ordeal_kv ordeal_wire ordeal_env ordeal_mutation ordeal_base ROOMS authorization handlers)
# Connections and whole brokers are tested in the simulated world.
if(TARGET ordeal_server_test)
  target_link_libraries(ordeal_server_test PRIVATE ordeal_sim_lib)
endif()
