#include "sql/engine/plan/bind/table_sample.h"

#include <cmath>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/plain_values.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

absl::StatusOr<Datum> CheckedSamplePercent(const Datum& percent) {
  if (percent.is_null()) return SqlError("2202H", "TABLESAMPLE parameter cannot be null");
  if (percent.real() >= 0 && percent.real() <= 100) return percent;
  return SqlError("2202H", "sample percentage must be between 0 and 100");
}

absl::StatusOr<Datum> CheckedSampleSize(const Datum& rows) {
  if (!rows.is_null() && rows.integer() >= 0) return rows;
  return SqlError("2202H", "sample size must not be negative or null");
}

absl::StatusOr<Datum> CheckedSampleSeed(const Datum& seed) {
  if (!seed.is_null()) return seed;
  return SqlError("2202G", "TABLESAMPLE REPEATABLE parameter cannot be null");
}

// The arguments are the percentage, the seed, and the values that identify the row.
absl::Status IsInSample(const Function&, Arguments arguments, const Evaluation&, Datum* result) {
  std::string bytes;
  for (size_t i = 1; i < arguments.size(); ++i) AppendDatum(arguments[i], &bytes);
  uint64_t hash = 1;
  for (const char byte : bytes) hash = MixBits(hash + static_cast<uint8_t>(byte));
  *result = Datum(std::ldexp(static_cast<double>(hash >> 11), -53) < arguments[0].real() / 100);
  return absl::OkStatus();
}

// Returns a subquery, so that the value is computed once for the scan and not for each row. Without
// a `written` value it is a random number.
template <auto kCheck>
absl::StatusOr<logical::Subquery> BindSampleArgument(Binding* binding, const Scope& scope,
                                                     const syntax::Expression* written,
                                                     const Type& type, const char* name) {
  Found found;
  ExpressionBinder binder(binding, &scope, {.name = "TABLESAMPLE"}, &found);
  ASSIGN_OR_RETURN(ExpressionPtr value, written != nullptr
                                            ? binder.Bind(*written)
                                            : binding->resolver().MakeCall("random", {}, -1));
  const int position = written != nullptr ? written->position : -1;
  if (!Resolver::CanCast(value->type, type, CastContext::kAssignment)) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    absl::StrCat("the ", name, " of TABLESAMPLE must be type ", TypeName(type),
                                 ", not type ", TypeName(value->type)),
                    position);
  }
  ASSIGN_OR_RETURN(value,
                   binding->resolver().Cast(value, type, CastContext::kAssignment, position));
  return logical::Subquery{.query = ApplySubqueries(logical::OneRow(), std::move(found.subqueries)),
                           .value = InternalCall<kCheck, false>(name, type, {value}),
                           .result = binding->Add(name, type)};
}

// SYSTEM_ROWS takes the first rows in a random order.
absl::Status KeepNumberOfRows(Binding* binding, const syntax::FromItem& item, const Scope& scope,
                              From* table) {
  if (CreatedExtension(binding->catalog(), "tsm_system_rows") == nullptr) {
    return SqlError(sqlstate::kUndefinedObject, "tablesample method system_rows does not exist",
                    item.position);
  }
  if (item.sample->seed != nullptr) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "tablesample method system_rows does not support REPEATABLE", item.position);
  }
  ASSIGN_OR_RETURN(const logical::Subquery size,
                   BindSampleArgument<CheckedSampleSize>(binding, scope, item.sample->percent.get(),
                                                         kBigintType, "size"));
  ASSIGN_OR_RETURN(const ExpressionPtr random, binding->resolver().MakeCall("random", {}, -1));
  binding->CountVolatileCall();
  const Attribute place = binding->Add("place", kDoubleType);
  logical::RelationPtr rows = logical::Make(logical::Extend{table->relation, {{place, random}}});
  rows = logical::Make(logical::Sort{rows, {{.expression = binding->Ref(place), .order = {}}}});
  rows = logical::Make(logical::Limit{rows, binding->Ref(size.result), /*offset=*/nullptr});
  table->relation =
      logical::Make(logical::PairJoin{JoinKind::kInner, logical::Make(size), rows, {}});
  return absl::OkStatus();
}

}  // namespace

absl::Status KeepSample(Binding* binding, const syntax::FromItem& item, const Scope& scope,
                        From* table) {
  static const auto* const kInSample = new Function{.name = "in_sample",
                                                    .arguments = {},
                                                    .result = kBooleanType,
                                                    .body = IsInSample,
                                                    .strict = false,
                                                    .since = runtime::Level::k3};
  const syntax::SampleClause& clause = *item.sample;
  const Scope::TableEntry& range = table->scope.tables().front();
  if (!HasStoredRows(range)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "TABLESAMPLE clause can only be applied to tables and materialized views",
                    item.position);
  }
  if (clause.method == "system_rows") return KeepNumberOfRows(binding, item, scope, table);
  ASSIGN_OR_RETURN(const logical::Subquery percent,
                   BindSampleArgument<CheckedSamplePercent>(binding, scope, clause.percent.get(),
                                                            {TypeId::kReal}, "percentage"));
  ASSIGN_OR_RETURN(const logical::Subquery seed,
                   BindSampleArgument<CheckedSampleSeed>(binding, scope, clause.seed.get(),
                                                         {TypeId::kDouble}, "seed"));
  if (clause.seed == nullptr) {
    binding->CountVolatileCall();
  } else {
    // Samples with known seeds reveal the keys, so the user needs SELECT on the whole table.
    table->scope.ColumnsOf(range);
  }
  Call test{kInSample, {binding->Ref(percent.result), binding->Ref(seed.result)}};
  for (ExpressionPtr& value : IdentityOfRow(*binding, range))
    test.arguments.push_back(std::move(value));
  table->relation = logical::Filter(JoinSubqueries(std::move(table->relation), {percent, seed}),
                                    {MakeExpression(kBooleanType, std::move(test))});
  return absl::OkStatus();
}

}  // namespace sql
