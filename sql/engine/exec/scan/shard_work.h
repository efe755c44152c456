// ShardWork: a scan and the steps above it, in a form that the passes at the shards can run. An
// aggregate gets it from its input with Cursor::Delegate().
#ifndef SQL_ENGINE_EXEC_SCAN_SHARD_WORK_H_
#define SQL_ENGINE_EXEC_SCAN_SHARD_WORK_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/scan/scan_hints.h"
#include "sql/engine/plan/family_join.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

class ProbeTable;  // Defined in probe_table.h.

struct PassStep {
  // Other nodes read these numbers.
  enum class Kind : uint8_t { kFilter, kProject, kInner, kLeft, kSemi, kAnti };

  bool is_join() const { return kind >= Kind::kInner; }
  bool gives_both() const { return kind == Kind::kInner || kind == Kind::kLeft; }

  Kind kind = Kind::kFilter;
  std::vector<ExpressionPtr> values = {};  // The output of a projection, or a join's left keys.
  ExpressionPtr condition = {};            // A join may have none.
  std::shared_ptr<const ProbeTable> table = {};
};

// A cursor whose rows are those of other cursors: of partitions, or of the inputs of a UNION ALL.
class WorkParts {
 public:
  struct Part {
    std::unique_ptr<Cursor> cursor = {};  // Null after the last part.
    const Plan* plan = nullptr;
    PassStep conversion = {};  // Turns the part's rows into those of the whole.
    bool may_be_long = true;
    Batch first_rows = {};  // Those that the cursor has already returned.
  };
  // The whole cursor cannot be read afterwards.
  virtual runtime::Task<absl::StatusOr<Part>> TakePart() = 0;

 protected:
  ~WorkParts() = default;
};

struct ShardWork {
  // Puts the steps of `above` on top of its own. Returns whether a pass can run them all.
  bool AddStepsOf(const ShardWork& above, const ExecutionContext& context);

  // Adds a join above the other steps, if its table is small enough to travel with each page's
  // request. Returns whether it has. `table` is null if it has no rows. Call it within Guarded().
  absl::StatusOr<bool> AddJoin(const HashJoinPlan& join, std::shared_ptr<const ProbeTable> table,
                               const ExecutionContext& context);

  // Makes a join of interleaved tables the start of the work, if the cursors of its two scans can
  // delegate theirs. Returns whether it has, and else changes nothing.
  runtime::Task<absl::StatusOr<bool>> StartWith(FamilyJoin join, Cursor* left, Cursor* right);

  // If set, `scan` is that of the child, and the first step tests the joined rows.
  std::optional<FamilyJoin> family;
  std::optional<size_t> measured_parent;  // See `measured`.
  const ScanPlan* scan = nullptr;
  ScanHints hints;
  std::vector<PassStep> steps;  // From the scan upwards.
  // If the statement is measured, the Plan::step of the scan and of each of `steps`.
  std::vector<size_t> measured;
  size_t table_bytes = 0;      // The joins count their tables against the budget.
  WorkParts* parts = nullptr;  // If set, it takes the place of `scan`.
  // If the caller of Delegate() sets this, the scan has begun, and stores its unread ranges here.
  std::optional<std::vector<txn::KeyRange>> rest;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_SHARD_WORK_H_
