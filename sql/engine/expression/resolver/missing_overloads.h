// The signatures that PostgreSQL has in pg_catalog and Isochron lacks. A call that was written for
// one of them must not reach a namesake of a role that its user does not trust (newer_names.h).
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_OVERLOADS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_OVERLOADS_H_

#include <memory>
#include <string>

#include "absl/types/span.h"
#include "sql/engine/catalog/objects/routine.h"

namespace sql {

// Returns those of one name, as routines that have only a schema and parameters.
absl::Span<const std::unique_ptr<Routine>> MissingSignaturesOf(const std::string& name);

// Whether the routine has such a signature, or the name of a missing function.
bool StandsForMissingFunction(const Routine& routine);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_MISSING_OVERLOADS_H_
