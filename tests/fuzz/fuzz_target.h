// What each fuzzer defines. libFuzzer calls it in the preset `fuzz`, and mutate_main.cc elsewhere.
#ifndef TESTS_FUZZ_FUZZ_TARGET_H_
#define TESTS_FUZZ_FUZZ_TARGET_H_

#include <cstddef>
#include <cstdint>

// Tries one input. It stops the process if the code under test mishandles the input.
extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size);

#endif  // TESTS_FUZZ_FUZZ_TARGET_H_
