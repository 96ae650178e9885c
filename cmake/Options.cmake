# Flags every target of ours carries (a library of flags, linked by ordeal_library and friends). libstdc++ 12 sorts with a
# buffer that it calls deprecated itself.
add_library(ordeal_flags INTERFACE)
target_include_directories(ordeal_flags INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
target_compile_options(ordeal_flags INTERFACE -Wall -Wextra -Wpedantic -Wnon-virtual-dtor
  -Wno-missing-field-initializers -Wno-deprecated-declarations -fno-omit-frame-pointer)
if(ORDEAL_GCC)
  # GCC does not match the operator new and the operator delete of Asio's coroutine frames, and takes each source of a
  # batch for a header.
  target_compile_options(ordeal_flags INTERFACE -Wshadow=local -Winvalid-pch -Wno-mismatched-new-delete -Wno-subobject-linkage)
else()
  # doctest uses __COUNTER__, and with Clang it includes <ciso646>, which warns that it is obsolete.
  target_compile_options(ordeal_flags INTERFACE -Wshadow -Wno-missing-designated-field-initializers -Wno-c2y-extensions -Wno-cpp)
endif()
# Checksums by the processor's own instructions. On Arm, characters and fractions are computed as on x86: a seed is to
# mean the same world on both.
if(CMAKE_SYSTEM_PROCESSOR MATCHES "^(x86_64|AMD64)$")
  target_compile_options(ordeal_flags INTERFACE -msse4.2)
elseif(CMAKE_SYSTEM_PROCESSOR MATCHES "^(aarch64|arm64)$")
  target_compile_options(ordeal_flags INTERFACE -march=armv8-a+crc -fsigned-char -ffp-contract=off)
endif()
target_compile_definitions(ordeal_flags INTERFACE
  BOOST_ASIO_SEPARATE_COMPILATION BOOST_ASIO_NO_DEPRECATED FMT_SHARED
  ORDEAL_MUTATIONS=$<BOOL:${ORDEAL_MUTATIONS}> ORDEAL_VERSION="${PROJECT_VERSION}")
if(ORDEAL_SANITIZE)
  target_compile_options(ordeal_flags INTERFACE -fsanitize=${ORDEAL_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(ordeal_flags INTERFACE -fsanitize=${ORDEAL_SANITIZE})
endif()
if(ORDEAL_FUZZERS)
  target_compile_options(ordeal_flags INTERFACE -fsanitize=fuzzer-no-link)
endif()
# Both compilers look for ld.lld in the directory that -B names.
find_program(ORDEAL_LLD_22 ld.lld-22 REQUIRED)
file(REAL_PATH ${ORDEAL_LLD_22} linker)
cmake_path(GET linker PARENT_PATH linkers)
add_link_options(-fuse-ld=lld -B${linkers})
# Paths are hashed relative to the source folder, so that another clone's objects fit; messages name whole paths. What a
# source includes is known from its compilation, so nothing is preprocessed once more to look it up. With huge pages
# and a larger heap the compiler takes a seventh less time.
find_program(ORDEAL_CCACHE ccache)
if(ORDEAL_CCACHE)
  set(CMAKE_CXX_COMPILER_LAUNCHER ${CMAKE_COMMAND} -E env
    GLIBC_TUNABLES=glibc.malloc.hugetlb=1:glibc.malloc.top_pad=67108864:glibc.malloc.tcache_count=1000
    CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1 CCACHE_ABSSTDERR=1 CCACHE_DEPEND=1
    CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${ORDEAL_CCACHE})
  set(CMAKE_C_COMPILER_LAUNCHER ${CMAKE_CXX_COMPILER_LAUNCHER})
endif()
