# Profile-guided optimisation of the preset `tuned`, for packages and benchmarks. scripts/profile
# records the profile from the benchmarks, and the compiler uses it to inline and group hot code.
# Functions that have changed since the recording are compiled without profile data. The linker
# optimises once more (ThinLTO), so that hot code is also inlined across floors.

set(ISOCHRON_PROFILE none CACHE STRING "Profile-guided optimisation: use, make or none")

if(ISOCHRON_PROFILE STREQUAL "make")
  set(options -fprofile-generate)
  target_link_options(isochron_compile INTERFACE -fprofile-generate)
elseif(ISOCHRON_PROFILE STREQUAL "use")
  # The copy is named after its hash, so a new profile rebuilds everything. Its path is relative, so
  # clones share ccache entries.
  set(profile ${CMAKE_SOURCE_DIR}/cmake/release.profdata)
  file(SHA256 ${profile} hash)
  string(SUBSTRING ${hash} 0 8 hash)
  configure_file(${profile} ${CMAKE_BINARY_DIR}/${hash}.profdata COPYONLY)
  set(options
      -fprofile-use=${hash}.profdata -Wno-profile-instr-out-of-date -Wno-profile-instr-unprofiled
      -Wno-backend-plugin -flto=thin)
  # Code is generated during the link. With the cache, only what has changed is generated again.
  target_link_options(
    isochron_compile
    INTERFACE -flto=thin -ffunction-sections -Wl,--thinlto-cache-dir=${CMAKE_BINARY_DIR}/thinlto
              -Wl,--thinlto-cache-policy=cache_size_bytes=2g)
elseif(NOT ISOCHRON_PROFILE STREQUAL "none")
  message(FATAL_ERROR "ISOCHRON_PROFILE is use, make or none, and not '${ISOCHRON_PROFILE}'")
endif()
if(options)
  # These let the linker group functions that often call each other, and move cold code away.
  list(APPEND options -ffunction-sections)
  # On arm64, clang 19 writes broken unwind tables for split functions, so a throw can hang.
  if(CMAKE_SYSTEM_PROCESSOR STREQUAL "x86_64")
    list(APPEND options -fsplit-machine-functions)
    target_link_options(isochron_compile INTERFACE -fsplit-machine-functions)
  endif()
  # Identify static functions by file name without the directory, so the profile fits any clone.
  target_compile_options(
    isochron_compile
    INTERFACE "$<$<CONFIG:Release>:${options}>"
              "$<$<CONFIG:Release>:SHELL:-mllvm -static-func-full-module-prefix=false>")
endif()
