// Reads a literal of unknown type, such as '7' or NULL, as the type that its context gives.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_UNKNOWN_LITERALS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_UNKNOWN_LITERALS_H_

#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"

namespace sql {

class Catalog;

// Returns a constant, or a cast of the text if its meaning depends on the session, as that of 'now'
// does. The modifier of `to` is not applied. `position` serves a literal that has none. `catalog`
// may be null.
absl::StatusOr<ExpressionPtr> ReadUnknownLiteral(const ExpressionPtr& literal, const Type& to,
                                                 int position, const Catalog* catalog);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_UNKNOWN_LITERALS_H_
