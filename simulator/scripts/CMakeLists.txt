# The tests that play every known bug take long: they stand in corpus/, not beside the player.
ordeal_library(ordeal_sim_scenarios ordeal_sim_cluster ordeal_scenario ROOMS corpus)
if(TARGET ordeal_sim_scenarios_test)
  target_link_libraries(ordeal_sim_scenarios_test PRIVATE ordeal_sim_driver)
endif()
