// Binds the aggregates with WITHIN GROUP.
//
// Their direct arguments are constant within a group. So they are passed with each row, like the
// arguments of any other aggregate.
#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/functions/aggregates/aggregates.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/routine_aggregate.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status NoOrderedSetAggregate(const std::string& name,
                                   const std::vector<ExpressionPtr>& arguments, std::string hint,
                                   int position) {
  const std::string types =
      absl::StrJoin(arguments, ", ", [](std::string* out, const ExpressionPtr& argument) {
        out->append(TypeName(argument->type));
      });
  return SqlError({.sqlstate = sqlstate::kUndefinedFunction,
                   .message = absl::StrCat("function ", name, "(", types, ") does not exist"),
                   .hint = std::move(hint),
                   .position = position});
}

// `arguments` are the hypothetical row, and then the expressions of `keys`.
absl::StatusOr<Resolver::AggregateCall> BindHypothetical(Binding* binding, const std::string& name,
                                                         std::vector<ExpressionPtr> arguments,
                                                         const std::vector<SortKey>& keys,
                                                         int position) {
  const size_t count = keys.size();
  if (arguments.size() != 2 * count) {
    return NoOrderedSetAggregate(
        name, arguments,
        absl::StrCat("To use the hypothetical-set aggregate ", name,
                     ", the number of hypothetical direct arguments (here ",
                     arguments.size() - count, ") must match the number of ordering columns (here ",
                     count, ")."),
        position);
  }
  Resolver& resolver = binding->resolver();
  std::vector<Type> types;
  for (size_t i = 0; i < count; ++i) {
    const std::vector<ExpressionPtr> pair = {arguments[count + i], arguments[i]};
    ASSIGN_OR_RETURN(const Type type, resolver.CommonType(pair, "WITHIN GROUP", position));
    ASSIGN_OR_RETURN(const CollationPtr collation, CommonCollation(pair));
    types.push_back(WithCollation(type, collation));
    for (const size_t side : {i, count + i}) {
      ASSIGN_OR_RETURN(arguments[side],
                       resolver.Cast(arguments[side], type, CastContext::kImplicit, position));
    }
    arguments.push_back(OrderAsArgument(keys[i].order));
  }
  std::optional<Function> aggregate = HypotheticalSetAggregate(name, std::move(types));
  if (!aggregate) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("window function ", name, " cannot have WITHIN GROUP"), position);
  }
  // Equal calls share a record, so that they are recognized as equal.
  std::vector<std::shared_ptr<const Function>>& records = binding->own_functions();
  auto record = std::ranges::find_if(records, [&aggregate](const auto& known) {
    return known->body == aggregate->body && known->name == aggregate->name &&
           known->arguments == aggregate->arguments;
  });
  if (record == records.end())
    record = records.insert(record, std::make_shared<const Function>(*std::move(aggregate)));
  return Resolver::AggregateCall{record->get(), std::move(arguments), (*record)->result};
}

}  // namespace

absl::StatusOr<BoundAggregate> ExpressionBinder::BindOrderedSet(const syntax::FunctionCall& node,
                                                                const Overloads& overloads,
                                                                int position,
                                                                AggregateCallPlan* plan) {
  const std::string& name = overloads.name;
  if (node.over != nullptr) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "OVER is not supported for ordered-set aggregate " + name, position);
  }
  if (!node.argument_names.empty() || node.variadic)
    return NotSupported("WITHIN GROUP with named or VARIADIC arguments", position);
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> arguments, BindAll(node.arguments));
  ASSIGN_OR_RETURN(const std::vector<SortKey> keys, BindOrder(node.order_by));
  plan->direct = arguments.size();
  for (const SortKey& key : keys) arguments.push_back(key.expression);
  BoundAggregate bound;
  if (overloads.are_windows()) {
    plan->distinct = name == "dense_rank";
    ASSIGN_OR_RETURN(bound.call,
                     BindHypothetical(&binding_, name, std::move(arguments), keys, position));
    return bound;
  }
  if (overloads.functions.empty() && overloads.routines.empty())
    return NoOrderedSetAggregate(name, arguments, "", position);
  if (overloads.functions.empty() || !overloads.functions[0]->Has(kOrderedSet)) {
    return SqlError(
        sqlstate::kWrongObjectType,
        overloads.are_aggregates()
            ? name + " is not an ordered-set aggregate, so it cannot have WITHIN GROUP"
            : absl::StrCat("WITHIN GROUP specified, but ", name, " is not an aggregate function"),
        position);
  }
  if (keys.size() != 1) return NoOrderedSetAggregate(name, arguments, "", position);
  ASSIGN_OR_RETURN(bound.call,
                   binding_.resolver().MakeAggregate(overloads, std::move(arguments), position));
  plan->order = {{InDefaultOrder(binding_.catalog(), bound.call.arguments.back()), keys[0].order}};
  return bound;
}

}  // namespace sql
