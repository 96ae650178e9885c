# ordeal_library(NAME DEPS... [ROOMS folder...] [WITHOUT file...])
#                                   every .cpp of the folder but tests, mains, fuzzers and benches;
#                                   plus NAME_test from *_test.cpp.
#                                   ROOMS: folders in it whose files belong to the same library.
#                                   WITHOUT: files of those folders that belong to another library.
# ordeal_test(NAME DEPS... SOURCES file...)  a doctest program; ctest knows its cases one by one, and tests.txt of the
#                                   build folder says which file's cases it has
# ordeal_program(NAME SOURCE DEPS...)
# ordeal_fuzzer(NAME SOURCE DEPS...)  only with ORDEAL_FUZZERS=ON
# ordeal_proto(TARGET FILE...)      generated into build/generated/<same folder>
include(CTest)

# The runner of every test program, compiled once.
if(BUILD_TESTING)
  add_library(ordeal_doctest_main OBJECT ${CMAKE_SOURCE_DIR}/broker/base/doctest_main.cpp)
  target_link_libraries(ordeal_doctest_main PUBLIC ordeal_flags doctest::doctest)
  target_compile_options(ordeal_doctest_main PRIVATE ${ORDEAL_FLAGS_light})
endif()

function(ordeal_test name)
  cmake_parse_arguments(PARSE_ARGV 1 own "" "" "SOURCES")
  set(ORDEAL_BATCH ${ORDEAL_SMALL_BATCH})
  ordeal_batches(batches ${name} ${own_SOURCES})
  add_executable(${name} ${batches})
  target_link_libraries(${name} PRIVATE ordeal_doctest_main ${own_UNPARSED_ARGUMENTS})
  string(REGEX REPLACE "_test$" "" prefix ${name})
  set(cases ${CMAKE_CURRENT_BINARY_DIR}/${name}_cases.cmake)
  add_custom_command(TARGET ${name} POST_BUILD BYPRODUCTS ${cases} VERBATIM
    COMMAND ${CMAKE_COMMAND} -DPROGRAM=$<TARGET_FILE:${name}> -DPREFIX=${prefix} -DFOLDER=${CMAKE_SOURCE_DIR} -DOUT=${cases}
            "-DEMULATOR=${CMAKE_CROSSCOMPILING_EMULATOR}" -P ${CMAKE_SOURCE_DIR}/cmake/ListTests.cmake)
  file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${name}_include.cmake "include(${cases} OPTIONAL)\n")
  set_property(DIRECTORY APPEND PROPERTY TEST_INCLUDE_FILES ${CMAKE_CURRENT_BINARY_DIR}/${name}_include.cmake)
  file(RELATIVE_PATH program ${CMAKE_BINARY_DIR} ${CMAKE_CURRENT_BINARY_DIR}/${name})
  foreach(source IN LISTS own_SOURCES)
    file(RELATIVE_PATH source ${CMAKE_SOURCE_DIR} ${source})
    set_property(GLOBAL APPEND_STRING PROPERTY ORDEAL_TESTS "${program} ${source}\n")
  endforeach()
endfunction()

function(ordeal_library name)
  cmake_parse_arguments(PARSE_ARGV 1 own "" "" "ROOMS;WITHOUT")
  set(patterns ${CMAKE_CURRENT_SOURCE_DIR}/*.cpp)
  foreach(room IN LISTS own_ROOMS)
    list(APPEND patterns ${CMAKE_CURRENT_SOURCE_DIR}/${room}/*.cpp)
  endforeach()
  file(GLOB sources CONFIGURE_DEPENDS ${patterns})
  list(FILTER sources EXCLUDE REGEX "(_test|_fuzz|_bench|main)\\.cpp$")
  if(own_WITHOUT)
    list(REMOVE_ITEM sources ${own_WITHOUT})
  endif()
  if(NOT sources)  # headers only (so far): a target must still exist to be linked
    file(WRITE ${CMAKE_CURRENT_BINARY_DIR}/${name}_empty.cpp "")
    set(sources ${CMAKE_CURRENT_BINARY_DIR}/${name}_empty.cpp)
  endif()
  ordeal_batches(batches ${name} ${sources})
  add_library(${name} STATIC ${batches})
  ordeal_link_optimized_first(${name} ${batches})
  target_link_libraries(${name} PUBLIC ordeal_flags ${own_UNPARSED_ARGUMENTS})
  file(GLOB tests CONFIGURE_DEPENDS ${patterns})
  list(FILTER tests INCLUDE REGEX "_test\\.cpp$")
  if(tests AND BUILD_TESTING)
    ordeal_test(${name}_test ${name} SOURCES ${tests})
  endif()
endfunction()

function(ordeal_program name source)
  if(NOT EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${source})
    message(WARNING "${name}: ${source} is missing, the program is left out")
    return()
  endif()
  set(ORDEAL_BATCH 1)
  ordeal_batches(compiled ${name} ${CMAKE_CURRENT_SOURCE_DIR}/${source})
  add_executable(${name} ${compiled})
  target_link_libraries(${name} PRIVATE ordeal_flags ${ARGN})
  set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/bin)
endfunction()

function(ordeal_fuzzer name source)
  if(ORDEAL_FUZZERS AND EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${source})
    add_executable(${name} ${source})
    target_link_libraries(${name} PRIVATE ordeal_flags ${ARGN})
    target_link_options(${name} PRIVATE -fsanitize=fuzzer)
    set_target_properties(${name} PROPERTIES RUNTIME_OUTPUT_DIRECTORY ${CMAKE_BINARY_DIR}/fuzz)
  endif()
endfunction()

function(ordeal_proto target)
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(out ${CMAKE_BINARY_DIR}/generated/${folder})
  file(MAKE_DIRECTORY ${out})
  foreach(file IN LISTS ARGN)
    get_filename_component(stem ${file} NAME_WE)
    add_custom_command(
      OUTPUT ${out}/${stem}.pb.cc ${out}/${stem}.pb.h
      COMMAND protobuf::protoc --cpp_out=${CMAKE_BINARY_DIR}/generated -I${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR}/${file}
      DEPENDS ${CMAKE_CURRENT_SOURCE_DIR}/${file} VERBATIM)
    target_sources(${target} PRIVATE ${out}/${stem}.pb.cc)
    set_source_files_properties(${out}/${stem}.pb.cc PROPERTIES COMPILE_OPTIONS "-w")
    ordeal_optimize(${out}/${stem}.pb.cc none)
    ordeal_link_optimized_first(${target} ${out}/${stem}.pb.cc)
    # A header-only handle so that dependents wait for the generator.
    add_custom_target(${target}_${stem}_proto DEPENDS ${out}/${stem}.pb.h)
    add_dependencies(${target} ${target}_${stem}_proto)
  endforeach()
  target_link_libraries(${target} PUBLIC protobuf::libprotobuf)
endfunction()
