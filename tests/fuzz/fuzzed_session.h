// Runs a fuzzer's statements in a session of a simulated cluster, on a tiny schema.
//
// Guarantees:  no statement may end with an internal error, or go on after it is cancelled. Each
//              input starts with the same tables and rows.
#ifndef TESTS_FUZZ_FUZZED_SESSION_H_
#define TESTS_FUZZ_FUZZED_SESSION_H_

#include <string>

namespace sql {

// Runs the text in a block, which it then rolls back.
void FuzzInBlock(const std::string& text);
// Runs the text in a session that also takes the commands of the replication protocol.
void FuzzReplication(const std::string& text);

}  // namespace sql

#endif  // TESTS_FUZZ_FUZZED_SESSION_H_
