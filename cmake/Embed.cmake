# cmake -DFOLDER=<folder> -DOUTPUT=<file.cc> -DHEADER=<file.h> -DNAMESPACE=<name> -P Embed.cmake
#
# Writes the definition of the header's PageFiles(), with each file of the folder as a raw string.
file(GLOB names RELATIVE ${FOLDER} ${FOLDER}/*)
set(code "#include \"${HEADER}\"\n")
string(APPEND code "std::vector<${NAMESPACE}::PageFile> ${NAMESPACE}::PageFiles() { return {\n")
foreach(name ${names})
  file(READ ${FOLDER}/${name} text)
  string(APPEND code "{\"${name}\", R\"embedded(${text})embedded\"},\n")
endforeach()
file(WRITE ${OUTPUT} "${code}}; }\n")
