// BlockLog: what a transaction block has done and what its client has seen, so that a new attempt
// can do the same (TX-REPLAY).
//
// Bounds:      kBytesMax of memory, and kResultBytesMax of results that are hashed. Beyond either,
//              the log is dropped and the block cannot be repeated. The first outcomes are hashed
//              only if a replay compares them, and take up to kUnhashedBytesMax besides.
// Owner:       a TransactionBlock, on the session's loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_BLOCK_LOG_H_
#define SQL_ENGINE_FRAME_TRANSACTION_BLOCK_LOG_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/frame/results/traced_results.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/shared/learned_locks.h"
#include "sql/engine/frame/transaction/step_inputs.h"

namespace sql {

class Frame;
class SqlTransaction;

// A piece of work in a transaction: a statement, a read of a portal, or the commit.
struct BlockStep {
  enum class Kind : uint8_t {
    kStatement,
    kPortal,        // Opens or reads a portal. Later steps need it even if it touched no row.
    kLookup,        // Only reads the catalog, so a new attempt can leave it out.
    kUnrepeatable,  // May be retried until it has finished, but not later.
    kCommit,
  };
  using PutBack = std::function<void()>;
  // The frame has the transaction, and `statement` as its statement.
  using Work = std::function<runtime::Task<absl::Status>(Frame*, ResultSink*)>;

  // The work of kStatement and kPortal may run again until the block ends. It must own what it
  // uses, except for the session and the statement. It tells the client things only through its
  // sink, its error and notices.
  Work work = {};
  const BoundStatement* statement = nullptr;  // May be null. The log keeps a copy.
  Kind kind = Kind::kStatement;
  size_t bytes = 0;  // The memory that `work` owns.
  // Takes away what the work has made in an attempt. The result owns that, and can put it back.
  std::function<PutBack()> rewind = {};
};

// A change of the transaction that cannot fail and tells the client nothing, such as a savepoint.
struct BlockAction {
  std::function<void(SqlTransaction*)> apply = {};
  std::function<void()> rewind = {};  // Drops what it has made in an attempt that is over.
};

// Holds a step or an action.
struct LoggedStep {
  BlockStep step = {};
  BlockAction action = {};
  // The target of `step.statement`. If it is null, BlockLog::Add() makes a copy.
  std::shared_ptr<const BoundStatement> statement = {};

  // The circumstances in which the step ran.
  Settings::Mark settings = {};
  int64_t statement_start = 0;
  bool read_only = false;
  std::optional<runtime::Timestamp> snapshot = {};  // Set if it is older than all locks.
  StepInputs::Record inputs = {};
  Digest outcome = {};
  Settings::Mark settings_after = {};

  // For KeptValues.
  runtime::Timestamp drawn_after = runtime::Timestamp::Min();  // Before the values of `inputs`.
  bool shows_values = false;  // Its outcome is more than a command tag.
  bool needs_new_start = false;

  // For VoidSteps.
  enum class Fate : uint8_t {
    kStands,
    kRolledBack,
    kLost,  // It was rolled back after an error that the loss of its attempt has caused.
  };
  using CurrentValues = std::vector<std::pair<TableId, int64_t>>;
  Fate fate = Fate::kStands;
  runtime::Timestamp ran_after = runtime::Timestamp::Min();  // Before the run that the client saw.
  CurrentValues current_values = {};                         // What it has left for currval().

  // For LearnedLocks.
  absl::InlinedVector<TableId, 3> tables = {};
  bool writes = false;  // The step writes or locks rows of `tables`. Otherwise it reads them.
  bool blamed = false;
  std::optional<StatementKind> locked_as = {};  // Set if the step read with update locks.
};

class BlockLog {
 public:
  static constexpr size_t kBytesMax = 16 << 20;
  static constexpr size_t kResultBytesMax = 16 << 20;
  static constexpr size_t kUnhashedBytesMax = 128 << 10;

  // Returns why the block cannot be repeated, or nullopt if it can.
  const std::optional<std::string>& obstacle() const { return obstacle_; }
  size_t result_bytes_left() const { return obstacle_ ? 0 : kResultBytesMax - result_bytes_; }
  std::vector<LoggedStep>& steps() { return steps_; }

  // These do nothing once there is an obstacle.
  void Add(LoggedStep&& step, size_t result_bytes);
  void Add(BlockAction action);
  void Drop(std::string obstacle);
  // Makes it the empty log of the next block.
  void Clear();

  // Rewinds all steps and actions. To undo that for the steps, call the results in reverse order.
  std::vector<BlockStep::PutBack> Rewind() const;
  // Gives this fate to the steps from the position `first` on.
  void NoteRollBack(size_t first, LoggedStep::Fate fate);

  // Calls `visit` for each step that only reads, and says whether a later one writes one of its
  // tables. `next` follows the logged steps, and may be null.
  void ForEachRead(const LoggedStep* next,
                   const std::function<void(LoggedStep* read, bool written)>& visit);

 private:
  size_t BytesOfStatement(const BoundStatement& statement) const;
  // Drops the log and returns false if the bytes do not fit.
  bool Reserve(size_t bytes);

  std::vector<LoggedStep> steps_;
  size_t bytes_ = 0;
  size_t result_bytes_ = 0;
  size_t unhashed_bytes_ = 0;
  // The syntax trees of the last statements, in a ring.
  std::array<const ParsedStatement*, 16> recent_trees_ = {};
  std::optional<std::string> obstacle_;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_BLOCK_LOG_H_
