// Fuzzes the commands of the replication protocol, in a session that takes them.
#include <cstddef>
#include <cstdint>
#include <string>

#include "tests/fuzz/fuzz_target.h"
#include "tests/fuzz/fuzzed_session.h"

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::FuzzReplication(std::string(data, data + size));
  return 0;
}
