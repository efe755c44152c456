# cmake -DFOLDER=<folder> -DOUTPUT=<file.cc> -P Embed.cmake
#
# Writes the definition of server::PageFiles(), with each file of the folder as a raw string.
file(GLOB names RELATIVE ${FOLDER} ${FOLDER}/*)
set(code "#include \"server/console/page_files.h\"\n")
string(APPEND code "std::vector<server::PageFile> server::PageFiles() { return {\n")
foreach(name ${names})
  file(READ ${FOLDER}/${name} text)
  string(APPEND code "{\"${name}\", R\"embedded(${text})embedded\"},\n")
endforeach()
file(WRITE ${OUTPUT} "${code}}; }\n")
