// SessionViews: the system's views and functions, as one session sees them.
//
// What sessions and settings are is known here; pg_catalog and information_schema are read from the catalog
// (system_catalog.h); what the nodes do is asked of whoever runs them.
#ifndef SQL_SESSION_SESSION_VIEWS_H_
#define SQL_SESSION_SESSION_VIEWS_H_

#include <vector>

#include "sql/exec/execute.h"
#include "sql/session/database_core.h"
#include "sql/session/portal.h"
#include "sql/session/settings.h"
#include "txn/gateway/timeline.h"

namespace sql {

class SessionViews final : public SystemViews {
 public:
  // The arguments outlive it. `cluster_called` is set when a function of the cluster is called,
  // because no rollback undoes its effects.
  SessionViews(Database::Core* database, const Settings* settings,
               const std::vector<txn::TimelineStep>* timeline, const PreparedStatements* statements,
               const Portals* portals, bool* cluster_called)
      : database_(*database),
        settings_(*settings),
        timeline_(*timeline),
        statements_(*statements),
        portals_(*portals),
        cluster_called_(*cluster_called) {}

  runtime::Task<absl::StatusOr<std::vector<Row>>> Read(const Table* view,
                                                       const SessionFacts* session) override;
  runtime::Task<absl::StatusOr<std::vector<Row>>> Call(std::string function, Row arguments,
                                                       const SessionFacts* session) override;

 private:
  std::vector<Row> Activity(const Table& view, const SessionFacts& facts) const;
  std::vector<Row> Settings(const SessionFacts& session) const;
  std::vector<Row> Timeline() const;

  Database::Core& database_;
  const class Settings& settings_;
  const std::vector<txn::TimelineStep>& timeline_;
  const PreparedStatements& statements_;
  const Portals& portals_;
  bool& cluster_called_;
};

}  // namespace sql

#endif  // SQL_SESSION_SESSION_VIEWS_H_
