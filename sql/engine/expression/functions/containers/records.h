// Casts between record types. records.cc also implements the Resolver's methods for records and
// domains.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RECORDS_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RECORDS_H_

#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/wrap.h"

namespace sql {

// Converts a record, or an array of records, field by field. `to` is not a domain. Fails with
// 42846.
absl::StatusOr<ExpressionPtr> CastRecord(Resolver* resolver, const ExpressionPtr& operand,
                                         const Type& to, CastContext context, int position);

// Converts the row of a table to that of an ancestor, whose fields it has under the same names.
absl::StatusOr<ExpressionPtr> CastToAncestor(const ExpressionPtr& row, const Type& to);

// Builds a call of a function that SQL cannot name. Such a call is never sent to a shard.
template <auto kFunction, bool kStrict>
ExpressionPtr InternalCall(const char* name, const Type& type,
                           std::vector<ExpressionPtr> arguments) {
  static const auto* const function = new Function{
      .name = name, .arguments = {}, .result = {}, .body = Wrap<kFunction>, .strict = kStrict};
  return MakeExpression(type, Call{function, std::move(arguments)});
}

// Whether MakeRecord() has made the call, so that its arguments are the fields.
bool BuildsRecord(const Call& call);

// Replaces a null by a row of nulls. The record's type must have a definition.
ExpressionPtr OrRowOfNulls(const ExpressionPtr& record);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_CONTAINERS_RECORDS_H_
