// Every SQL test fails if it causes an internal error (sql/engine/types/internal_error.h), even if
// no statement reports it. Linking no_internal_errors.cc installs the check.
#ifndef TESTS_SQL_NO_INTERNAL_ERRORS_H_
#define TESTS_SQL_NO_INTERNAL_ERRORS_H_

#include <cstdint>

namespace sql {

// Returns the number of internal errors since the last call, and keeps them from failing the test.
// Use it in tests that break invariants on purpose.
uint64_t TakeInternalErrors();

}  // namespace sql

#endif  // TESTS_SQL_NO_INTERNAL_ERRORS_H_
