set(ORDEAL_BATCH ${ORDEAL_SMALL_BATCH})
foreach(room IN ITEMS faults invariants trial scripts search shrink command)
  add_subdirectory(${room})
endforeach()
