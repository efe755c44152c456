add_subdirectory(checker)
add_subdirectory(keys)
add_subdirectory(sql)
