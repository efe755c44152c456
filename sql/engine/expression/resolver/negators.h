// The operators that negate each other, as < and >= do, or that mirror each other, as < and > do.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_NEGATORS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_NEGATORS_H_

#include "sql/engine/expression/function.h"

namespace sql {

// Returns the operator that is true where `function` is false, for the same types and collation.
// Both are null, and both fail, for the same arguments. Returns null if no such operator is known.
const Function* NegatorOf(const Function& function);
// Returns the operator that has the result of `function` with its operands swapped, or null.
const Function* MirrorOf(const Function& function);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_NEGATORS_H_
