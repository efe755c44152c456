// RequestRunner: runs a client's requests in the session's base frame. It shows them in the session
// views, has them admitted, ends them on a cancellation or a timeout, and makes their errors
// readable.
//
// Owner:       a Session.
// Concurrency: the session's loop; one call at a time, except for Cancel().
#ifndef SQL_ENGINE_SESSION_REQUEST_RUNNER_H_
#define SQL_ENGINE_SESSION_REQUEST_RUNNER_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/catalog_names.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/engine/session/session_account.h"
#include "sql/engine/session/statement_log.h"
#include "sql/engine/session/wait_watcher.h"

namespace sql {

class RequestRunner {
 public:
  RequestRunner(SessionState* session, SessionCommands* commands);
  RequestRunner(const RequestRunner&) = delete;
  RequestRunner& operator=(const RequestRunner&) = delete;

  Frame* frame() { return &base_; }
  SessionAccount& account() { return account_; }
  WaitWatcher& wait_watcher() { return wait_watcher_; }
  // Applies the stored defaults of the settings. See SessionOptions::defaults for a null `catalog`.
  void TakeDefaults(const Catalog* catalog);

  // These implement the methods of Session with the same names.
  runtime::Task<absl::Status> Run(std::string text, ResultSink* sink);
  // It sets `suspended`, which may be null if `rows_max` is 0, when it leaves rows in the portal.
  runtime::Task<absl::Status> Execute(std::string portal, uint64_t rows_max, bool last,
                                      bool* suspended, ResultSink* sink);
  runtime::Task<absl::Status> Sync();
  bool SyncAtOnce();
  void Cancel();
  // Cancel() ends such a command, but statement_timeout does not.
  runtime::Task<absl::Status> RunProtocolCommand(const ProtocolCommands* commands, std::string text,
                                                 ResultSink* sink);

  // The parts of a request, which the extended protocol puts together itself.
  void BeginStatement(absl::string_view text);
  // A text that is `passing` may get a template, and is not kept before it has come again.
  runtime::Task<absl::StatusOr<ClientText>> Parse(std::string text, bool passing);
  // Runs `work` so that Cancel() and statement_timeout end it.
  runtime::Task<absl::Status> Bounded(runtime::Task<absl::Status> work);
  // Fails an explicit block and rolls back an implicit one.
  void Fail();

 private:
  class Bounds;

  // The session views show the first `shown_bytes` of the text.
  void BeginStatement(absl::string_view text, size_t shown_bytes);
  void EndStatement(runtime::MonotonicTime now = runtime::Now());
  void EndBatch();

  // Starts the statements of a text. Await it at once.
  runtime::Task<absl::Status> RunText(ClientText* read, StatementLog* log, ResultSink* sink);
  runtime::Task<absl::Status> RunOne(ParsedStatementPtr parsed,
                                     std::shared_ptr<WrittenText> written, ResultSink* sink);
  runtime::Task<absl::Status> RunAll(const ParsedText* statements, ResultSink* sink);
  runtime::Task<absl::Status> RunAsOneStep(const ParsedText* statements, ResultSink* sink);
  runtime::Task<absl::Status> CommitImplicitBlock();
  runtime::Task<absl::Status> CatchUpOnDefaults(const ParsedText* statements);
  void ShowState(absl::string_view state, runtime::Timestamp since);

  SessionState& session_;
  SessionCommands* const commands_;
  Frame base_;
  const CatalogNames names_{&base_};
  WaitWatcher wait_watcher_{&session_.settings};
  SessionAccount account_{&session_};
  bool lacks_defaults_ = false;
  runtime::CancelScope* running_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_SESSION_REQUEST_RUNNER_H_
