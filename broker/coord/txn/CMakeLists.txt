ordeal_library(ordeal_coord_txn ordeal_coord ordeal_channel ordeal_replica ordeal_meta ordeal_wire ordeal_env ordeal_mutation ordeal_base)
# The movers are tested against brokers that a test scripts, in the simulated world.
if(TARGET ordeal_coord_txn_test)
  target_link_libraries(ordeal_coord_txn_test PRIVATE ordeal_sim_lib)
endif()
