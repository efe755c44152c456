// SessionHooks: a service's state in one session, and the points at which it steers that session.
//
// Each statement calls BeginRequest() and BeforeRun(), so these must be cheap.
//
// Owner:       the SessionState, which makes it through Services::session_hooks.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_SESSION_HOOKS_H_
#define SQL_ENGINE_FRAME_SESSION_HOOKS_H_

#include <optional>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"

namespace sql {

class Catalog;
class SqlTransaction;

class SessionHooks {
 public:
  virtual ~SessionHooks() = default;

  // The session takes its defaults from this catalog, or runs a forwarded statement under it.
  virtual void NoteCatalog(const Catalog& catalog) = 0;
  // A request begins. It may only prepare a statement.
  virtual void BeginRequest() = 0;
  // A client's text or portal is about to run. If there is a task, the request awaits it first.
  virtual std::optional<runtime::Task<void>> BeforeRun() = 0;
  // A transaction that has written is about to commit. An error ends it.
  virtual absl::Status BeforeCommit(SqlTransaction* transaction) = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SESSION_HOOKS_H_
