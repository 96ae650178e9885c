# Edge coverage of the broker's own functions, by which `ordeal sim --budget` steers. An edge costs one or two instructions.
# Builds for benchmarks have no mutations and therefore no coverage, and sanitizers bring their own callbacks.
if(NOT ORDEAL_MUTATIONS OR ORDEAL_SANITIZE)
  target_compile_definitions(ordeal_mutation PRIVATE ORDEAL_EDGES=0)
  return()
endif()
target_compile_definitions(ordeal_mutation PRIVATE ORDEAL_EDGES=1)

set(prefixes "")
foreach(namespace IN ITEMS 3log 4meta 7replica 5coord 6server)
  foreach(mangled IN ITEMS _ZN _ZNK _ZZN _ZZNK)  # functions, const methods, and the lambdas within both
    list(APPEND prefixes ${mangled}6ordeal${namespace})
  endforeach()
endforeach()

# The paths in the options are relative, so that the compiler cache serves other clones.
if(ORDEAL_GCC)
  list(JOIN prefixes "|" functions)
  set(functions "(${functions})")
  execute_process(COMMAND ${CMAKE_CXX_COMPILER} -print-prog-name=as OUTPUT_VARIABLE assembler OUTPUT_STRIP_TRAILING_WHITESPACE
                  COMMAND_ERROR_IS_FATAL ANY)
  # GCC silently skips an assembler that is not executable, and a copy of the sources may have lost that permission.
  configure_file(${CMAKE_CURRENT_LIST_DIR}/edges-as.in edges/as @ONLY
                 FILE_PERMISSIONS OWNER_READ OWNER_WRITE OWNER_EXECUTE GROUP_READ GROUP_EXECUTE WORLD_READ WORLD_EXECUTE)
  set(options -fsanitize-coverage=trace-pc -Bedges/)
else()
  list(JOIN prefixes "*\nfun:" functions)
  file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/edges.txt CONTENT "src:*.cpp\nfun:@functions@*\n" @ONLY)
  set(options -fsanitize-coverage=inline-bool-flag,pc-table -fsanitize-coverage-allowlist=edges.txt)
endif()
foreach(library IN ITEMS log meta replica coord coord_group coord_share coord_txn server)
  target_compile_options(ordeal_${library} PRIVATE ${options})
endforeach()
