ordeal_library(ordeal_coord ordeal_replica ordeal_meta ordeal_log ordeal_kv ordeal_wire ordeal_env ordeal_mutation ordeal_base ${PC_re2_LINK_LIBRARIES})
# The runtime is tested over whole clusters of replicas in the simulated world.
if(TARGET ordeal_coord_test)
  target_sources(ordeal_coord_test PRIVATE ${CMAKE_SOURCE_DIR}/broker/replica/replica_cluster_test.cpp)
  target_link_libraries(ordeal_coord_test PRIVATE ordeal_sim_lib)
endif()
# The coordinators themselves, on the runtime that stands here.
foreach(folder IN ITEMS group share txn)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
endforeach()
# At -O2, GCC 16 takes the vector in an empty std::optional of a Record for uninitialized.
target_compile_options(ordeal_coord PRIVATE $<$<BOOL:${ORDEAL_GCC}>:-Wno-maybe-uninitialized>)
