#include "sql/engine/commands/transaction_control.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;
using syntax::TransactionControl;

namespace {

// A running query depends on its transaction, so the statements inside it cannot end or replace it.
absl::Status RefuseInsideQuery(const Frame& frame) {
  if (frame.transaction() == nullptr) return absl::OkStatus();
  return NotSupported("transaction control inside a running query");
}

// DEFERRABLE asks for a read-only transaction that cannot be aborted, which every snapshot is.
absl::Status SetDeferrable(std::optional<bool> deferrable, bool as_default, Settings* settings) {
  if (!deferrable) return absl::OkStatus();
  const std::vector<std::string> value = {*deferrable ? "on" : "off"};
  return settings->Set(as_default ? "default_transaction_deferrable" : "transaction_deferrable",
                       value, /*local=*/!as_default);
}

absl::Status CheckMode(const Frame& frame, std::optional<bool> read_only) {
  if (read_only.value_or(true) || !frame.session().on_standby) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  "cannot set transaction read-write mode during recovery");
}

absl::Status BeginBlock(Frame* frame, const TransactionControl& begin) {
  RETURN_IF_ERROR(CheckMode(*frame, begin.read_only));
  SessionState& session = frame->session();
  TransactionBlock& block = session.block;
  if (block.is_explicit()) {
    frame->Warn(sqlstate::kActiveTransaction, "there is already a transaction in progress");
  }
  const bool was_open = block.open();
  const bool read_only = begin.read_only.value_or(session.settings.effects().read_only);
  block.Open(/*is_explicit=*/true, session.BlockOptions(read_only, session.default_isolation()));
  block.MakeExplicit();
  RETURN_IF_ERROR(SetIsolation(frame, begin.isolation));
  if (was_open && begin.read_only.has_value()) {
    RETURN_IF_ERROR(block.SetMode(session.BlockOptions(read_only, block.isolation())));
  }
  return SetDeferrable(begin.deferrable, /*as_default=*/false, &session.settings);
}

// Runs COMMIT or ROLLBACK, and returns the command tag for the action actually taken.
Task<absl::StatusOr<std::string>> EndBlock(Frame* frame, const TransactionControl* end) {
  SessionState& session = frame->session();
  TransactionBlock& block = session.block;
  const bool commits = end->kind == TransactionControl::Kind::kCommit && !block.failed();
  std::string tag = commits ? "COMMIT" : "ROLLBACK";
  if (end->chain && !block.is_explicit()) {
    co_return SqlError(sqlstate::kNoActiveTransaction,
                       absl::StrCat(tag, " AND CHAIN can only be used in transaction blocks"));
  }
  if (!block.open()) {
    frame->Warn(sqlstate::kNoActiveTransaction, "there is no transaction in progress");
    co_return tag;
  }
  const bool read_only = block.read_only();
  const Isolation isolation = block.isolation();
  std::optional<bool> deferrable;
  if (end->chain) deferrable = session.settings.Get("transaction_deferrable") == "on";
  if (commits) {
    CO_RETURN_IF_ERROR(co_await CommitBlock(frame));
  } else {
    RollBackBlock(frame);
  }
  if (end->chain) {
    session.locks.EndTransaction();
    block.Open(/*is_explicit=*/true, session.BlockOptions(read_only, isolation));
    CO_RETURN_IF_ERROR(SetDeferrable(deferrable, /*as_default=*/false, &session.settings));
  }
  co_return tag;
}

}  // namespace

Task<absl::Status> RunTransactionControl(Frame* frame, ResultSink* sink) {
  using Kind = TransactionControl::Kind;
  const auto& control = frame->node<TransactionControl>();
  CO_RETURN_IF_ERROR(RefuseInsideQuery(*frame));
  std::string tag;
  switch (control.kind) {
    case Kind::kBegin:
      CO_RETURN_IF_ERROR(BeginBlock(frame, control));
      tag = control.start ? "START TRANSACTION" : "BEGIN";
      break;
    case Kind::kCommit:
    case Kind::kRollback: {
      CO_ASSIGN_OR_RETURN(tag, co_await EndBlock(frame, &control));
      break;
    }
    case Kind::kSavepoint:
      CO_RETURN_IF_ERROR(frame->RequireBlock("SAVEPOINT"));
      frame->block().Save(control.savepoint);
      tag = "SAVEPOINT";
      break;
    case Kind::kRelease:
      CO_RETURN_IF_ERROR(frame->RequireBlock("RELEASE SAVEPOINT"));
      CO_RETURN_IF_ERROR(frame->block().Release(control.savepoint));
      tag = "RELEASE";
      break;
    case Kind::kRollbackTo:
      CO_RETURN_IF_ERROR(frame->RequireBlock("ROLLBACK TO SAVEPOINT"));
      CO_RETURN_IF_ERROR(RollBackToSavepoint(frame, control.savepoint));
      tag = "ROLLBACK";
      break;
  }
  co_return co_await sink->Complete(std::move(tag));
}

absl::Status SetTransaction(Frame* frame, const syntax::Set& set) {
  Settings& settings = frame->settings();
  if (set.name == "session characteristics") {
    RETURN_IF_ERROR(SetDeferrable(set.deferrable, /*as_default=*/true, &settings));
    if (set.isolation.has_value()) {
      RETURN_IF_ERROR(settings.Set("default_transaction_isolation", {{*set.isolation}}, false));
    }
    if (!set.read_only.has_value()) return absl::OkStatus();
    return settings.Set("default_transaction_read_only", {{*set.read_only ? "on" : "off"}}, false);
  }
  RETURN_IF_ERROR(RefuseInsideQuery(*frame));
  TransactionBlock& block = frame->block();
  if (!block.open()) {
    frame->Warn(sqlstate::kNoActiveTransaction,
                "SET TRANSACTION can only be used in transaction blocks");
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(CheckMode(*frame, set.read_only));
  RETURN_IF_ERROR(SetIsolation(frame, set.isolation));
  RETURN_IF_ERROR(SetDeferrable(set.deferrable, /*as_default=*/false, &settings));
  if (!set.read_only.has_value()) return absl::OkStatus();
  return block.SetMode(frame->session().BlockOptions(*set.read_only, block.isolation()));
}

Task<absl::Status> SetTransactionSnapshot(Frame* frame, std::string name) {
  CO_RETURN_IF_ERROR(RefuseInsideQuery(*frame));
  CO_RETURN_IF_ERROR(frame->RequireBlock("SET TRANSACTION SNAPSHOT"));
  LoopShared& database = frame->session().database;
  if (Served(frame->block().isolation()) == Isolation::kReadCommitted) {
    co_return SqlError(sqlstate::kFeatureNotSupported,
                       "a snapshot-importing transaction must have isolation level SERIALIZABLE or "
                       "REPEATABLE READ");
  }
  CO_ASSIGN_OR_RETURN(const runtime::Timestamp snapshot, ParseSnapshotName(name));
  CO_ASSIGN_OR_RETURN(const HistoryState history, co_await database.ReadHistory());
  // The exporter's clock may be ahead of this node's.
  constexpr runtime::Duration kLeadMax = std::chrono::seconds(10);
  if (snapshot > history.now + kLeadMax || snapshot < history.now - history.rules.longest()) {
    co_return SqlError({.sqlstate = sqlstate::kInvalidParameter,
                        .message = absl::StrCat("invalid snapshot identifier: \"", name, "\""),
                        .detail = "Its time is outside the history that the cluster keeps."});
  }
  // A serializable transaction that may write reads the newest rows, so it cannot have a snapshot.
  if (frame->block().isolation() == Isolation::kSerializable) {
    CO_RETURN_IF_ERROR(frame->block().SetMode(
        frame->session().BlockOptions(/*only_reads=*/true, Isolation::kSerializable)));
  }
  co_return frame->block().ImportSnapshot(snapshot);
}

absl::Status SetIsolation(Frame* frame, const std::optional<std::string>& name) {
  if (!name.has_value() || !frame->block().open()) return absl::OkStatus();
  const std::optional<Isolation> named = FindIsolation(*name);
  if (!named.has_value()) return InternalError("an isolation level has an unknown name");
  return frame->block().SetIsolation(frame->session().IsolationFor(*named));
}

}  // namespace sql
