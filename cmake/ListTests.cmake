# Writes what ctest includes to know the cases of a doctest program one by one. Called after each link with PROGRAM,
# PREFIX, FOLDER, OUT and EMULATOR. (doctest's own module breaks names at semicolons.)
execute_process(COMMAND ${EMULATOR} ${PROGRAM} --list-test-cases --no-colors=true WORKING_DIRECTORY ${FOLDER}
                OUTPUT_VARIABLE left ERROR_VARIABLE problem RESULT_VARIABLE code)
if(NOT code EQUAL 0)
  message(FATAL_ERROR "${PROGRAM} does not list its cases (${code}): ${left}${problem}")
endif()
set(tests "")
string(FIND "${left}" "\n" end)
while(end GREATER_EQUAL 0)  # by hand: a list would split names, too
  string(SUBSTRING "${left}" 0 ${end} name)
  math(EXPR next "${end} + 1")
  string(SUBSTRING "${left}" ${next} -1 left)
  string(FIND "${left}" "\n" end)
  if(name STREQUAL "" OR name MATCHES "^(\\[doctest\\]|=====)")
    continue()
  endif()
  string(REPLACE "\\" "\\\\" filter "${name}")
  string(REPLACE "," "\\," filter "${filter}")
  string(APPEND tests "add_test([==[${PREFIX}: ${name}]==] [==[${PROGRAM}]==] [==[--test-case=${filter}]==])\n"
                      "set_tests_properties([==[${PREFIX}: ${name}]==] PROPERTIES WORKING_DIRECTORY [==[${FOLDER}]==])\n")
endwhile()
file(WRITE ${OUT} "${tests}")
