ordeal_library(ordeal_sim_driver ordeal_sim_swarm ordeal_sim_shrink ordeal_sim_scenarios ordeal_scenario)
ordeal_program(ordeal-sim main.cpp ordeal_sim_driver)
# A simulation spends a sixth of its time in the C library's allocator.
find_library(ORDEAL_MIMALLOC mimalloc)
if(ORDEAL_MIMALLOC AND NOT ORDEAL_SANITIZE)
  target_link_libraries(ordeal-sim PRIVATE ${ORDEAL_MIMALLOC})
endif()
