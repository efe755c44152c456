#include "cli/debug/debug_views.h"

#include <algorithm>
#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "server/debug/redaction.h"
#include "server/node_builtins.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/syntax/scanning/statement_shape.h"

namespace cli {
namespace {

// The archive leaves these views out. The audit trail can be huge, node_reports goes into the
// folders of the nodes, and the other two show only this command's own session.
constexpr std::array kViewsNotGathered = {"audit_trail", "node_reports", "settings", "timeline"};
constexpr std::array kGatheredCatalogViews = {"pg_replication_slots", "pg_stat_database",
                                              "pg_stat_replication",  "pg_stat_subscription",
                                              "pg_stat_user_indexes", "pg_stat_user_tables"};

// A setting that takes any text may hold a key or an address. Its value stays in the cluster.
constexpr char kQueryOfSettings[] = R"(
  SELECT name, source, CASE WHEN vartype <> 'string' OR setting = '' OR
    (source = 'default' AND name NOT LIKE '%.%') THEN setting ELSE '<hidden>' END AS shown_setting
  FROM pg_catalog.pg_settings ORDER BY name)";
constexpr char kQueryOfStoredSettings[] = R"(
  SELECT datname, rolname AS user_name, split_part(line, '=', 1) AS name,
    CASE WHEN vartype <> 'string' THEN split_part(line, '=', 2) ELSE '<hidden>' END AS shown_setting
  FROM pg_catalog.pg_db_role_setting CROSS JOIN unnest(setconfig) AS line
    LEFT JOIN pg_catalog.pg_database d ON d.oid = setdatabase
    LEFT JOIN pg_catalog.pg_roles r ON r.oid = setrole
    LEFT JOIN pg_catalog.pg_settings s ON lower(s.name) = lower(split_part(line, '=', 1))
  ORDER BY 1, 2, 3)";

// Columns of these types are shown whole: bool, the integers, oid, xid, the floats, timestamptz,
// interval, numeric, pg_lsn, and the arrays of int8 and oid.
constexpr std::array<uint32_t, 14> kTypesOfFigures = {16,  20,   21,   23,   26,   28,   700,
                                                      701, 1184, 1186, 1700, 3220, 1016, 1028};
// In every view, these columns hold names or states.
// clang-format off
constexpr std::array kColumnsOfNames = {
    "address", "application_name", "ballot", "client_address", "database", "datname",
    "expire_column", "held_back_by", "held_by", "holder", "indexrelname", "kind", "leader_zone",
    "leaders", "mode", "name", "phase", "placement", "plugin", "read_only", "region", "release",
    "relname", "role", "schedule", "schema", "schema_name", "schemaname", "shown_setting",
    "slot_name", "slot_type", "sql_address", "state", "subname", "survive", "table_name",
    "tables", "to_region", "transaction", "used_by", "usename", "user_name", "version", "voters",
    "waiter", "wal_status", "witnesses", "zone", "zones"};
// These columns hold messages from the layers below SQL.
constexpr std::array kColumnsOfMessages = {
    "cluster_level.advice", "named_placements.unmet", "operations.reason", "pg_settings.source",
    "placements.unmet", "shard_loops.failure", "shards.not_split", "truetime.reason",
    "truetime.source"};
// clang-format on

// Redacts each statement of a shape alone, because some do not parse with $1 for a constant. The
// text has no strings or comments, so only a quoted name can hide a separator.
std::string RedactedTransaction(const std::string& text) {
  constexpr char kSeparator[] = ";\n";
  std::string redacted;
  for (const absl::string_view statement : absl::StrSplit(text, kSeparator)) {
    absl::StrAppend(&redacted, redacted.empty() ? "" : kSeparator,
                    sql::syntax::ShapeOfStatements(std::string(statement)));
    // After an open quote, what looks like a statement may be part of a setting's value.
    if (std::ranges::count(statement, '"') % 2 != 0)
      return absl::StrCat(redacted, kSeparator, "...");
  }
  return redacted;
}

std::string RedactedValue(const DebugView& view, const ResultTable::Column& column,
                          const std::string& value) {
  if (column.name == "query" && view.name == "transaction_shapes")
    return RedactedTransaction(value);
  if (column.name == "query") return sql::syntax::ShapeOfStatements(value);
  if (std::ranges::count(kColumnsOfMessages, absl::StrCat(view.name, ".", column.name)) > 0)
    return server::RedactedMessage(value);
  // A backup's schedule and its hold are named after its URL.
  const bool is_name =
      std::ranges::count(kColumnsOfNames, column.name) > 0 && !absl::StrContains(value, "://");
  return is_name ? value : sql::syntax::kHiddenValue;
}

}  // namespace

std::vector<DebugView> ListDebugViews() {
  std::vector<DebugView> views;
  for (const auto& view : server::NodeBuiltins().views) {
    const bool is_gathered = view->schema == "isochron"
                                 ? std::ranges::count(kViewsNotGathered, view->name) == 0
                                 : std::ranges::count(kGatheredCatalogViews, view->name) > 0;
    if (is_gathered)
      views.push_back({view->name, absl::StrCat("SELECT * FROM ", view->schema, ".", view->name)});
  }
  views.push_back({"pg_settings", kQueryOfSettings});
  views.push_back({"pg_db_role_setting", kQueryOfStoredSettings});
  std::ranges::sort(views, {}, &DebugView::name);
  return views;
}

ResultTable RedactedView(const DebugView& view, ResultTable rows) {
  for (size_t i = 0; i < rows.columns.size(); ++i) {
    const ResultTable::Column& column = rows.columns[i];
    if (std::ranges::count(kTypesOfFigures, column.type) > 0) continue;
    for (std::vector<std::optional<std::string>>& row : rows.rows) {
      if (row[i].has_value() && !row[i]->empty()) row[i] = RedactedValue(view, column, *row[i]);
    }
  }
  return rows;
}

}  // namespace cli
