ordeal_library(ordeal_nemesis_lib ordeal_scenario ordeal_wire ordeal_base nlohmann_json::nlohmann_json ROOMS messages)
ordeal_program(ordeal-nemesis main.cpp ordeal_nemesis_lib)
if(BUILD_TESTING)
  find_package(Python3 COMPONENTS Interpreter REQUIRED)
  add_test(NAME nemesis_integration
    COMMAND ${Python3_EXECUTABLE} ${CMAKE_CURRENT_SOURCE_DIR}/nemesis_test.py $<TARGET_FILE:ordeal-nemesis>)
  set_tests_properties(nemesis_integration PROPERTIES TIMEOUT 120 SKIP_RETURN_CODE 77 RUN_SERIAL TRUE)
endif()
