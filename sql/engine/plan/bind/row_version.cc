#include "sql/engine/plan/bind/row_version.h"

#include <array>
#include <cstdint>
#include <optional>
#include <utility>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

Function VersionFunction(const char* name, TypeId result) {
  return {.name = name,
          .arguments = {},
          .result = {result},
          .body = WaitingBody(),
          .volatility = Volatility::kStable,
          .traits = kStable | kInTransaction | kOnAnyNode,
          .since = runtime::Level::k3};
}

// In the order of VersionFact.
const std::array<Function, 3>& VersionFunctions() {
  static const auto* const kAll = new std::array{
      VersionFunction("xmin", TypeId::kXid), VersionFunction("age", TypeId::kInteger),
      VersionFunction("pg_xact_commit_timestamp", TypeId::kTimestamptz)};
  return *kAll;
}

absl::Status CopyXmin(const Function&, Arguments arguments, const Evaluation&, Datum* result) {
  *result = Datum(arguments[0].integer());
  return absl::OkStatus();
}

// The catalog keeps no times. A tool fetches the rows that are at most as old as an id that it has
// saved, so each id counts as new in a query of the catalog.
absl::Status AgeOfCatalogRow(const Function&, Arguments, const Evaluation&, Datum* result) {
  *result = Datum(int64_t{0});
  return absl::OkStatus();
}

bool ReadsOnlyCatalog(const Binding& binding, const Scope& scope) {
  bool any = binding.scans_only_catalog();  // The scope may have only subqueries.
  for (const Scope::TableEntry& range : scope.tables()) {
    if (range.relation == nullptr) continue;
    if (range.relation->kind != Table::Kind::kSystemView) return false;
    any = true;
  }
  return any;
}

// These are xmin, which takes the column without a name, and age() in a query of the catalog.
const std::array<Function, 2>& CatalogVersionFunctions() {
  const auto make = [](const char* name, TypeId result, PlainBody body) {
    return Function{.name = name, .arguments = {{TypeId::kXid}}, .result = {result}, .body = body};
  };
  static const auto* const kBoth = new std::array{make("xmin", TypeId::kXid, CopyXmin),
                                                  make("age", TypeId::kInteger, AgeOfCatalogRow)};
  return *kBoth;
}

}  // namespace

std::optional<VersionFact> VersionFactOf(const Function& function) {
  for (const VersionFact fact : {VersionFact::kId, VersionFact::kAge, VersionFact::kCommitTime}) {
    if (&function == &VersionFunctions()[static_cast<size_t>(fact)]) return fact;
  }
  return std::nullopt;
}

ExpressionPtr XminOfRow(Binding* binding, const Scope::TableEntry& range) {
  const Table& table = *range.relation;
  if (HasCatalogXmin(table)) {
    const Function& xmin = CatalogVersionFunctions().front();
    return MakeExpression(xmin.result,
                          Call{&xmin, {binding->Ref(range.first + table.columns.size() - 1)}});
  }
  Binding::RowVersions& versions = binding->row_versions();
  if (versions.unstored.Has(range.first)) return nullptr;
  const Function& xmin = VersionFunctions().front();
  binding->resolver().AddTraits(xmin.traits);
  std::vector<ExpressionPtr> arguments = {
      table.partitioning
          ? binding->Ref(range.first + *table.FindColumn(table.partitioning->table_oid))
          : MakeConstant({TypeId::kOid}, Datum(int64_t{OidOf(table)}))};
  if (!versions.written.Has(range.first)) {
    binding->resolver().AddTraits(kReadsRows);
    const auto locked = versions.locked.find(range.first);
    const RowLock lock = locked != versions.locked.end() ? locked->second : RowLock::kPlain;
    if (lock == RowLock::kPlain) versions.read_plainly.Add(range.first);
    arguments.push_back(MakeConstant(kIntegerType, Datum(static_cast<int64_t>(lock))));
    if (!table.partitioning) arguments.push_back(MakeConstant(kTextType, Datum("")));
    for (ExpressionPtr& part : IdentityOfRow(*binding, range)) arguments.push_back(std::move(part));
  }
  // The call is strict, so the missing row of an outer join gives null.
  return MakeExpression(xmin.result, Call{&xmin, std::move(arguments)});
}

ExpressionPtr WithFactOfVersion(ExpressionPtr call, const Binding& binding, const Scope& scope) {
  const Call* const outer = As<Call>(call);
  if (outer == nullptr || outer->arguments.size() != 1) return call;
  const Call* const inner = As<Call>(outer->arguments[0]);
  if (inner == nullptr || VersionFactOf(*inner->function) != VersionFact::kId) {
    const Function& age = CatalogVersionFunctions().back();
    if (outer->function->name != age.name || outer->function->arguments != age.arguments ||
        !ReadsOnlyCatalog(binding, scope))
      return call;
    return MakeExpression(age.result, Call{&age, outer->arguments});
  }
  for (const Function& fact : VersionFunctions()) {
    if (fact.name == outer->function->name)
      return MakeExpression(fact.result, Call{&fact, inner->arguments});
  }
  return call;
}

absl::Status CheckNotOrderOfXmin(const Expression& value) {
  const auto* const call = std::get_if<Call>(&value.node);
  if (call == nullptr) return absl::OkStatus();
  if (call->function->is_cast) return CheckNotOrderOfXmin(*call->arguments[0]);
  if (call->function == &CatalogVersionFunctions().front())
    return NotSupported("the order of xmin in the catalog");
  if (VersionFactOf(*call->function) != VersionFact::kId) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = "the order of the system column xmin is not supported",
                   .hint = "pg_xact_commit_timestamp(xmin) tells which row is newer."});
}

}  // namespace sql
