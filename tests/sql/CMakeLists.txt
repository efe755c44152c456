add_library(sql_no_internal_errors OBJECT no_internal_errors.cc)
target_link_libraries(
  sql_no_internal_errors
  PRIVATE isochron_compile isochron_warnings sql_types GTest::gtest)

add_subdirectory(backup)
add_subdirectory(crossings)
add_subdirectory(extensions)
add_subdirectory(logic)
add_subdirectory(properties)
add_subdirectory(rights)
add_subdirectory(standby)

foreach(folder types syntax catalog rows expression plan exec migration roles session wire)
  if(EXISTS ${CMAKE_CURRENT_SOURCE_DIR}/${folder}/CMakeLists.txt)
    add_subdirectory(${folder})
  endif()
  if(TARGET sql_${folder}_test)
    target_link_libraries(sql_${folder}_test PRIVATE sql_no_internal_errors sql_types)
  endif()
endforeach()
