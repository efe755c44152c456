find_package(LibXml2 REQUIRED)
find_package(ZLIB REQUIRED)

file(GLOB sources RELATIVE ${CMAKE_CURRENT_SOURCE_DIR} CONFIGURE_DEPENDS *.cc */*.cc)
add_floor(
  sql/extensions
  SOURCES ${sources}
  FLOORS runtime storage txn sql/engine/types sql/engine/catalog sql/engine/rows sql/engine/print
         sql/engine/expression sql/engine/exec sql/engine/frame sql/engine/commands
  PACKAGES absl::status absl::statusor absl::strings absl::str_format absl::span absl::flat_hash_map
           absl::flat_hash_set absl::function_ref absl::inlined_vector OpenSSL::Crypto crypt
           LibXml2::LibXml2 stemmer ZLIB::ZLIB)

# sql/engine/types declares RegisterExtensions(), and this floor defines it. So every program that
# links sql/engine/types gets this floor too. CMake allows such a cycle among static libraries.
target_link_libraries(sql_types INTERFACE $<LINK_ONLY:sql_extensions>)
