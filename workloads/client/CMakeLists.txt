ordeal_library(ordeal_client ordeal_channel ordeal_wire ordeal_env ordeal_mutation ordeal_history Boost::context PkgConfig::PC_rdkafka ROOMS native)
# The native client is tested in the simulated world, against a broker that the test scripts.
if(TARGET ordeal_client_test)
  target_link_libraries(ordeal_client_test PRIVATE ordeal_sim_lib)
endif()
add_subdirectory(native/world)
