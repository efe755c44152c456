// VACUUM, ANALYZE, REINDEX, CLUSTER and the statements on extended statistics. Their options are
// checked here, and the objects that they name in sql/engine/define/named_objects.h.
#include <set>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

using TargetKind = Maintenance::Target::Kind;
using EnabledOptions = std::set<absl::string_view>;

absl::StatusOr<bool> IsEnabled(const PgQuery__DefElem& option, Conversion* conversion) {
  const absl::string_view name = option.defname;
  const int position = conversion->At(option.location);
  ASSIGN_OR_RETURN(const std::string value, OptionValue(option, conversion));
  if (name == "tablespace") {
    if (value == "pg_default") return true;
    return NotSupported("TABLESPACE", position);
  }
  if (name == "index_cleanup" && absl::EqualsIgnoreCase(value, "auto")) return true;
  if (name != "parallel") return BooleanOption(option, conversion);
  int workers = 0;
  if (absl::SimpleAtoi(value, &workers) && workers >= 0 && workers <= 1024) return workers > 0;
  return SqlError(sqlstate::kSyntaxError, "parallel workers for vacuum must be between 0 and 1024",
                  position);
}

absl::StatusOr<EnabledOptions> ReadEnabled(absl::string_view command, PgNodes options,
                                           absl::Span<const absl::string_view> known,
                                           Conversion* conversion) {
  EnabledOptions enabled;
  for (const PgQuery__Node* node : options) {
    const PgQuery__DefElem& option = *node->def_elem;
    if (!absl::c_linear_search(known, option.defname)) {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat("unrecognized ", command, " option \"", option.defname, "\""),
                      conversion->At(option.location));
    }
    ASSIGN_OR_RETURN(const bool on, IsEnabled(option, conversion));
    enabled.erase(option.defname);
    if (on) enabled.insert(option.defname);
  }
  return enabled;
}

absl::StatusOr<Maintenance> ReadVacuumOptions(PgNodes options, Conversion* conversion) {
  static constexpr absl::string_view kKnown[] = {
      "verbose",       "skip_locked",   "analyze",  "freeze",  "full", "disable_page_skipping",
      "index_cleanup", "process_toast", "truncate", "parallel"};
  ASSIGN_OR_RETURN(const EnabledOptions on, ReadEnabled("VACUUM", options, kKnown, conversion));
  if (on.contains("full") && on.contains("parallel")) {
    return SqlError(sqlstate::kFeatureNotSupported, "VACUUM FULL cannot be performed in parallel");
  }
  if (on.contains("full") && on.contains("disable_page_skipping")) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "VACUUM option DISABLE_PAGE_SKIPPING cannot be used with FULL");
  }
  return Maintenance{
      .tag = "VACUUM", .analyze = on.contains("analyze"), .refused_in_block = "VACUUM"};
}

absl::StatusOr<Maintenance> ToVacuum(const PgQuery__VacuumStmt& written, Conversion* conversion) {
  const PgNodes options = List(written.n_options, written.options);
  Maintenance command{.tag = "ANALYZE", .analyze = true};
  if (written.is_vacuumcmd) {
    ASSIGN_OR_RETURN(command, ReadVacuumOptions(options, conversion));
  } else {
    RETURN_IF_ERROR(
        ReadEnabled("ANALYZE", options, {"verbose", "skip_locked"}, conversion).status());
  }
  for (const PgQuery__Node* node : List(written.n_rels, written.rels)) {
    const PgQuery__VacuumRelation& target = *node->vacuum_relation;
    if (target.n_va_cols > 0 && !command.analyze) {
      return SqlError(sqlstate::kFeatureNotSupported,
                      "ANALYZE option must be specified when a column list is provided");
    }
    command.targets.push_back({.kind = TargetKind::kRelation,
                               .name = ToName(*target.relation, conversion),
                               .columns = ToStrings(List(target.n_va_cols, target.va_cols))});
  }
  return command;
}

absl::StatusOr<Maintenance> ToReindex(const PgQuery__ReindexStmt& written, Conversion* conversion) {
  ASSIGN_OR_RETURN(const EnabledOptions on,
                   ReadEnabled("REINDEX", List(written.n_params, written.params),
                               {"verbose", "concurrently", "tablespace"}, conversion));
  Maintenance command{.tag = "REINDEX", .reindex = true, .verbose = on.contains("verbose")};
  if (written.relation != nullptr) {
    const bool index = written.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_INDEX;
    command.targets.push_back({.kind = index ? TargetKind::kIndex : TargetKind::kTable,
                               .name = ToName(*written.relation, conversion)});
  } else if (written.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SCHEMA) {
    command.targets.push_back({.kind = TargetKind::kSchema, .name = {written.name}});
    command.refused_in_block = "REINDEX SCHEMA";
  } else {
    const bool system = written.kind == PG_QUERY__REINDEX_OBJECT_TYPE__REINDEX_OBJECT_SYSTEM;
    command.targets.push_back({.kind = TargetKind::kDatabase, .name = {written.name}});
    command.refused_in_block = system ? "REINDEX SYSTEM" : "REINDEX DATABASE";
    command.reindex = !system;
  }
  if (on.contains("concurrently")) command.refused_in_block = "REINDEX CONCURRENTLY";
  return command;
}

absl::StatusOr<Maintenance> ToCluster(const PgQuery__ClusterStmt& written, Conversion* conversion) {
  RETURN_IF_ERROR(
      ReadEnabled("CLUSTER", List(written.n_params, written.params), {"verbose"}, conversion)
          .status());
  Maintenance command{.tag = "CLUSTER"};
  if (written.relation == nullptr) {
    command.refused_in_block = "CLUSTER";
  } else {
    command.targets.push_back(
        {.name = ToName(*written.relation, conversion), .index = written.indexname});
  }
  return command;
}

// Returns the command's tag, or null if it does not concern extended statistics.
const char* TagOfStatistics(const PgQuery__Node& node) {
  const auto tag_if = [](PgQuery__ObjectType type, const char* tag) {
    return type == PG_QUERY__OBJECT_TYPE__OBJECT_STATISTIC_EXT ? tag : nullptr;
  };
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_CREATE_STATS_STMT:
      return "CREATE STATISTICS";
    case PG_QUERY__NODE__NODE_ALTER_STATS_STMT:
      return "ALTER STATISTICS";
    case PG_QUERY__NODE__NODE_RENAME_STMT:
      return tag_if(node.rename_stmt->rename_type, "ALTER STATISTICS");
    case PG_QUERY__NODE__NODE_ALTER_OBJECT_SCHEMA_STMT:
      return tag_if(node.alter_object_schema_stmt->object_type, "ALTER STATISTICS");
    case PG_QUERY__NODE__NODE_ALTER_OWNER_STMT:
      return tag_if(node.alter_owner_stmt->object_type, "ALTER STATISTICS");
    case PG_QUERY__NODE__NODE_DROP_STMT:
      return tag_if(node.drop_stmt->remove_type, "DROP STATISTICS");
    case PG_QUERY__NODE__NODE_COMMENT_STMT:
      return tag_if(node.comment_stmt->objtype, "COMMENT");
    default:
      return nullptr;
  }
}

// The statistics are not stored, so only CREATE has anything to check.
absl::StatusOr<Maintenance> ToStatistics(const PgQuery__Node& node, Conversion* conversion) {
  Maintenance command{
      .tag = TagOfStatistics(node),
      .notice = "extended statistics have no effect: ANALYZE chooses what it gathers"};
  if (node.node_case != PG_QUERY__NODE__NODE_CREATE_STATS_STMT) return command;
  const PgQuery__CreateStatsStmt& written = *node.create_stats_stmt;
  if (written.n_relations != 1 ||
      written.relations[0]->node_case != PG_QUERY__NODE__NODE_RANGE_VAR) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    "only a single relation is allowed in CREATE STATISTICS");
  }
  for (const std::string& kind : ToStrings(List(written.n_stat_types, written.stat_types))) {
    if (kind == "ndistinct" || kind == "dependencies" || kind == "mcv") continue;
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("unrecognized statistics kind \"", kind, "\""));
  }
  const Name table = ToName(*written.relations[0]->range_var, conversion);
  Maintenance::Target columns{.kind = TargetKind::kRelation, .name = table};
  for (const PgQuery__Node* element : List(written.n_exprs, written.exprs)) {
    if (*element->stats_elem->name != '\0') columns.columns.emplace_back(element->stats_elem->name);
  }
  command.targets = {{.kind = TargetKind::kTable, .name = table}, std::move(columns)};
  return command;
}

}  // namespace

bool ConcernsStatistics(const PgQuery__Node& node) { return TagOfStatistics(node) != nullptr; }

absl::StatusOr<Maintenance> ToMaintenance(const PgQuery__Node& node, Conversion* conversion) {
  if (ConcernsStatistics(node)) return ToStatistics(node, conversion);
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_VACUUM_STMT:
      return ToVacuum(*node.vacuum_stmt, conversion);
    case PG_QUERY__NODE__NODE_REINDEX_STMT:
      return ToReindex(*node.reindex_stmt, conversion);
    default:
      return ToCluster(*node.cluster_stmt, conversion);
  }
}

}  // namespace sql::syntax
