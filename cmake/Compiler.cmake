# The one place for compiler settings: every target of the project links `isochron_compile`.

set(CMAKE_CXX_STANDARD 20)
set(CMAKE_CXX_STANDARD_REQUIRED ON)
set(CMAKE_CXX_EXTENSIONS OFF)
set(CMAKE_EXPORT_COMPILE_COMMANDS ON)

if(NOT CMAKE_CXX_COMPILER_ID STREQUAL "Clang")
  message(FATAL_ERROR "Isochron builds with clang 19; use a preset: cmake --preset release")
endif()

option(ISOCHRON_FUZZ "Build the fuzzers (libFuzzer)" OFF)
set(ISOCHRON_SANITIZE "" CACHE STRING "Sanitizers: address,undefined or thread")
set(ISOCHRON_GATHERED 6 CACHE STRING "Sources per unity file; 1 rebuilds a single change faster")
set(ISOCHRON_COLD_OPTIONS "" CACHE STRING "Compiler options for code that is rarely run, like -O0")
option(ISOCHRON_OPTIMISE_QUICKLY "Leave out the optimisations that take longest to compile" OFF)
if(ISOCHRON_OPTIMISE_QUICKLY)
  # The first build is shorter if the compiler inlines less and vectorises nothing.
  set(ISOCHRON_HOT_OPTIONS -fno-vectorize -fno-slp-vectorize -mllvm=-inline-threshold=100
                           -mllvm=-inlinehint-threshold=150)
elseif(ISOCHRON_SANITIZE MATCHES address)
  # Instrumented code is several times as large. With less inlining and the code generator of -O0,
  # it compiles in half the time. The thread sanitizer cannot have that generator: it would report
  # the added calls of memset() in gRPC's inline functions.
  set(ISOCHRON_HOT_OPTIONS -O1 -mllvm=-fast-isel -mllvm=-optimize-regalloc=false -mllvm=-disable-cgp
                           -mllvm=-inline-threshold=50 -mllvm=-inlinehint-threshold=75)
endif()

# CMake would also look for packages beside each folder of the PATH. The libraries that Conda or
# Homebrew keep there do not link with Debian's.
set(CMAKE_FIND_USE_SYSTEM_ENVIRONMENT_PATH OFF)
find_library(JEMALLOC jemalloc REQUIRED)
find_program(CCACHE_PROGRAM ccache)
if(CCACHE_PROGRAM)
  # Cache keys use relative paths, so all clones share compiled objects
  # (for precompiled headers, see cmake/Precompiled.cmake). CCACHE_DEPEND avoids a
  # separate preprocessor run on a cache miss.
  # The compiler runs a tenth faster with jemalloc on huge pages.
  set(launcher
      ${CMAKE_COMMAND} -E env LD_PRELOAD=libjemalloc.so.2 MALLOC_CONF=thp:always,metadata_thp:always
      CCACHE_DEPEND=1 CCACHE_BASEDIR=${CMAKE_SOURCE_DIR} CCACHE_NOHASHDIR=1
      CCACHE_PCH_EXTSUM=1 CCACHE_SLOPPINESS=pch_defines,time_macros ${CCACHE_PROGRAM})
  set(CMAKE_C_COMPILER_LAUNCHER ${launcher})
  set(CMAKE_CXX_COMPILER_LAUNCHER ${launcher})
endif()

add_library(isochron_compile INTERFACE)
target_include_directories(
  isochron_compile
  INTERFACE ${CMAKE_SOURCE_DIR} ${CMAKE_BINARY_DIR}/generated)
# Paths in CHECK messages, sanitizer reports and debug information are relative to the repository's
# root. A debugger started there finds the sources.
target_compile_options(
  isochron_compile
  INTERFACE -pthread -fno-omit-frame-pointer -ffile-prefix-map=${CMAKE_SOURCE_DIR}/=
            -ffile-prefix-map=../../= -ffile-compilation-dir=.)
# An executable reaches its own variables and the functions of shared libraries without a detour.
target_compile_options(
  isochron_compile
  INTERFACE $<IF:$<STREQUAL:$<TARGET_PROPERTY:TYPE>,MODULE_LIBRARY>,-fPIC,-fPIE> -fno-plt)
target_link_options(isochron_compile INTERFACE -fuse-ld=lld)
# Results and simulations must be those of x86-64. By default, arm64 has an unsigned char, and
# rounds a * b + c only once.
if(CMAKE_SYSTEM_PROCESSOR STREQUAL "aarch64")
  target_compile_options(isochron_compile INTERFACE -fsigned-char -ffp-contract=off)
endif()
# Errors are values (absl::Status), and -fno-exceptions saves a sixth of the compile time. A target
# whose libraries throw sets the property ISOCHRON_EXCEPTIONS and catches at the call site.
target_compile_options(
  isochron_compile
  INTERFACE $<$<NOT:$<BOOL:$<TARGET_PROPERTY:ISOCHRON_EXCEPTIONS>>>:-fno-exceptions>)
if(ISOCHRON_SANITIZE)
  target_compile_options(
    isochron_compile
    INTERFACE -fsanitize=${ISOCHRON_SANITIZE} -fno-sanitize-recover=all)
  target_link_options(isochron_compile INTERFACE -fsanitize=${ISOCHRON_SANITIZE})
  target_compile_definitions(isochron_compile INTERFACE ISOCHRON_SANITIZED=1)
endif()
if(ISOCHRON_FUZZ)
  # Counting coverage is slow, so a target that no fuzzer links sets the property ISOCHRON_UNFUZZED.
  set(off -fno-sanitize-coverage=inline-8bit-counters,indirect-calls,trace-cmp,pc-table,stack-depth)
  target_compile_options(
    isochron_compile
    INTERFACE -fsanitize=fuzzer-no-link $<$<BOOL:$<TARGET_PROPERTY:ISOCHRON_UNFUZZED>>:${off}>)
endif()

# Warnings are errors in our own code; generated code is compiled without them.
add_library(isochron_warnings INTERFACE)
target_compile_options(
  isochron_warnings
  INTERFACE -Wall -Wextra -Werror -Wshadow -Wnon-virtual-dtor -Wold-style-cast -Wunused
            -Woverloaded-virtual -Wimplicit-fallthrough -Wthread-safety -Wextra-semi
            -Wnull-dereference)
