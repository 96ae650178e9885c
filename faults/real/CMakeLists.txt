# The test broker links only the message proxy, which needs neither FUSE nor YAML.
set(of_proxy companion netlink netns process_tree loopback/admission loopback/links loopback/owners
  messages/carrier messages/conversation messages/fetch_tap messages/interception messages/lane messages/rules messages/session
  messages/tls)
list(TRANSFORM of_proxy REPLACE ".+" "${CMAKE_CURRENT_SOURCE_DIR}/\\0.cpp")
ordeal_batches(batches ordeal_proxy ${of_proxy})
add_library(ordeal_proxy STATIC ${batches})
target_link_libraries(ordeal_proxy PUBLIC ordeal_flags ordeal_requests OpenSSL::SSL)

ordeal_library(ordeal_nemesis_lib ordeal_proxy ordeal_scenario ordeal_wire ordeal_base nlohmann_json::nlohmann_json ${PC_fuse3_LINK_LIBRARIES}
  ROOMS messages kinds links disks clocks limits loopback WITHOUT ${of_proxy})
ordeal_program(ordeal-nemesis main.cpp ordeal_nemesis_lib)
# It is loaded into other people's programs, so it needs only the C library, and gets no sanitizer.
add_library(ordeal-clock SHARED clocks/preload/preload.cpp)
target_include_directories(ordeal-clock PRIVATE ${CMAKE_SOURCE_DIR})
target_compile_options(ordeal-clock PRIVATE -O2 -Wall -Wextra -fno-exceptions -U_FORTIFY_SOURCE)
# Without the C library at link time, its symbols have no versions, so a container's older one satisfies them.
target_link_options(ordeal-clock PRIVATE -nostdlib++ -nolibc -Wl,--as-needed)
set_target_properties(ordeal-clock PROPERTIES LIBRARY_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
add_dependencies(ordeal-nemesis ordeal-clock)
