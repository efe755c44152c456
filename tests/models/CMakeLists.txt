find_package(Python3 REQUIRED COMPONENTS Interpreter)

if(NOT ISOCHRON_SANITIZE)
  file(GLOB models CONFIGURE_DEPENDS *.pml)
  foreach(model ${models})
    cmake_path(GET model STEM name)
    add_test(NAME models.${name}
             COMMAND ${Python3_EXECUTABLE} -B ${CMAKE_CURRENT_SOURCE_DIR}/check_test.py ${model})
    set_tests_properties(models.${name} PROPERTIES LABELS "models;long" TIMEOUT 600)
  endforeach()
endif()
