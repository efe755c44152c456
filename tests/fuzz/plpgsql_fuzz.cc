// Fuzzes the compiler and the interpreter of PL/pgSQL with any text as the body of a function.
#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/fuzzed_session.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::FuzzInBlock("CREATE FUNCTION g(x int) RETURNS SETOF int LANGUAGE plpgsql AS $body$ " +
                   std::string(data, data + size) + " $body$; SELECT g(2)");
  return 0;
}
