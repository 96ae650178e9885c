# Precompiles the headers of other libraries: with and without Asio.
#
# CMake's own precompiled headers name the build folder, so no other clone could use what the compiler cache has of
# them. These are read from standard input and name no path of ours. Their bytes still differ from run to run, so the
# cache knows each by the checksum of its preprocessed text, in a file beside it.
if(ORDEAL_BATCH EQUAL 1)  # tools see each file as it is written
  return()
endif()
set(ORDEAL_PRECOMPILED ${CMAKE_BINARY_DIR}/precompiled)
file(MAKE_DIRECTORY ${ORDEAL_PRECOMPILED})
string(TOUPPER ${CMAKE_BUILD_TYPE} type)
separate_arguments(flags UNIX_COMMAND "${CMAKE_CXX_FLAGS} ${CMAKE_CXX_FLAGS_${type}} ${CMAKE_CXX23_STANDARD_COMPILE_OPTION}")
if(CMAKE_CROSSCOMPILING)
  list(APPEND flags --target=${CMAKE_CXX_COMPILER_TARGET} --sysroot=${CMAKE_SYSROOT})
endif()
get_target_property(options ordeal_flags INTERFACE_COMPILE_OPTIONS)
foreach(kind IN ITEMS plain asio)
  set(out ${ORDEAL_PRECOMPILED}/${kind}.pch)
  set(own "")
  if(kind MATCHES asio)
    list(APPEND own -DORDEAL_WITH_ASIO -DBOOST_ASIO_SEPARATE_COMPILATION -DBOOST_ASIO_NO_DEPRECATED)
  endif()
  add_custom_command(OUTPUT ${out} DEPENDS ${CMAKE_CURRENT_LIST_DIR}/precompiled.h DEPFILE ${out}.d WORKING_DIRECTORY / VERBATIM
    COMMAND ${CMAKE_CXX_COMPILER} ${flags} ${options} ${own} -fpch-instantiate-templates -Xclang -fno-pch-timestamp
            -MD -MF ${out}.d -x c++-header - -o ${out} < ${CMAKE_CURRENT_LIST_DIR}/precompiled.h
    COMMAND ${CMAKE_CXX_COMPILER} ${flags} ${options} ${own} -E -dD -x c++-header - < ${CMAKE_CURRENT_LIST_DIR}/precompiled.h
            | sha256sum > ${out}.sum)
  add_custom_target(ordeal_precompiled_${kind} DEPENDS ${out})
endforeach()
