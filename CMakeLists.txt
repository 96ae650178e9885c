# One library target per directory. The dependencies between them (docs/internals/architecture.md) are
# enforced twice: by the link lines here and by scripts/tests over the include graph.
cmake_minimum_required(VERSION 4.4)

# The Python package declares the version.
set(ORDEAL_VERSION_FILE "${CMAKE_CURRENT_SOURCE_DIR}/scripts/ordeal/__init__.py")
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS "${ORDEAL_VERSION_FILE}")
file(STRINGS "${ORDEAL_VERSION_FILE}" ORDEAL_VERSION_LINE REGEX "^__version__ = ")
string(REGEX MATCH "[0-9]+\\.[0-9]+\\.[0-9]+" ORDEAL_RELEASE "${ORDEAL_VERSION_LINE}")
project(ordeal VERSION ${ORDEAL_RELEASE} LANGUAGES C CXX)

include(cmake/Compiler.cmake)

option(ORDEAL_MUTATIONS "Compile the named bug switches in (bench builds turn this off)" ON)
option(ORDEAL_FUZZERS "Build the libFuzzer targets" OFF)
set(ORDEAL_SANITIZE "" CACHE STRING "Sanitizers, as for -fsanitize= (address,undefined or thread)")
include(cmake/Options.cmake)
include(cmake/Dependencies.cmake)
include(cmake/Batches.cmake)
include(cmake/Precompiled.cmake)
include(cmake/Targets.cmake)

enable_testing()
foreach(folder IN ITEMS
    broker/base broker/env broker/mutation broker/balance broker/wire broker/channel broker/security broker/log broker/kv broker/meta broker/replica broker/coord
    broker/server broker/real broker/simulated workloads/history workloads/client workloads/real workloads/adapter workloads/watch workloads/probes workloads/host workloads/app workloads/script workloads/program workloads/load checker/formats checker/linear checker/cycles checker/models checker/live checker
    faults/plan faults/scenario faults/requests faults/real testbroker simulator)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
include(cmake/Edges.cmake)
get_property(tests GLOBAL PROPERTY ORDEAL_TESTS)
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/tests.txt CONTENT "${tests}" @ONLY)
