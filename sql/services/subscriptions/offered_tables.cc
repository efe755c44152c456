#include "sql/services/subscriptions/offered_tables.h"

#include <algorithm>
#include <optional>
#include <set>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/objects/publication.h"
#include "sql/engine/types/error.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

// From this version on, a publication may have row filters and column lists.
constexpr int kFiltersRowsAndColumns = 15;
// From this version on, a publication may have generated columns, and lists only those it sends.
constexpr int kListsSentColumns = 18;

std::string TablesQuery(const std::vector<std::string>& publications, int version) {
  const auto quote = [](std::string* out, const std::string& name) { *out += QuoteConstant(name); };
  const bool filters = version >= kFiltersRowsAndColumns;
  return absl::StrCat(
      "SELECT t.schemaname, t.tablename, t.pubname, c.oid, c.relkind, ",
      filters ? "t.rowfilter" : "NULL",
      ", a.attname, "
      "a.attgenerated <> '', a.atttypid IN (790, 791) "  // These types are money and money[].
      "FROM pg_catalog.pg_publication_tables t "
      "JOIN pg_catalog.pg_namespace n ON n.nspname = t.schemaname "
      "JOIN pg_catalog.pg_class c ON c.relnamespace = n.oid AND c.relname = t.tablename "
      "LEFT JOIN pg_catalog.pg_attribute a ON a.attrelid = c.oid AND NOT a.attisdropped AND ",
      filters ? "a.attname = ANY (t.attnames)" : "a.attnum > 0",
      version < kListsSentColumns ? " AND a.attgenerated = ''" : "", " WHERE t.pubname IN (",
      absl::StrJoin(publications, ", ", quote), ") ORDER BY a.attnum");
}

// Combines what several publications offer of one table. A row is sent if it passes any of them.
absl::StatusOr<OfferedTable> Combine(const TableName& name,
                                     const std::map<std::string, OfferedTable>& by_publication) {
  OfferedTable all = by_publication.begin()->second;
  std::set<std::string> filters;
  for (const auto& [publication, one] : by_publication) {
    filters.insert(one.filter);
    if (one.columns == all.columns) continue;
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("cannot use different column lists for table \"", name.first, ".",
                                 name.second, "\" in different publications"));
  }
  all.filter = filters.contains("") ? "" : absl::StrCat("(", absl::StrJoin(filters, ") OR ("), ")");
  return all;
}

// Removes the partitions whose ancestors are offered too. `names` has the tables by their OIDs.
Task<absl::Status> LeaveOutPartitions(Publisher* publisher, std::map<std::string, TableName> names,
                                      OfferedTables* tables) {
  CO_ASSIGN_OR_RETURN(
      const std::vector<Publisher::TextRow> rows,
      co_await publisher->Query("SELECT c.oid, a.relid::pg_catalog.oid FROM pg_catalog.pg_class c, "
                                "pg_catalog.pg_partition_ancestors(c.oid) a WHERE c.relispartition",
                                2));
  for (const Publisher::TextRow& row : rows) {
    const auto partition = names.find(row[0].value_or(""));
    if (partition != names.end() && row[0] != row[1] && names.contains(row[1].value_or("")))
      tables->erase(partition->second);
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<bool>> AskForOwnMoneyFormat(Publisher* publisher) {
  // An Isochron always has the locale C, but may be too old to know the type.
  CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> in_c,
                      co_await publisher->Query(
                          "SELECT 1 WHERE pg_catalog.current_setting('lc_monetary') = 'C'", 1));
  if (!in_c.empty()) co_return true;
  CO_ASSIGN_OR_RETURN(
      const std::vector<Publisher::TextRow> changed,
      co_await publisher->Query("SELECT pg_catalog.set_config('lc_monetary', 'C', false) "
                                "WHERE pg_catalog.scale(1::money::numeric) = 2",
                                1));
  co_return !changed.empty();
}

Task<absl::StatusOr<OfferedTables>> AskForTables(Publisher* publisher,
                                                 std::vector<std::string> publications) {
  CO_ASSIGN_OR_RETURN(
      const std::vector<Publisher::TextRow> rows,
      co_await publisher->Query(TablesQuery(publications, publisher->version()), 9));
  const auto money = std::ranges::find_if(rows, [](const auto& row) { return row[8] == "t"; });
  if (money != rows.end()) {
    CO_ASSIGN_OR_RETURN(const bool has_cents, co_await AskForOwnMoneyFormat(publisher));
    if (!has_cents) {
      co_return SqlError(
          sqlstate::kFeatureNotSupported,
          absl::StrCat("cannot subscribe to table \"", (*money)[1].value_or(""),
                       "\", because the publisher's money does not have two decimals"));
    }
  }
  std::map<TableName, std::map<std::string, OfferedTable>> listed;
  std::map<std::string, TableName> names;
  bool has_partitioned = false;
  for (const Publisher::TextRow& row : rows) {
    const TableName name(row[0].value_or(""), row[1].value_or(""));
    OfferedTable& table = listed[name][row[2].value_or("")];
    names[row[3].value_or("")] = name;
    has_partitioned |= table.partitioned = row[4] == "p";
    table.filter = row[5].value_or("");
    if (!row[6] || std::ranges::count(table.columns, *row[6]) > 0) continue;
    table.columns.push_back(*row[6]);
    if (row[7] == "t") table.generated.push_back(*row[6]);
  }
  OfferedTables tables;
  for (const auto& entry : listed) {
    CO_ASSIGN_OR_RETURN(tables[entry.first], Combine(entry.first, entry.second));
  }
  if (has_partitioned)
    CO_RETURN_IF_ERROR(co_await LeaveOutPartitions(publisher, std::move(names), &tables));
  co_return tables;
}

Task<absl::StatusOr<std::vector<std::string>>> AskForMissing(
    Publisher* publisher, std::vector<std::string> publications) {
  CO_ASSIGN_OR_RETURN(
      const std::vector<Publisher::TextRow> rows,
      co_await publisher->Query("SELECT pubname FROM pg_catalog.pg_publication", 1));
  for (const Publisher::TextRow& row : rows) std::erase(publications, row[0].value_or(""));
  co_return publications;
}

absl::StatusOr<const Table*> FindTarget(const Catalog& catalog, const TableName& name,
                                        const std::vector<std::string>& columns) {
  const std::string shown = absl::StrCat("\"", name.first, ".", name.second, "\"");
  const Table* const table = catalog.FindTable(name.first, name.second);
  if (table == nullptr)
    return SqlError(sqlstate::kUndefinedTable, absl::StrCat("relation ", shown, " does not exist"));
  if (!IsPublishable(*table)) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("cannot use relation ", shown, " as logical replication target"));
  }
  for (const std::string& column : columns) {
    const std::optional<size_t> found = table->FindColumn(column);
    const bool exists = found && !table->columns[*found].hidden;
    if (exists && !table->columns[*found].generated()) continue;
    return SqlError(sqlstate::kNotInPrerequisiteState,
                    absl::StrCat("logical replication target relation ", shown,
                                 exists ? " has incompatible generated column: \""
                                        : " is missing replicated column: \"",
                                 column, "\""));
  }
  return table;
}

std::vector<std::string> ColumnsToWrite(const Table& table, std::vector<std::string> columns,
                                        const std::vector<std::string>& generated) {
  for (const std::string& name : generated) {
    const std::optional<size_t> found = table.FindColumn(name);
    if (found && table.columns[*found].generated()) std::erase(columns, name);
  }
  return columns;
}

bool HasReplicaTriggers(const Catalog& catalog, const Table& table) {
  return std::ranges::any_of(catalog.TreeOf(table), [](const Table* each) {
    return std::ranges::any_of(
        each->triggers, [](const Trigger& trigger) { return trigger.IsEnabled(/*replica=*/true); });
  });
}

std::string QuoteTable(const TableName& name) {
  return absl::StrCat(QuoteName(name.first), ".", QuoteName(name.second));
}

std::string QuoteNames(const std::vector<std::string>& names) {
  return absl::StrJoin(names, ",",
                       [](std::string* out, const std::string& name) { *out += QuoteName(name); });
}

}  // namespace sql::subscriptions
