// BEGIN, COMMIT, ROLLBACK and savepoints, and the modes that SET TRANSACTION gives.
#ifndef SQL_ENGINE_COMMANDS_TRANSACTION_CONTROL_H_
#define SQL_ENGINE_COMMANDS_TRANSACTION_CONTROL_H_

#include <optional>
#include <string>

#include "absl/status/status.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"

namespace sql {

runtime::Task<absl::Status> RunTransactionControl(Frame* frame, ResultSink* sink);

// Implements SET TRANSACTION and SET SESSION CHARACTERISTICS.
absl::Status SetTransaction(Frame* frame, const syntax::Set& set);

// Sets the level of the open block. Does nothing for nullopt, and outside a block.
absl::Status SetIsolation(Frame* frame, const std::optional<std::string>& name);
runtime::Task<absl::Status> SetTransactionSnapshot(Frame* frame, std::string name);

}  // namespace sql

#endif  // SQL_ENGINE_COMMANDS_TRANSACTION_CONTROL_H_
