// The functions of PostgreSQL 15 that Isochron lacks. A call of one fails with 0A000, so that the
// user does not look for a mistake in its name or arguments.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_FUNCTIONS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_FUNCTIONS_H_

#include "absl/strings/string_view.h"

namespace sql {

// Covers the functions that applications and tools call, and not PostgreSQL's internal ones.
bool IsMissingFunction(absl::string_view name);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_FUNCTIONS_H_
