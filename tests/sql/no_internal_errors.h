// Every SQL test fails if it causes an internal error (sql/types/internal_error.h), even one that no
// statement reports. Linking no_internal_errors.cc installs the check.
#ifndef TESTS_SQL_NO_INTERNAL_ERRORS_H_
#define TESTS_SQL_NO_INTERNAL_ERRORS_H_

#include <cstdint>

namespace sql {

// For tests that break invariants on purpose: the errors since the last call, which are excused.
uint64_t TakeInternalErrors();

}  // namespace sql

#endif  // TESTS_SQL_NO_INTERNAL_ERRORS_H_
