# cmake -DOUTPUT=<file.cc> -P embed.cmake
#
# Writes the definitions of embedded.h.
function(embed name)
  file(APPEND ${OUTPUT} "const char simulation::embedded::${name}[] =")
  foreach(path ${ARGN})
    file(READ ${CMAKE_CURRENT_LIST_DIR}/${path} text)
    # The page joins its modules into one, which has nothing to import.
    if(path MATCHES "\\.js$")
      string(REGEX REPLACE "\nimport [^\n]*" "" text "${text}")
    endif()
    file(APPEND ${OUTPUT} " R\"embedded(${text})embedded\"")
  endforeach()
  file(APPEND ${OUTPUT} ";\n")
endfunction()

file(WRITE ${OUTPUT} "#include \"simulation/protocol/story/embedded.h\"\n")
embed(kProtocol ../../../docs/internals/protocol.md ../../../docs/internals/protocol_sql.md)
embed(kMoments moments.txt)
embed(kPage page/page.html)
embed(kStyle page/page.css)
embed(kPlayer page/questions.js page/reel.js page/pictures.js page/player.js)
