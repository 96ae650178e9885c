# GCC 16 builds Ordeal. Clang 22 builds the presets for sanitizers, libFuzzer and arm64, and the flags for clang-tidy.
set(ORDEAL_OLDEST_GNU 16)
set(ORDEAL_OLDEST_Clang 22)
if(NOT CMAKE_CXX_COMPILER_VERSION VERSION_GREATER_EQUAL "${ORDEAL_OLDEST_${CMAKE_CXX_COMPILER_ID}}")
  message(FATAL_ERROR "${CMAKE_CXX_COMPILER} is version ${CMAKE_CXX_COMPILER_VERSION}, but Ordeal needs GCC ${ORDEAL_OLDEST_GNU} or "
                      "Clang ${ORDEAL_OLDEST_Clang}: put a newer g++ first on the PATH")
endif()
string(COMPARE EQUAL ${CMAKE_CXX_COMPILER_ID} GNU ORDEAL_GCC)

set(CMAKE_C_STANDARD 23)
set(CMAKE_CXX_STANDARD 23)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_CXX_SCAN_FOR_MODULES OFF)  # there are none; newer CMake would want clang-scan-deps
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)
if(NOT CMAKE_BUILD_TYPE)
  set(CMAKE_BUILD_TYPE RelWithDebInfo)
endif()
# Assertions are ours (CHECK) and stay on in every build, so NDEBUG changes nothing we rely on.
# -g1: line tables only; full debug info doubles link time and disk on small machines.
set(CMAKE_CXX_FLAGS_RELWITHDEBINFO "-O2 -g1")
set(CMAKE_CXX_FLAGS_RELEASE "-O2")
