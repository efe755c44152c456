// StepInputs: supplies what a statement takes from outside its transaction, and records it for the
// statement's next attempt (TX-REPLAY): random numbers, ordered values, and the results of calls
// that no rollback undoes, such as setval() and pg_advisory_lock().
//
// Ordered:     sequence values, row ids and clock readings. Programs expect them to follow those of
//              the transactions whose rows they have read, so the step's reads are recorded too.
// Finished:    a step that the client has seen must make the same calls as before, and draw as many
//              random numbers. The calls return their old results and have no further effect. The
//              step gets the ordered values that its record still has (kept_values.h), the ids of
//              the objects that it has created, and the prepared statements of its time.
// Unfinished:  a step that was aborted draws anew. It keeps its ids only while neither attempt has
//              found a row or taken an explicit lock. It must make the same lasting calls, which
//              return their old results. It makes its other calls anew.
// Concurrency: only the session's running statement uses it, which may compute beside the loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_STEP_INPUTS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_STEP_INPUTS_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/random.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/frame/results/traced_results.h"
#include "sql/engine/types/datum.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/rows.h"

namespace sql {

// The prepared statements that one step has used or changed. sql/engine/commands implements it.
class UsedStatements {
 public:
  virtual ~UsedStatements() = default;
  // Takes back the changes of an unfinished step.
  virtual void Undo() = 0;
  // Makes a finished step see the statements as they were before it, and change only a copy.
  virtual void BeginRepetition() = 0;
};

class StepInputs {
 public:
  struct Call {
    std::string text = {};  // The function and its arguments.
    // The key of a sequence's counter. Each attempt that creates the sequence has its own.
    std::string counter = {};
    bool lasting = false;  // The end of its attempt does not undo it.
    absl::StatusOr<Datum> result = Datum();
  };
  // A call of nextval() that has succeeded. `text` and `counter` are as in Call.
  struct SequenceValue {
    std::string text = {};
    std::string counter = {};
    int64_t value = 0;
    TableId sequence = {};
  };
  // Stands for the rows that a step has found, in any order.
  struct Reads {
    uint64_t rows = 0;
    uint64_t hash = 0;
    bool untraced = false;  // It holds a lock whose other holders would leave no version.
    bool unlisted = false;  // One such lock is not among the block's ExplicitLocks.

    bool empty() const { return rows == 0 && !untraced; }
    friend bool operator==(const Reads&, const Reads&) = default;
  };

  // The inputs of one step.
  struct Record {
    std::unique_ptr<runtime::Random> random = {};  // The stream before the step's first draw.
    std::vector<int64_t> clock = {};
    std::vector<int64_t> row_ids = {};
    std::vector<SequenceValue> sequence_values = {};
    bool uses_statement_start = false;
    std::vector<Call> calls = {};
    Reads reads = {};
    std::vector<std::vector<TableId>> object_ids = {};  // One list for each schema change.
    std::unique_ptr<UsedStatements> statements = {};
    std::string obstacle = {};      // If not empty, why the step cannot run again.
    bool keeps_old_values = false;  // Only an experiment sets it.

    // These two concern the ordered values.
    bool has_values() const;
    void ForgetValues();
    size_t bytes() const;
  };

  enum class Mode : uint8_t {
    kUnlogged,    // An unfinished step that no replay will repeat. Its rows are not hashed.
    kLogged,      // An unfinished step of a block.
    kRepetition,  // A finished step.
  };
  // What one run of a step has done besides its results and writes.
  struct Summary {
    Digest effects = {};
    // The rest is set only for a repetition.
    bool drew_anew = false;                    // It needed an ordered value that was not recorded.
    std::set<std::string> counters_used = {};  // The counters from which it has drawn.
    std::vector<txn::Key> locked_rows = {};    // The rows that it has found with an exclusive lock.
    std::vector<txn::Lock> check_locks = {};   // The locks with which it has checked constraints.
  };

  explicit StepInputs(const runtime::Random& random) : random_(random) {}

  // Outside of these two, all inputs are new and nothing is recorded.
  void Begin(Record* record, Mode mode);
  Summary End();
  // Whether the running step is the repetition of a finished one.
  bool repeating() const { return run_.mode == Mode::kRepetition; }

  runtime::Random& random();
  // Makes the rest of the step draw random numbers that no other attempt has drawn.
  void UseFreshRandom() { run_.fresh_random = true; }

  // --- Ordered values ---

  // The number of ordered values that the session has used.
  uint64_t draws() const { return draws_; }
  const std::atomic<uint64_t>* draw_counter() const { return &draws_; }
  // Each returns the recorded value if it is kept, and otherwise records and returns `fresh`.
  int64_t Clock(int64_t fresh);
  int64_t RowId(int64_t fresh);
  void NoteUseOfStatementStart();
  // Returns nullopt if the caller must draw a value, and then pass it to NoteNextValue().
  std::optional<int64_t> RecallNextValue(const SequenceValue& wanted);
  absl::Status NoteNextValue(SequenceValue drawn);

  // --- New objects and prepared statements ---

  // Returns the ids that the next schema change of a repetition had before. The client may have
  // seen them as OIDs.
  std::vector<TableId> RecallObjectIds() const;
  // Call this once for each schema change that is applied.
  void NoteObjectIds(std::vector<TableId> ids);
  // Returns null outside a step. The target is null until the step uses a prepared statement.
  std::unique_ptr<UsedStatements>* used_statements() const {
    return run_.record != nullptr ? &run_.record->statements : nullptr;
  }

  // --- Reads ---

  // `key` may be empty if the step's own request has named the row.
  void NoteRow(absl::string_view key, absl::string_view value);
  // Announces that a repetition has found this row with an exclusive lock.
  void NoteLockedRow(txn::Key key);
  // Announces that a repetition at a weaker level has taken this lock for a check.
  // The list ends after kCheckLocksMax + 1 entries.
  static constexpr size_t kCheckLocksMax = 10'000;
  void NoteCheckLock(txn::Lock lock) {
    std::vector<txn::Lock>& locks = run_.summary.check_locks;
    if (locks.size() <= kCheckLocksMax) locks.push_back(std::move(lock));
  }
  // These announce a lock whose other holders need not write. The first is for a locking clause and
  // for LOCK TABLE, and the second for any other, such as that of a large object.
  void NoteExplicitLock();
  void NoteUntracedLock();

  // --- Calls ---

  // Returns nullopt if the caller must make the call, and then pass it to Note() with its result.
  std::optional<absl::StatusOr<Datum>> Recall(const Call& call);
  absl::StatusOr<Datum> Note(Call call);
  // Call this when the step has done its work. Fails with ABORTED, and records an obstacle, if the
  // step has left out a lasting call of an earlier attempt.
  absl::Status CheckLastingCalls();
  // Announces a call that can be neither skipped nor made twice. Fails in a repetition.
  absl::Status NoteUnrepeatable(absl::string_view function);
  // Announces a change of the session's state, which a repetition must make too.
  void NoteEffect(const Row& description);

 private:
  struct Run {
    Record* record = nullptr;
    Mode mode = Mode::kUnlogged;
    bool fresh_random = false;
    runtime::Random* random = nullptr;  // Null until the first draw.
    size_t clock = 0;                   // The positions in the record's lists.
    size_t row_ids = 0;
    size_t sequence_values = 0;
    size_t calls = 0;
    size_t object_ids = 0;
    std::vector<Call> owed =
        {};  // The lasting calls of earlier attempts still to come, last first.
    Reads reads = {};
    Summary summary = {};
  };

  void ClearRun();
  bool keeps_values() const { return repeating() || !has_read_ || run_.record->keeps_old_values; }
  int64_t RecordedOr(int64_t fresh, std::vector<int64_t>* recorded, size_t* position);
  std::optional<absl::StatusOr<Datum>> RecallLasting(const Call& call);
  absl::Status RefuseRetry();
  absl::Status Diverge();

  runtime::Random random_;
  const uint64_t fresh_seed_ = random_.Next();
  std::unique_ptr<runtime::Random> fresh_random_;
  std::unique_ptr<runtime::Random> repeated_random_;
  Run run_;
  // Whether `run_.reads` is not empty. A read may end on the loop while the plan draws beside it.
  std::atomic<bool> has_read_ = false;
  std::atomic<uint64_t> draws_ = 0;  // Atomic for the same reason.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_STEP_INPUTS_H_
