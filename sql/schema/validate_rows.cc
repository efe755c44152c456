#include <algorithm>
#include <numeric>
#include <optional>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/plan/planner.h"
#include "sql/rows/row_codec.h"
#include "sql/schema/row_work.h"
#include "sql/types/error.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

namespace {

struct PendingCheck {
  ExpressionPtr condition;
  absl::Status violated;
};

absl::StatusOr<ExpressionPtr> Bind(const Table& table, const std::string& check) {
  const auto found = std::find_if(table.checks.begin(), table.checks.end(),
                                  [&check](const Check& each) { return each.name == check; });
  if (found == table.checks.end()) return absl::DataLossError("a pending check is not there");
  return BindTableExpression(found->text, &table, kBooleanType);
}

absl::StatusOr<std::vector<PendingCheck>> PendingChecks(const Table& table) {
  std::vector<PendingCheck> checks;
  for (const PendingChange::NotNull& pending : table.pending.not_null) {
    ASSIGN_OR_RETURN(ExpressionPtr condition, Bind(table, pending.check));
    std::string column;
    for (const Column& each : table.columns) {
      if (each.id == pending.column) column = each.name;
    }
    checks.push_back({std::move(condition),
                      SqlError({.sqlstate = sqlstate::kNotNullViolation,
                                .message = absl::StrCat("column \"", column, "\" of relation \"",
                                                        table.name, "\" contains null values"),
                                .table = table.name,
                                .column = column})});
  }
  for (const std::string& name : table.pending.checks) {
    ASSIGN_OR_RETURN(ExpressionPtr condition, Bind(table, name));
    checks.push_back(
        {std::move(condition),
         SqlError({.sqlstate = sqlstate::kCheckViolation,
                   .message = absl::StrCat("check constraint \"", name, "\" of relation \"",
                                           table.name, "\" is violated by some row"),
                   .table = table.name,
                   .constraint = name})});
  }
  return checks;
}

absl::Status Validate(const std::vector<PendingCheck>& checks, const Row& row,
                      const SessionFacts& session) {
  for (const PendingCheck& check : checks) {
    ASSIGN_OR_RETURN(const Datum satisfied,
                     Evaluate(*check.condition, {.row = &row, .session = &session}));
    if (!satisfied.is_null() && !satisfied.boolean()) return check.violated;
  }
  return absl::OkStatus();
}

}  // namespace

Task<absl::Status> ValidateRows(txn::Gateway* gateway, VersionedCatalog* catalogs, TableId table_id,
                                const SessionFacts* session) {
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs->Newest());
  const Table* const table = lease.catalog->FindTable(table_id);
  if (table == nullptr) {
    co_return SqlError(sqlstate::kNotInPrerequisiteState, "the table was dropped meanwhile");
  }
  CO_ASSIGN_OR_RETURN(const std::vector<PendingCheck> checks, PendingChecks(*table));
  if (checks.empty()) co_return absl::OkStatus();
  const IndexCodec codec(*lease.catalog, *table, table->primary());
  std::vector<size_t> all(table->columns.size());
  std::iota(all.begin(), all.end(), 0);
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly(txn::ReadBound::Strong());
  txn::ScanQuery query{.range = codec.All()};
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
    for (const txn::ScannedRow& stored : page.rows) {
      CO_ASSIGN_OR_RETURN(const std::optional<Row> row,
                          codec.Decode(stored.key, stored.value, all));
      if (row) CO_RETURN_IF_ERROR(Validate(checks, *row, *session));
    }
    if (!page.rest) co_return absl::OkStatus();
    query.range = *page.rest;
  }
}

}  // namespace sql
