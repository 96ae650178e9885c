# ordeal_batches(OUT TARGET SOURCE...): what TARGET compiles in place of its sources.
#
# Most of the time that a source takes goes into its headers, so neighbours are compiled as one: a batch is a generated
# file that includes them. Their private names (anonymous namespaces, aliases, macros) must therefore differ within a
# library. ORDEAL_APART of a source, a property, keeps it out for good.
#
# Whoever edits one file shall not wait for its neighbours: `./ordeal` names the files that somebody works on in
# apart.cmake of the build folder. They are compiled alone. The rest of their batch is compiled once more, a large one in
# two halves for two cores, and everybody else stays as he was. For the tests of single files all these are drafts: not
# optimised, which halves their time. Any other command compiles them properly.
set(ORDEAL_BATCH 36 CACHE STRING "Sources compiled as one; 1: each alone, as compile_commands.json has to name them for tools")
# What the first trial waits for is in large batches. Tests and the simulator, whose files take long each, are in small
# ones, so that the first edit of one is rebuilt sooner.
math(EXPR ORDEAL_HALF_BATCH "(${ORDEAL_BATCH} + 1) / 2")
math(EXPR ORDEAL_SMALL_BATCH "(${ORDEAL_BATCH} + 8) / 9")
math(EXPR ORDEAL_PAIR "(${ORDEAL_BATCH} + 17) / 18")
set(ORDEAL_EDITED "")  # existing files that are being changed
set(ORDEAL_ADDED "")   # new ones, which take no place in a batch yet
set(ORDEAL_DRAFT OFF)
set(apart ${CMAKE_BINARY_DIR}/apart.cmake)
if(NOT EXISTS ${apart})
  file(TOUCH ${apart})
endif()
include(${apart})
set_property(DIRECTORY APPEND PROPERTY CMAKE_CONFIGURE_DEPENDS ${apart})

# ordeal_draft(SOURCE...): in a draft build these are compiled as quickly as can be.
function(ordeal_draft)
  if(ORDEAL_DRAFT AND ARGN)
    set_property(SOURCE ${ARGN} APPEND PROPERTY COMPILE_OPTIONS -O0)
    set_property(SOURCE ${ARGN} PROPERTY ORDEAL_KIND _draft)
  endif()
endfunction()

# Gives each source the headers of Precompiled.cmake that fit it. Asio's only where Env is linked: they have static objects.
function(ordeal_precompiled)
  file(RELATIVE_PATH folder ${CMAKE_SOURCE_DIR} ${CMAKE_CURRENT_SOURCE_DIR})
  set(kind asio)
  if(folder MATCHES "^(checker|faults|broker/(balance|base|env|mutation|wire)|workloads/history)")
    set(kind plain)
  endif()
  foreach(source IN LISTS ARGN)
    get_property(draft SOURCE ${source} PROPERTY ORDEAL_KIND)
    set_property(SOURCE ${source} APPEND PROPERTY COMPILE_OPTIONS -include-pch ${ORDEAL_PRECOMPILED}/${kind}${draft}.pch)
    set_property(SOURCE ${source} APPEND PROPERTY OBJECT_DEPENDS ${ORDEAL_PRECOMPILED}/${kind}${draft}.pch)
  endforeach()
endfunction()

# Writes the batch NAME of these sources, unless there are none, and adds it to the list OUT.
function(ordeal_batch out name)
  if(ARGN)
    list(JOIN ARGN "\"\n#include \"" includes)
    set(file ${CMAKE_BINARY_DIR}/batches/${name}.cpp)
    file(CONFIGURE OUTPUT ${file} CONTENT "#include \"${includes}\"\n" @ONLY)  # touched only when it changes
    set(${out} ${${out}} ${file} PARENT_SCOPE)
  endif()
endfunction()

function(ordeal_batches out target)
  set(compiled "")
  set(sharing "")
  foreach(source IN LISTS ARGN)
    file(RELATIVE_PATH name ${CMAKE_SOURCE_DIR} ${source})
    if(name IN_LIST ORDEAL_EDITED OR name IN_LIST ORDEAL_ADDED)
      ordeal_draft(${source})
    endif()
    get_source_file_property(alone ${source} ORDEAL_APART)
    if(ORDEAL_BATCH EQUAL 1 OR alone OR name IN_LIST ORDEAL_ADDED)
      list(APPEND compiled ${source})
    else()
      list(APPEND sharing ${name})
    endif()
  endforeach()
  list(LENGTH sharing count)
  set(begin 0)
  set(batch 0)
  while(begin LESS count)
    math(EXPR batches "(${count} + ${ORDEAL_BATCH} - 1) / ${ORDEAL_BATCH}")
    math(EXPR end "(${batch} + 1) * ${count} / ${batches}")
    math(EXPR size "${end} - ${begin}")
    list(SUBLIST sharing ${begin} ${size} members)
    set(calm "")
    foreach(name IN LISTS members)
      if(name IN_LIST ORDEAL_EDITED)
        list(APPEND compiled ${CMAKE_SOURCE_DIR}/${name})
      else()
        list(APPEND calm ${name})
      endif()
    endforeach()
    list(LENGTH calm left)
    set(rest "")
    if(left EQUAL size)
      ordeal_batch(compiled ${target}_${batch} ${calm})
    elseif(left EQUAL 1)
      set(rest ${CMAKE_SOURCE_DIR}/${calm})
    elseif(left LESS ORDEAL_SMALL_BATCH)
      ordeal_batch(rest ${target}_${batch}a ${calm})
    else()
      math(EXPR half "(${left} + 1) / 2")
      list(SUBLIST calm 0 ${half} first)
      list(SUBLIST calm ${half} -1 second)
      ordeal_batch(rest ${target}_${batch}a ${first})
      ordeal_batch(rest ${target}_${batch}b ${second})
    endif()
    ordeal_draft(${rest})
    list(APPEND compiled ${rest})
    set(begin ${end})
    math(EXPR batch "${batch} + 1")
  endwhile()
  if(ORDEAL_PRECOMPILED)
    ordeal_precompiled(${compiled})
  endif()
  set(${out} ${compiled} PARENT_SCOPE)
endfunction()
