// Fuzzes any statement in a session, from the parser to the store.
#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/fuzzed_session.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::FuzzInBlock(std::string(data, data + size));
  return 0;
}
