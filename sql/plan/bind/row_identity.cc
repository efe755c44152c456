#include "sql/plan/bind/row_identity.h"

#include <cstdint>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/expression/evaluate.h"
#include "sql/types/error.h"

namespace sql {
namespace {

// The arguments are the id of a table and a position among its identifying columns.
absl::Status KeyUnderCursor(const Function&, Arguments arguments, const Evaluation& in,
                            Datum* result) {
  const Table& table =
      *in.catalog()->FindTable(TableId(static_cast<uint64_t>(arguments[0].integer())));
  const auto position = static_cast<size_t>(arguments[1].integer());
  ASSIGN_OR_RETURN(*result, in.session->KeyOfCurrentRow(table, position));
  return absl::OkStatus();
}

}  // namespace

bool HasStoredRows(const Scope::TableEntry& range) {
  return range.relation != nullptr && range.relation->kind == Table::Kind::kStored;
}

std::vector<ExpressionPtr> IdentityOfRow(const Binding& binding, const Scope::TableEntry& range) {
  std::vector<ExpressionPtr> columns;
  for (const size_t column : range.relation->IdentifyingColumns())
    columns.push_back(binding.Ref(range.first + column));
  return columns;
}

absl::StatusOr<std::vector<ExpressionPtr>> BindCurrentOf(Binding* binding,
                                                         const Scope::TableEntry& target) {
  // It is stable, so the row is looked up by its key.
  static const auto* const kCurrentOf = new Function{.name = "current_of",
                                                     .arguments = {},
                                                     .result = {},
                                                     .body = KeyUnderCursor,
                                                     .volatility = Volatility::kStable,
                                                     .traits = kStable,
                                                     .since = runtime::Level::k2};
  if (!HasStoredRows(target)) return NotSupported("WHERE CURRENT OF on a view");
  const auto table = static_cast<int64_t>(target.relation->id.value());
  std::vector<ExpressionPtr> conditions;
  for (const ExpressionPtr& column : IdentityOfRow(*binding, target)) {
    const Call key{kCurrentOf,
                   {MakeConstant(kBigintType, Datum(table)),
                    MakeConstant(kBigintType, Datum(int64_t{std::ssize(conditions)}))}};
    ASSIGN_OR_RETURN(
        ExpressionPtr equal,
        binding->resolver().MakeOperator("=", {column, MakeExpression(column->type, key)}, -1));
    conditions.push_back(std::move(equal));
  }
  return conditions;
}

}  // namespace sql
