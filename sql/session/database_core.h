// Database:    Core: the implementation of Database, which sessions use directly.
#ifndef SQL_SESSION_DATABASE_CORE_H_
#define SQL_SESSION_DATABASE_CORE_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/experiments.h"
#include "runtime/metrics.h"
#include "runtime/time.h"
#include "runtime/world.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/coordination/coordination.h"
#include "sql/exec/execute.h"
#include "sql/expression/row_ids.h"
#include "sql/roles/roles.h"
#include "sql/schema/schema_changes.h"
#include "sql/session/counted_tables.h"
#include "sql/session/database.h"
#include "sql/session/statement_cache.h"
#include "sql/types/error.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"

namespace sql {

// A session's entry in isochron.sessions and pg_stat_activity.
struct SessionRecord {
  int32_t process_id = 0;
  std::string user = {};
  std::string application_name = {};
  std::string client_address = {};
  std::string state = "idle";                            // As in pg_stat_activity.state.
  std::string query = {};                                // The most recent query text.
  runtime::Timestamp since = runtime::Timestamp::Min();  // When `state` last changed.
  runtime::Timestamp connected = runtime::Timestamp::Min();
  std::optional<txn::TransactionId> transaction = {};  // The open transaction, if any.
};

class Database::Core {
 public:
  Core(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
       SystemViews* cluster_views, DatabaseOptions options)
      : world_(*world),
        truetime_(*truetime),
        gateway_(*gateway),
        cluster_views_(cluster_views),
        options_(options),
        row_ids_(world->node()),
        catalogs_(gateway, truetime, CatalogLength(world)),
        schema_(gateway, truetime, &catalogs_, options.table_shards),
        sizes_(options.row_counter, &catalogs_),
        internal_errors_(world->metrics().GetCounter(
            "isochron_sql_internal_errors_total",
            "Statements that ended with an internal error (XX000)", {})) {
    if (options.coordination == nullptr) own_coordination_.emplace(world, truetime, gateway);
  }

  runtime::World& world() { return world_; }
  txn::Gateway& gateway() { return gateway_; }
  VersionedCatalog& catalogs() { return catalogs_; }
  SchemaChanges& schema() { return schema_; }
  StatementCache& statements() { return statements_; }
  CountedTables& sizes() { return sizes_; }
  Coordination& coordination() {
    return own_coordination_ ? *own_coordination_ : *options_.coordination;
  }
  RowIds& row_ids() { return row_ids_; }
  // Returns the provider of the cluster's system views, or null if there is none.
  SystemViews* cluster_views() { return cluster_views_; }
  const DatabaseOptions& options() const { return options_; }

  // The best estimate of the current time. It carries no ordering guarantee.
  runtime::Timestamp Now() const { return truetime_.Now().middle(); }

  // Counts and logs an XX000 error, whose detail holds the stack.
  void RecordInternalError(const ErrorReport& report);

  // Reads the current list of roles.
  runtime::Task<absl::StatusOr<std::vector<Role>>> Roles();
  // Returns this node's sessions as rows of isochron.sessions.
  std::vector<Row> ReadSessions() const;

  // The sessions by process id, which Register() assigns.
  const std::map<int32_t, const SessionRecord*>& sessions() const { return sessions_; }
  int32_t Register(const SessionRecord* session) {
    sessions_[++last_process_id_] = session;
    return last_process_id_;
  }
  void Unregister(int32_t process_id) { sessions_.erase(process_id); }

 private:
  static runtime::Duration CatalogLength(runtime::World* world) {
    constexpr runtime::Duration kNotice = VersionedCatalog::kNotice;
    return world->experiments().Without("SC-VERSIONED") ? 10 * kNotice : kNotice;
  }

  runtime::World& world_;
  truetime::TrueTime& truetime_;
  txn::Gateway& gateway_;
  SystemViews* const cluster_views_;
  const DatabaseOptions options_;
  RowIds row_ids_;
  VersionedCatalog catalogs_;
  SchemaChanges schema_;
  StatementCache statements_;
  CountedTables sizes_;
  std::optional<Coordination> own_coordination_;
  runtime::Counter& internal_errors_;
  std::map<int32_t, const SessionRecord*> sessions_;
  int32_t last_process_id_ = 0;
};

}  // namespace sql

#endif  // SQL_SESSION_DATABASE_CORE_H_
