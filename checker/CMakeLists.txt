# promises.json is the guarantee matrix. It is embedded in the binary, so ordeal-check needs no other file.
set(promises_cpp ${CMAKE_BINARY_DIR}/generated/checker/promises_data.cpp)
add_custom_command(
  OUTPUT ${promises_cpp}
  COMMAND ${CMAKE_COMMAND} -DIN=${CMAKE_CURRENT_SOURCE_DIR}/properties/promises.json -DOUT=${promises_cpp}
          -P ${CMAKE_CURRENT_SOURCE_DIR}/properties/embed.cmake
  DEPENDS properties/promises.json properties/embed.cmake VERBATIM)
ordeal_library(ordeal_checker ordeal_history ordeal_base nlohmann_json::nlohmann_json Threads::Threads ROOMS allowances evidence properties properties/checks verdict)
target_sources(ordeal_checker PRIVATE ${promises_cpp})
add_subdirectory(command)
add_subdirectory(audit)
