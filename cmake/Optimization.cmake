# How much each source is optimized. Most code hardly ever runs, and optimizing it would double the first build.
#
#   full   the flags of the build type, for inner loops
#   light  -O1 with little inlining, for the rest of the data path; it compiles in two thirds of the time
#   none   -O0 without line tables, for tests and all other code; it compiles in two fifths of the time
#
# The lists follow profiles of simulations, the broker under load and the checker (docs/internals/contributing.md).
option(ORDEAL_OPTIMIZE_ALL "Optimize every source fully" OFF)

set(ORDEAL_FLAGS_full "")
set(ORDEAL_FLAGS_light -O1)
set(ORDEAL_FLAGS_draft -O0)
set(ORDEAL_FLAGS_none ${ORDEAL_FLAGS_draft})
if(NOT ORDEAL_SANITIZE)  # a sanitizer's reports need line tables
  list(APPEND ORDEAL_FLAGS_none -g0 "$<TARGET_PROPERTY:ORDEAL_FLAGS_AGAIN>")
endif()

# Regular expressions for paths without `.cpp`. The first list that matches decides.
set(ORDEAL_SOURCES_none ".*_test" ".*/main" "broker/real/(certificates|(java_)?key_store|real_crypto)"
  "broker/wire/(consumer_protocol|messages_(admin|groups|security|shares|transactions))"
  "checker/evidence/(harness_events|power_loss|removals|run_folder|settings)")
set(ORDEAL_SOURCES_full
  "broker/base/(bytes|json|mark|random|trace_event|types)"
  "broker/(env|wire)/.*"
  "broker/simulated/sim_.*"
  "checker/(cycles|formats|linear|models)/.*"
  "checker/evidence/(index|scan)"
  "checker/properties/checks/check_(batches|ends|log|order|polls|sends)"
  "simulator/invariants/.*"
  "workloads/history/(codec|payload|reader|writer)"
  "workloads/load/.*")
set(ORDEAL_SOURCES_light
  "broker/(balance|channel|real)/.*"
  "broker/coord/share/.*"
  "broker/log/(append|batch_reader|checkpoint_file|epoch_history|flush|log_index|partition_log|producer_state|read|segment|tail|txn_.*)"
  "broker/meta/image"
  "broker/replica/(fetcher.*|manager_(fetch|local_log|requests|roles|tasks)|partition.*|replica.*|throttle)"
  "broker/server/(connection|dispatch|fetch_session|policy|producer_turns|server|handlers/(fetch|produce))"
  "checker/allowances/(deletions|explainer|late_requests|lost_logs|producer_restarts)"
  "checker/(evidence|live|properties/checks)/.*"
  "checker/properties/witness"
  "checker/verdict/(aggregates|availability|check|generate|judge)"
  "faults/real/links/(frame|impairer|link_engine)"
  "faults/requests/values"
  "simulator/faults/fault_stage"
  "simulator/trial/(derived_state|liveness|sim_cluster|sim_cluster_sight|sim_trial|sim_trial_(end|watch))"
  "workloads/adapter/(clients|process)"
  "workloads/history/(export|import)")

function(ordeal_level out source)
  file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${source})
  foreach(level IN ITEMS none full light)
    foreach(pattern IN LISTS ORDEAL_SOURCES_${level})
      if(name MATCHES "^${pattern}\\.cpp$")
        set(${out} ${level} PARENT_SCOPE)
        return()
      endif()
    endforeach()
  endforeach()
  set(${out} none PARENT_SCOPE)
endfunction()

# ORDEAL_OPTIMIZE_ALL changes only the flags. The batches stay the same, so the dev build finds every name clash.
function(ordeal_optimize source level)
  if(NOT ORDEAL_OPTIMIZE_ALL)
    get_property(options SOURCE ${source} PROPERTY COMPILE_OPTIONS)
    set_property(SOURCE ${source} PROPERTY COMPILE_OPTIONS ${ORDEAL_FLAGS_${level}} ${options})  # a draft's -O0 wins
  endif()
endfunction()

# Simulations spend their time all over these libraries. The simulator therefore links a second, optimized build of their
# -O0 sources, which the first trial does not wait for.
set(ORDEAL_SIMULATED base wire log kv meta replica coord coord_group coord_txn server client plan)
if(ORDEAL_OPTIMIZE_ALL OR ORDEAL_SANITIZE)
  set(ORDEAL_SIMULATED "")
endif()
list(TRANSFORM ORDEAL_SIMULATED PREPEND ordeal_)

function(ordeal_declare_second_build library)
  if(library IN_LIST ORDEAL_SIMULATED AND NOT TARGET ${library}_again)
    add_library(${library}_again OBJECT EXCLUDE_FROM_ALL)
    set_property(TARGET ${library}_again PROPERTY ORDEAL_FLAGS_AGAIN -O2 -g1)
    target_link_libraries(${library}_again PRIVATE ${library})
    target_compile_options(${library}_again PRIVATE $<TARGET_PROPERTY:${library},COMPILE_OPTIONS>)
  endif()
endfunction()

# Of the copies of a template or inline function, the linker keeps the first. A library's optimized objects therefore go
# to the front of every link line, or optimized code would call the -O0 copies.
function(ordeal_link_optimized_first library)
  if(ORDEAL_OPTIMIZE_ALL)
    return()
  endif()
  ordeal_declare_second_build(${library})
  foreach(source IN LISTS ARGN)
    get_property(options SOURCE ${source} PROPERTY COMPILE_OPTIONS)
    get_property(apart SOURCE ${source} PROPERTY ORDEAL_APART)
    if(NOT -O0 IN_LIST options)
      get_filename_component(name ${source} NAME)
      target_link_options(${library} INTERFACE "$<FILTER:$<TARGET_OBJECTS:${library}>,INCLUDE,/${name}[.]o$>")
    elseif(TARGET ${library}_again AND NOT apart)
      target_sources(${library}_again PRIVATE ${source})
    endif()
  endforeach()
endfunction()

# Programs that link `user` get the second build, whose objects replace those in the archives.
function(ordeal_link_simulated user)
  foreach(library IN LISTS ORDEAL_SIMULATED)
    target_link_options(${user} INTERFACE $<TARGET_OBJECTS:${library}_again>)
    set_property(TARGET ${user} APPEND PROPERTY INTERFACE_LINK_DEPENDS $<TARGET_OBJECTS:${library}_again>)
  endforeach()
endfunction()
