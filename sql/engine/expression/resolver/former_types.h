// The rules by which a pg_lsn or a client's address stands for a text, and an xid8 for a bigint
// (FormerTypeOf()).
//
// Release 0.2.0 returned those types in their place. A rule applies only where PostgreSQL's rules
// end in an error, so no statement that PostgreSQL runs gets another result.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_FORMER_TYPES_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_FORMER_TYPES_H_

#include <optional>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/types/type.h"

namespace sql {

// Replaces each type that has a former type by that one. Returns nullopt if none has.
std::optional<std::vector<Type>> FormerTypesOf(absl::Span<const Type> types);

// Replaces one of the two types by its former type, if that is in the other's category.
void UseFormerTypeToMatch(Type* a, Type* b);

// Whether this conversion gives the host() of a client's address. PostgreSQL's casts add the mask.
bool IsAddressAsText(const Type& from, const Type& to, CastContext context);

// Whether `type` is pg_lsn, inet or an array of them, and the expression is a literal that only
// text takes, such as 'none'.
bool IsLiteralOnlyForText(const ExpressionPtr& expression, const Type& type);

// Whether an operand shows that the author meant positions, and not texts. That is so for a
// constant of the type pg_lsn, and for a literal that starts like one, such as '16/B374G848'.
bool IsMeantAsLsn(const ExpressionPtr& operand);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_FORMER_TYPES_H_
