# Edge coverage of the broker's own functions, by which `ordeal sim --budget` steers. An edge costs a load and a branch.
# Builds for benchmarks have no mutations and therefore no coverage, and sanitizers bring their own callbacks.
if(NOT ORDEAL_MUTATIONS OR ORDEAL_SANITIZE OR NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  target_compile_definitions(ordeal_mutation PRIVATE ORDEAL_EDGES=0)
  return()
endif()
target_compile_definitions(ordeal_mutation PRIVATE ORDEAL_EDGES=1)

set(allowed "src:*.cpp\n")
foreach(namespace IN ITEMS 3log 4meta 7replica 5coord 6server)
  foreach(mangled IN ITEMS _ZN _ZNK _ZZN _ZZNK)  # functions, const methods, and the lambdas within both
    string(APPEND allowed "fun:${mangled}6ordeal${namespace}*\n")
  endforeach()
endforeach()
file(CONFIGURE OUTPUT ${CMAKE_BINARY_DIR}/edges.txt CONTENT "${allowed}" @ONLY)

foreach(library IN ITEMS log meta replica coord coord_group coord_share coord_txn server)
  # The path is relative, so that the compiler cache serves other clones.
  target_compile_options(ordeal_${library} PRIVATE -fsanitize-coverage=inline-bool-flag,pc-table -fsanitize-coverage-allowlist=edges.txt)
endforeach()
