#include "sql/engine/commands/discard.h"

#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> DropTemporarySchema(Frame* frame, ResultSink*) {
  return RunText(frame, "DROP SCHEMA IF EXISTS pg_temp CASCADE", /*sink=*/nullptr);
}

}  // namespace

Task<absl::Status> RunDiscard(PreparedStatements* statements, Portals* portals, Frame* frame,
                              ResultSink* sink) {
  using Kind = syntax::Discard::Kind;
  SessionState& session = frame->session();
  const auto& discard = frame->node<syntax::Discard>();
  const bool all = discard.kind == Kind::kAll;
  if (all) {
    // No rollback could bring these things back, so even an implicit block refuses it.
    if (session.block.open() || frame->transaction() != nullptr) {
      co_return SqlError(sqlstate::kActiveTransaction,
                         "DISCARD ALL cannot run inside a transaction block");
    }
    portals->CloseAll();
    statements->CloseAll();
    session.channels.UnlistenAll();
    session.locks.UnlockAll();
    CO_RETURN_IF_ERROR(SetAsUser(*frame, "session_authorization", std::nullopt, /*local=*/false));
    CO_RETURN_IF_ERROR(SetAsUser(*frame, "role", std::nullopt, /*local=*/false));
    session.settings.ResetAll();
  }
  if (all || discard.kind == Kind::kSequences) {
    session.sequences.Forget();
    if (session.block.begun()) session.block.log().Drop("it ran DISCARD SEQUENCES");
  }
  if ((all || discard.kind == Kind::kTemp) && !session.scope.temporary_schema().empty()) {
    BlockStep step{.work = &DropTemporarySchema};
    CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  }
  co_return co_await sink->Complete(discard.tag);
}

}  // namespace sql
