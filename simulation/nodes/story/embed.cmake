# cmake -DOUTPUT=<file.cc> -P embed.cmake
#
# Writes the definition of kScripts, which node_plays.h declares.
file(READ ${CMAKE_CURRENT_LIST_DIR}/scripts.txt text)
file(WRITE ${OUTPUT} "namespace simulation::embedded {\n"
                     "extern const char kScripts[] = R\"embedded(${text})embedded\";\n}\n")
