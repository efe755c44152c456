// SessionViews: the system views and functions, as one session sees them.
//
// Views of sessions and settings are computed here. Views of the catalog come from
// sql/views/system_catalog.h, and views of the cluster from the database's `cluster_views`.
#ifndef SQL_SESSION_SESSION_VIEWS_H_
#define SQL_SESSION_SESSION_VIEWS_H_

#include <vector>

#include "sql/catalog/roles_and_comments.h"
#include "sql/commands/cursors/portals.h"
#include "sql/exec/execute.h"
#include "sql/frame/calls/waiting_calls.h"
#include "sql/frame/session_state.h"
#include "sql/frame/settings/settings.h"
#include "sql/frame/shared/loop_shared.h"
#include "txn/gateway/timeline.h"

namespace sql {

class SessionViews final : public SystemViews {
 public:
  // The arguments outlive it. `cluster_called` is set when a function of the cluster is called,
  // because no rollback undoes its effects.
  SessionViews(SessionState* session, const PreparedStatements* statements, const Portals* portals)
      : database_(session->database),
        settings_(session->settings),
        timeline_(session->timeline),
        statements_(*statements),
        portals_(*portals),
        calls_(session->calls),
        roles_and_comments_(session->roles_and_comments),
        cluster_called_(session->request.lasting) {}

  runtime::Task<absl::StatusOr<std::vector<Row>>> Read(const Table* view,
                                                       const SessionFacts* session) override;
  runtime::Task<absl::StatusOr<std::vector<Row>>> Call(std::string function, Row arguments,
                                                       const SessionFacts* session) override;

 private:
  runtime::Task<absl::StatusOr<std::vector<Row>>> ReadStandardView(const Table* view,
                                                                   const SessionFacts* session);
  static std::vector<Row> Activity(const Table& view, const std::vector<SessionRecord>& sessions);
  std::vector<Row> Settings(const SessionFacts& session) const;
  std::vector<Row> Timeline() const;

  LoopShared& database_;
  const class Settings& settings_;
  const std::vector<txn::TimelineStep>& timeline_;
  const PreparedStatements& statements_;
  const Portals& portals_;
  WaitingCalls& calls_;
  RolesAndComments& roles_and_comments_;
  bool& cluster_called_;
};

}  // namespace sql

#endif  // SQL_SESSION_SESSION_VIEWS_H_
