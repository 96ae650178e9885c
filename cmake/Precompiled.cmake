# Precompiles the headers of other libraries for GCC: with and without Asio, at each level of optimization.
#
# CMake's own precompiled headers name the build folder, so no other clone could use what the compiler cache has of
# them. These are compiled by relative paths. Their bytes still differ from run to run, so the cache knows each by the
# checksum of its preprocessed text, in a file beside it.
if(ORDEAL_BATCH EQUAL 1 OR NOT ORDEAL_GCC)  # tools see each file as it is written
  return()
endif()
set(ORDEAL_PRECOMPILED ${CMAKE_BINARY_DIR}/precompiled)
file(MAKE_DIRECTORY ${ORDEAL_PRECOMPILED})
string(TOUPPER ${CMAKE_BUILD_TYPE} type)
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION}")
get_target_property(options ordeal_flags INTERFACE_COMPILE_OPTIONS)
foreach(kind IN ITEMS plain-O0 plain-O1 plain-O2 asio-O0 asio-O1 asio-O2)
  set(out ${ORDEAL_PRECOMPILED}/${kind}.h.gch)
  string(REGEX MATCH "-O." level ${kind})
  set(own ${level} -DFMT_SHARED)
  if(kind MATCHES asio)
    list(APPEND own -DORDEAL_WITH_ASIO -DBOOST_ASIO_SEPARATE_COMPILATION -DBOOST_ASIO_NO_DEPRECATED)
  endif()
  set(header precompiled/${kind}.h)
  configure_file(${CMAKE_CURRENT_LIST_DIR}/precompiled.h ${header} COPYONLY)
  set(compile ${CMAKE_CXX_COMPILER} ${flags} ${options} ${own} -x c++-header ${header})
  add_custom_command(OUTPUT ${out} DEPENDS ${CMAKE_BINARY_DIR}/${header} DEPFILE ${out}.d VERBATIM
    COMMAND ${compile} -MD -MF ${out}.d -MT ${out} -o ${out}
    COMMAND ${compile} -E -P -dD | sha256sum > ${out}.sum)
  add_custom_target(ordeal_precompiled_${kind} DEPENDS ${out})
endforeach()
