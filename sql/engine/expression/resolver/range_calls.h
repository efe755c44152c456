// What the resolver must know about built-in functions on ranges.
//
// One function serves all range types of users. In its signature, kRange and kMultirange lack a
// definition, and an unknown type beside them stands for the type of the bounds.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_RANGE_CALLS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_RANGE_CALLS_H_

#include "absl/types/span.h"
#include "sql/engine/catalog/objects/definition.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/resolver/choose.h"
#include "sql/engine/types/type.h"

namespace sql {

// Whether the arguments allow the signature's multiranges and users' ranges, if it has any. Those
// must all belong to one range type, and untyped literals alone never select them.
bool RangesAgree(const Signature& signature, absl::Span<const Type> arguments);

// Returns what a type of a signature means in a call on `given`, which is a user's range type or
// multirange type.
Type InRangeCall(const Catalog* catalog, const Type& given, Type declared);

// Returns the function in the stored call of a subtype_diff, or null unless it takes exactly two
// values of the subtype.
const Function* SubtypeDiffOf(const Catalog& catalog, const Definition& call, const Type& subtype);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_RANGE_CALLS_H_
