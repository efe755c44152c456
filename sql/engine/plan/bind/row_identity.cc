#include "sql/engine/plan/bind/row_identity.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>

#include "absl/hash/hash.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_coding.h"

namespace sql {
namespace {

// The arguments are the id of a table, a position among its identifying columns, and whether the
// statement uses its union.
absl::Status KeyUnderCursor(const Function&, Arguments arguments, const Evaluation& in,
                            Datum* result) {
  const Table& table =
      *in.catalog()->FindTable(TableId(static_cast<uint64_t>(arguments[0].integer())));
  const auto position = static_cast<size_t>(arguments[1].integer());
  const runtime::OnLoop on_loop;
  const Table& used = arguments[2].boolean() ? UnionOf(*in.catalog(), table) : table;
  ASSIGN_OR_RETURN(*result, in.session->KeyOfCurrentRow(used, position));
  return absl::OkStatus();
}

// The arguments are the length of the key, the key, and all columns. The first value of the key
// stands for the table.
absl::Status AddressOfKey(const Function&, Arguments arguments, const Evaluation& in,
                          Datum* result) {
  Row key;
  std::string values;
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (std::ssize(key) < arguments[0].integer()) {
      key.push_back(arguments[i]);
    } else {
      AppendDatum(arguments[i], &values);
    }
  }
  ASSIGN_OR_RETURN(RowAddresses* const addresses, in.session->UseRowAddresses());
  ASSIGN_OR_RETURN(std::string address, addresses->AddressOf(key, absl::HashOf(values)));
  *result = Datum(std::move(address));
  return absl::OkStatus();
}

// The arguments are an address, the first value of its key, and a position in the key.
absl::Status KeyAtAddress(const Function&, Arguments arguments, const Evaluation& in,
                          Datum* result) {
  ASSIGN_OR_RETURN(const RowAddresses* const addresses, in.session->UseRowAddresses());
  ASSIGN_OR_RETURN(const Row key, addresses->KeyAt(arguments[0].text()));
  const auto position = static_cast<size_t>(arguments[2].integer());
  *result = position < key.size() && key[0].text() == arguments[1].text() ? key[position] : Datum();
  return absl::OkStatus();
}

}  // namespace

bool HasStoredRows(const Scope::TableEntry& range) {
  return range.relation != nullptr && range.relation->kind == Table::Kind::kStored;
}

const Scope::TableEntry* RangeOfSystemColumn(const Scope& scope, const syntax::Name& name) {
  const std::vector<Scope::TableEntry>& all = scope.tables();
  const auto has_it = [&name](const Scope::TableEntry& one) {
    return HasStoredRows(one) ||
           (name.back() == "xmin" && one.relation != nullptr && HasCatalogXmin(*one.relation));
  };
  const Scope::TableEntry* range = nullptr;
  if (name.size() > 1) {
    range = scope.FindRange(syntax::Name(name.begin(), name.end() - 1));
  } else if (std::ranges::count_if(all, has_it) == 1) {
    range = &*std::ranges::find_if(all, has_it);
  }
  return range != nullptr && has_it(*range) ? range : nullptr;
}

std::vector<ExpressionPtr> IdentityOfRow(const Binding& binding, const Scope::TableEntry& range) {
  std::vector<ExpressionPtr> columns;
  for (const size_t column : range.relation->IdentifyingColumns())
    columns.push_back(binding.Ref(range.first + column));
  return columns;
}

ExpressionPtr AddressOfRow(const Binding& binding, const Scope::TableEntry& range) {
  static const auto* const kAddressOf = new Function{.name = "address_of",
                                                     .arguments = {},
                                                     .result = kTextType,
                                                     .body = AddressOfKey,
                                                     .strict = false,
                                                     .volatility = Volatility::kVolatile,
                                                     .traits = kVolatile | kTakesNulls,
                                                     .since = runtime::Level::k3};
  const Table& table = *range.relation;
  const std::vector<size_t> key = table.IdentifyingColumns();
  // With the types, no address from before an ALTER TABLE can give a value of another type.
  std::string tag = absl::StrCat(table.id.value());
  for (const size_t column : key) absl::StrAppend(&tag, " ", OidOf(table.columns[column].type));
  Call call{kAddressOf,
            {MakeConstant(kBigintType, Datum(int64_t{std::ssize(key)} + 1)),
             MakeConstant(kTextType, Datum(std::move(tag)))}};
  for (const size_t column : key) call.arguments.push_back(binding.Ref(range.first + column));
  for (size_t i = 0; i < table.columns.size(); ++i) {
    if (!table.columns[i].hidden) call.arguments.push_back(binding.Ref(range.first + i));
  }
  return MakeExpression(kTextType, std::move(call));
}

absl::StatusOr<ExpressionPtr> WithKeyOfAddress(Binding* binding, ExpressionPtr condition) {
  const Call* const test = As<Call>(condition);
  if (test == nullptr || test->function->comparison != Comparison::kEqual) return condition;
  const Call* const own = As<Call>(test->arguments[0]);
  if (own == nullptr || own->function->plain() != AddressOfKey) return condition;
  const ExpressionPtr& address = test->arguments[1];
  if (As<ParameterRef>(address) == nullptr) return condition;
  static const auto* const kKeyAt = new Function{.name = "key_at",
                                                 .arguments = {},
                                                 .result = {},
                                                 .body = KeyAtAddress,
                                                 .volatility = Volatility::kStable,
                                                 .traits = kStable,
                                                 .since = runtime::Level::k3};
  std::vector<ExpressionPtr> terms;
  for (int64_t i = 1; i < As<Constant>(own->arguments[0])->value.integer(); ++i) {
    const ExpressionPtr& column = own->arguments[static_cast<size_t>(i) + 1];
    const Call key{kKeyAt, {address, own->arguments[1], MakeConstant(kBigintType, Datum(i))}};
    ASSIGN_OR_RETURN(
        terms.emplace_back(),
        binding->resolver().MakeOperator("=", {column, MakeExpression(column->type, key)}, -1));
  }
  terms.push_back(std::move(condition));
  return MakeAnd(std::move(terms));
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
                    MakeConstant(kBigintType, Datum(int64_t{std::ssize(conditions)})),
                    MakeConstant(kBooleanType, Datum(target.relation->is_union()))}};
    ASSIGN_OR_RETURN(
        ExpressionPtr equal,
        binding->resolver().MakeOperator("=", {column, MakeExpression(column->type, key)}, -1));
    conditions.push_back(std::move(equal));
  }
  return conditions;
}

}  // namespace sql
