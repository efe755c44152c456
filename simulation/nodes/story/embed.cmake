# cmake -DOUTPUT=<file.cc> -P embed.cmake
#
# Writes the definitions of kScripts, which node_plays.h declares, and of kCosts (fitted_costs.cc).
file(READ ${CMAKE_CURRENT_LIST_DIR}/scripts.txt text)
file(READ ${CMAKE_CURRENT_LIST_DIR}/../loaded/costs.json costs)
file(WRITE ${OUTPUT} "namespace simulation::embedded {\n"
                     "extern const char kScripts[] = R\"embedded(${text})embedded\";\n"
                     "extern const char kCosts[] = R\"embedded(${costs})embedded\";\n}\n")
