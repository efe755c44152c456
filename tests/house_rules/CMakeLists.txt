# The house rules (see README.md). They check the sources, so sanitizer builds skip them.
# scripts/test runs them at the lowest priority, so they may wait long.
set(here ${CMAKE_CURRENT_SOURCE_DIR})
add_test(NAME house_rules.tree COMMAND ${Python3_EXECUTABLE} -B ${here}/check.py)
add_test(NAME house_rules.rules COMMAND ${Python3_EXECUTABLE} -B ${here}/rules_test.py)
add_test(NAME house_rules.scripts COMMAND ${Python3_EXECUTABLE} -B ${here}/scripts_test.py)
add_test(NAME house_rules.format COMMAND ${CMAKE_SOURCE_DIR}/scripts/format --check)
add_test(NAME house_rules.lint COMMAND ${CMAKE_SOURCE_DIR}/scripts/lint)
add_test(NAME house_rules.patches COMMAND ${Python3_EXECUTABLE} -B ${here}/patches_test.py)
add_test(NAME house_rules.sources.itself COMMAND ${Python3_EXECUTABLE} -B ${here}/alone_test.py)
add_test(NAME house_rules.features COMMAND ${Python3_EXECUTABLE} -B ${here}/features_test.py)
add_test(NAME house_rules.new_code COMMAND ${Python3_EXECUTABLE} -B ${here}/new_code_test.py)
set_tests_properties(
  house_rules.tree house_rules.rules house_rules.scripts house_rules.format house_rules.lint
  house_rules.patches house_rules.sources.itself house_rules.features house_rules.new_code
  PROPERTIES LABELS house_rules TIMEOUT 3600)

# Sources compile alone: those that changed last, and in the deep checks all sources and headers.
set(alone ${Python3_EXECUTABLE} -B ${here}/alone.py ${CMAKE_BINARY_DIR})
add_test(NAME house_rules.sources COMMAND ${alone} --most 40)
set_tests_properties(house_rules.sources PROPERTIES LABELS alone TIMEOUT 3600 RUN_SERIAL TRUE)
foreach(part RANGE 1 8)
  add_test(NAME house_rules.sources.${part} COMMAND ${alone} --all --part ${part}/8)
  set_tests_properties(house_rules.sources.${part} PROPERTIES LABELS "alone;long" TIMEOUT 3600
                                                              RUN_SERIAL TRUE)
endforeach()

# clang-tidy checks the C++ that is new since scripts/test last passed, as tests/checked.txt has it.
# The deep checks take all that is new since the last release.
add_library(own_code_only MODULE own_code_only.cc)
target_include_directories(own_code_only SYSTEM PRIVATE /usr/lib/llvm-19/include)
target_link_libraries(own_code_only PRIVATE isochron_compile isochron_warnings)
target_compile_options(own_code_only PRIVATE -O0 -fno-rtti)
add_test(NAME house_rules.tidy COMMAND ${CMAKE_SOURCE_DIR}/scripts/tidy --untested)
set_tests_properties(house_rules.tidy PROPERTIES LABELS tidy TIMEOUT 3600 RUN_SERIAL TRUE)
foreach(part RANGE 1 12)
  add_test(NAME house_rules.tidy.deep.${part} COMMAND ${CMAKE_SOURCE_DIR}/scripts/tidy --deep
                                                      --part ${part}/12)
  set_tests_properties(house_rules.tidy.deep.${part} PROPERTIES LABELS "tidy;long" TIMEOUT 3600
                                                                RUN_SERIAL TRUE)
endforeach()
add_test(NAME house_rules.tidy.itself COMMAND ${Python3_EXECUTABLE} -B ${here}/tidy_test.py
                                              $<TARGET_FILE:own_code_only>)
set_tests_properties(house_rules.tidy.itself PROPERTIES LABELS tidy TIMEOUT 3600)
