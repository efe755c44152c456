// Plan: an executable statement, as a tree of steps that each pass rows to their parent.
//
// PlanStatement() (planner.h) builds a plan and sql/engine/exec runs it. Plans are immutable and
// shared between runs. PlannedStatement keeps alive the catalog that a plan points into.
//
// A step's rows have `output.size()` columns. A ColumnRef in a step refers to its input row. In a
// join that is the left row followed by the right row, and in a scan the scanned columns.
// sql/engine/exec/README.md lists the places in which an expression may wait.
#ifndef SQL_ENGINE_PLAN_TREES_PLAN_H_
#define SQL_ENGINE_PLAN_TREES_PLAN_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/isolation.h"
#include "sql/engine/plan/trees/output_column.h"
#include "sql/engine/syntax/trees/expression.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct TermQuery;  // These two are defined in sql/engine/expression/terms/term_query.h.
struct TermRequest;

struct Plan;
struct TableRules;    // Defined in table_rules.h.
class PartitionScan;  // Defined in optimize/partition_scan.h.
class PartitionTree;  // Defined in partition_tree.h.
using PlanPtr = std::shared_ptr<const Plan>;

struct SortKey {
  ExpressionPtr expression;
  SortOrder order;
};

// Sets a variable of a subquery from the outer row.
struct SubqueryArgument {
  size_t variable = 0;
  ExpressionPtr value;
};

// --- Row sources ---

// VALUES; one row without columns is SELECT without FROM.
struct ValuesPlan {
  std::vector<std::vector<ExpressionPtr>> rows;
};

// The index entries whose first columns equal `prefix` and whose next column is between the bounds.
// Bounds are in value order, even for a descending column. The expressions refer to no row, except
// to the left row in a lookup join. If any evaluates to null, the span is empty.
// If the next column is sorted by extent, `low` has one value that its values must overlap.
struct KeySpan {
  struct Bound {
    ExpressionPtr value;
    bool inclusive = true;
    // The filter tests it too. If its value fails, the span has no such bound, and only a row
    // within the other bounds raises the error.
    bool is_tested = false;
  };
  std::vector<ExpressionPtr> prefix = {};
  // The positions in `prefix` that hold arrays. The span is repeated for each array element.
  std::vector<size_t> arrays = {};
  // Each run takes the tightest bound of each end.
  std::vector<Bound> low = {};
  std::vector<Bound> high = {};
  // An inverted index has one span: the rows for which a condition may hold. That is one test of a
  // column against a value in `prefix`, or else all or `any` of its parts.
  struct Search {
    const Function* test = nullptr;
    absl::StatusOr<TermQuery> (*query)(const TermRequest&) = nullptr;  // From its IndexSupport.
    size_t column = 0;  // A position in Index::columns.
    size_t value = 0;
    bool column_first = true;
    bool any = false;  // With a test, the value is an array: column operator ANY (value).
    std::vector<Search> parts = {};
  };
  std::optional<Search> search = {};
  std::vector<size_t> nulls = {};  // The positions in `prefix` that stand for IS NULL.
  bool not_null = false;           // The span has no bounds, but its next column is not null.
  // The only position in `prefix` stands for all columns of the primary index. Its value is a
  // record of them, or a stored key, which may be another table's.
  bool whole_key = false;
};

// The lock mode of a read in a read-write transaction (TX-LOCKS).
enum class RowLock : uint8_t {
  kPlain,  // A shared lock at SERIALIZABLE. The other levels read the statement's snapshot.
  kShared,
  kExclusive,
  kNone,          // Finds the candidates of SKIP LOCKED.
  kSharedNoWait,  // These three fail with 55P03 if another transaction holds a row.
  kExclusiveNoWait,
  kDeleteNoWait,
  kExistence,  // Only for single keys (TX-EXISTS).
  kDelete,
  // These two are for a single key at READ COMMITTED. They lock it as kExclusive and kDelete do,
  // and find its newest row only if that is a version of the row that the snapshot has there.
  kExclusiveSameRow,
  kDeleteSameRow,
  // In no plan. It stands for kExclusive where no locking clause has asked for the lock.
  kForWrite,
};

inline bool IsShared(RowLock lock) { return lock == RowLock::kPlain || lock == RowLock::kShared; }
inline bool IsExclusive(RowLock lock) {
  return lock == RowLock::kExclusive || lock == RowLock::kDelete;
}
inline bool WantsSameRow(RowLock lock) {
  return lock == RowLock::kExclusiveSameRow || lock == RowLock::kDeleteSameRow;
}

// An alternative for a scan in a correlated subquery. After `after_runs` runs, the executor reads
// `all` once into a hash table and answers the later runs from it, as a hash join would.
struct HashedScan {
  size_t number = 0;  // Unique within the statement.
  size_t after_runs = 0;
  PlanPtr all = {};  // The rows for any outer row. They start with the scan's columns.
  std::vector<ExpressionPtr> keys = {};    // Evaluated on those rows.
  std::vector<ExpressionPtr> probes = {};  // The values of `keys` that a run looks for.
  ExpressionPtr condition = {};            // All correlated conditions, including those on `keys`.
  PlanPtr lookup = {};  // For a system view with a lookup: the rows of one of the first runs.
  // If at least this number of runs is announced, one scan of `all` with a filter of their probes
  // answers them, even before `after_runs`.
  size_t announced_min = SIZE_MAX;
};

// ORDER BY a distance with a LIMIT. A sort and the scan of an index below it share this. The scan
// returns promising rows first, and ends once the sort has enough rows that are nearer.
struct NearestSearch {
  const Function* distance = nullptr;
  ExpressionPtr vector = {};  // The operand that reads the table, by the positions of its columns.
  size_t side = 0;            // Its position among the operands.
  // The sort sets these variables.
  size_t target = 0;  // The other operand.
  size_t count = 0;   // The number of rows that it wants. NULL means all.
  size_t cutoff = 0;  // The distance of the last of those. It is NULL while some are missing.
};
using NearestSearchPtr = std::shared_ptr<const NearestSearch>;

// A scan without an index reads only through `hashed`: a system view, or a materialized WITH query,
// which has no table either.
struct ScanPlan {
  const Table* table = nullptr;
  const Index* index = nullptr;
  std::vector<size_t> columns;  // The output columns, as positions in the table.
  // If empty, the whole index is read. Spans overlap only if their values are equal. They are read
  // in index order, regardless of their order here.
  std::vector<KeySpan> spans;
  ExpressionPtr filter = {};  // Null if there is no filter.
  bool backward = false;
  // The maximum number of rows after filtering. A null pointer or SQL NULL means no limit.
  ExpressionPtr limit = {};
  RowLock lock = RowLock::kPlain;
  // Runs the filter at the shards. Set for a selective filter on a large scan if the index has the
  // filter's columns.
  bool filter_at_shards = false;
  std::shared_ptr<const HashedScan> hashed = {};
  // The keys that may wait. The scan computes them first, and `spans` read them as variables.
  std::vector<SubqueryArgument> keys = {};
  // Set for a partitioned table. Each partition has its own index, spans and filter.
  std::shared_ptr<const PartitionScan> partitions = {};
  std::string range = {};  // See ColumnRef::range.
  // Set for a search by distance. Unless the index is one of vectors, the scan puts the value of
  // each of its rounds into the only span (sql/engine/exec/scan/widening_scan.h).
  NearestSearchPtr nearest = {};
  // An index with buckets is read in the order of its columns only if this is set. Otherwise the
  // buckets come one after the other.
  bool merges_buckets = false;
};

// Whether the scan reads a single key of the primary index. A secondary index could need a second
// read to fetch the row.
inline bool ReadsOneRow(const ScanPlan& scan) {
  return scan.index != nullptr && scan.index == &scan.table->primary() && scan.spans.size() == 1 &&
         scan.spans[0].arrays.empty() && scan.spans[0].nulls.empty() && !scan.spans[0].whole_key &&
         scan.spans[0].prefix.size() == scan.index->columns.size();
}

struct ViewLookup;  // Defined in system_view.h.

// Reads a system view or a sequence.
struct SystemViewPlan {
  const Table* view = nullptr;
  std::vector<size_t> columns;
  // If set, the step may leave out rows that have none of `keys` in the lookup's column.
  const ViewLookup* lookup = nullptr;
  std::vector<ExpressionPtr> keys = {};
  bool keys_in_array = false;  // The only expression is an array of keys.
  std::string range = {};      // See ColumnRef::range.
};

// The rows of a function with a SetBody, such as generate_series(). For any other set-returning
// function, `function` is unnest() and the call is its argument.
struct FunctionScanPlan {
  const Function* function = nullptr;
  std::vector<ExpressionPtr> arguments;
  bool with_ordinality = false;
};

// --- Operators ---

struct FilterPlan {
  PlanPtr input;
  ExpressionPtr condition;
};
struct ProjectPlan {
  PlanPtr input;
  std::vector<ExpressionPtr> expressions;
  // The step keeps the input's columns and appends the values. Each expression can read those
  // before it.
  bool appends = false;
};
struct SortPlan {
  PlanPtr input;
  std::vector<SortKey> keys;
  ExpressionPtr limit = {};  // Keeps only the top rows. A null pointer or SQL NULL keeps all.
  // The input comes sorted by this many of the first keys, so only their ties need sorting.
  size_t presorted = 0;
  // Set if the first key is the distance of this search. `target` gives one row with its target.
  NearestSearchPtr nearest = {};
  PlanPtr target = {};
};
struct LimitPlan {
  PlanPtr input;
  ExpressionPtr count = {};  // A null pointer or SQL NULL means no limit.
  ExpressionPtr offset = {};
  // WITH TIES: the rows after the last one follow as long as they equal it in these keys.
  std::vector<ExpressionPtr> ties = {};
};
// Locks the table rows in each input row, which were read without locks (TX-ROW-LOCKS). If another
// transaction has changed one since, SERIALIZABLE drops the input row, REPEATABLE READ fails, and
// READ COMMITTED runs `recheck`.
struct LockRowsPlan {
  PlanPtr input;  // Its rows start with all columns of `tables`, and may be wider than the output.
  std::vector<const Table*> tables;
  RowLock lock = RowLock::kExclusive;
  // What happens to a row that another transaction holds.
  enum class Wait : uint8_t { kWait, kSkip, kError };
  Wait wait = Wait::kSkip;
  size_t width = 0;          // The number of output columns.
  ExpressionPtr limit = {};  // If set, the number of rows that the parent will take.
  // Computes the output for one input row, or nothing if that row no longer qualifies. `arguments`
  // are evaluated on the input row with the new versions of its table rows.
  PlanPtr recheck = {};
  std::vector<SubqueryArgument> arguments = {};
  std::vector<const PartitionTree*> partitions = {};  // For each of `tables`. May be null.
  // For MERGE: a table row that has been deleted becomes nulls, and its input row is rechecked.
  bool rechecks_deleted = false;
  // `recheck` also suits a table row that has got a new primary key (TX-MOVED).
  bool follows_moves = false;
  // For a cursor: drops the rows that the transaction has changed since it was opened. `lock` is
  // kNone if the scans have locked the rows, and the step then does nothing else.
  bool skips_own_changes = false;
};

// Keeps the first row for each value of `keys`. If `keys` is empty, whole rows are compared.
struct DistinctPlan {
  PlanPtr input;
  std::vector<ExpressionPtr> keys;
};

struct AggregateCallPlan {
  const Function* aggregate = nullptr;
  std::vector<ExpressionPtr> arguments;
  ExpressionPtr filter = {};
  bool distinct = false;
  std::vector<SortKey> order = {};
  size_t direct = 0;  // This many arguments precede WITHIN GROUP, and are constant in a group.
};
// Outputs one row per group: the keys, then the aggregates. Without `groups`, it always outputs
// exactly one row.
struct AggregatePlan {
  PlanPtr input;
  std::vector<ExpressionPtr> groups;
  std::vector<AggregateCallPlan> aggregates;
  bool sorted = false;  // The input comes sorted by the groups.
  // The shards compute partial aggregates, which this step merges. The input is a scan, or else
  // unions and joins above scans: the shards sum only if the joined tables turn out to be small.
  bool at_shards = false;
};

// A window function call. WindowPlan outputs the input's columns, then one column per call.
struct WindowCallPlan {
  const Function* function = nullptr;  // A window function or an aggregate.
  std::vector<ExpressionPtr> arguments;
  std::vector<ExpressionPtr> partition_by;
  std::vector<SortKey> order_by;
  syntax::WindowFrame frame = {};
  // For the frame's start and then its end, if that bound has an offset: the offset, and for RANGE
  // also a row's sort key and that key moved by the offset, in a common type.
  std::vector<ExpressionPtr> bounds = {};
  ExpressionPtr filter = {};
};
struct WindowPlan {
  PlanPtr input;
  std::vector<WindowCallPlan> calls;
  // The input is sorted for all calls, so the step reads only as far as the next results need.
  bool sorted = false;
  // If set, the output ends before the first row whose column `rank_slot` is above this value.
  ExpressionPtr last_rank = {};
  size_t rank_slot = 0;
};

// Concatenates the rows of its inputs (UNION ALL).
struct AppendPlan {
  std::vector<PlanPtr> inputs;
  // If not empty, each input has its rows in the order of these columns, and the step merges them.
  std::vector<SortKey> order = {};
};
// Computes INTERSECT or EXCEPT.
struct SetOperationPlan {
  PlanPtr left;
  PlanPtr right;
  bool except = false;
  bool all = false;
};

// WITH RECURSIVE: runs `first`, then `next` on each iteration's rows until it finds none.
struct RecursionPlan {
  PlanPtr first;
  PlanPtr next;
  bool distinct = false;  // Removes duplicates (UNION without ALL).
  size_t table = 0;       // The number of the working table that `next` reads.
};
struct WorkingTablePlan {
  size_t table = 0;
};

// Reads a materialized WITH query. All steps with the same `table` share one run of `query`.
struct CommonTablePlan {
  size_t table = 0;
  PlanPtr query;  // Null if a WithPlan above supplies it.
};
// Passes on the rows of `input`. Each run of this step has its own run of each of `queries`.
struct WithPlan {
  PlanPtr input;
  std::vector<CommonTablePlan> queries;
};

// Joins preserve the order of the left rows. Unmatched right rows of kRight and kFull come last.
enum class JoinKind : uint8_t {
  kInner,
  kLeft,
  kRight,
  kFull,
  kSemi,     // Left rows that have a match.
  kAnti,     // Left rows that have no match.
  kNullAnti  // NOT IN: like kAnti, but a null comparison counts as a match.
};

// An equijoin. `left_keys` refer to the left row and `right_keys` to the right, both from slot 0.
struct HashJoinPlan {
  JoinKind kind = JoinKind::kInner;
  PlanPtr left;
  PlanPtr right;  // The build side, which stays in memory.
  std::vector<ExpressionPtr> left_keys;
  std::vector<ExpressionPtr> right_keys;
  ExpressionPtr condition = {};  // An additional condition on the joined row.
};
// Both inputs sorted by their keys, ascending, nulls last.
struct MergeJoinPlan {
  JoinKind kind = JoinKind::kInner;  // Only kInner and kLeft are supported.
  PlanPtr left;
  PlanPtr right;
  std::vector<ExpressionPtr> left_keys;
  std::vector<ExpressionPtr> right_keys;
  ExpressionPtr condition = {};
};
struct NestedLoopPlan {
  JoinKind kind = JoinKind::kInner;
  PlanPtr left;
  PlanPtr right;  // This input's rows are kept in memory.
  ExpressionPtr condition = {};
};
// Looks up index spans for each left row, in batches. The right columns are those of the scan.
struct LookupJoinPlan {
  JoinKind kind = JoinKind::kInner;  // Only kInner, kLeft, kSemi and kAnti are supported.
  PlanPtr left;
  ScanPlan right;  // Its spans refer to the left row; its filter to the scanned columns.
  ExpressionPtr condition = {};
  size_t right_step = 0;  // The lookups have a step number and an estimate of their own.
  double right_rows = 0;
  // If set, the hash join that takes over after `hashed_after` left rows, which are far more than
  // were expected. Its rows may have further columns at their end.
  PlanPtr hashed = {};
  size_t hashed_after = 0;
};

// Runs `subquery` for each input row and appends the result. `arguments` are evaluated on that row
// and set the subquery's variables. Without arguments, the subquery runs once.
struct SubqueryPlan {
  enum class Kind : uint8_t {
    kScalar,  // The single value: null if there is no row, error 21000 if there are several.
    kExists,
    kArray,
    kAny,  // Only in a Subplan: whether a row of values is among the records that it returns.
  };
  Kind kind = Kind::kScalar;
  PlanPtr input;
  PlanPtr subquery;
  std::vector<SubqueryArgument> arguments;
  // It has no arguments, so all runs of this step share one run of the subquery.
  bool shared = false;
  bool announces_runs = false;  // See HashedScan::announced_min.
};
// The plan of a SubqueryExpression, whose arguments go into `variables`.
struct Subplan {
  SubqueryPlan::Kind kind = SubqueryPlan::Kind::kScalar;
  PlanPtr query;
  std::vector<size_t> variables;
  // For kAny, the further arguments are the values to look for. They compare as these types.
  std::vector<Type> compared = {};
};
// FROM a, LATERAL (SELECT ... a.x ...): the input's columns, then the subquery's. A join also looks
// up the rows of any other subquery in this way.
struct LateralJoinPlan {
  JoinKind kind = JoinKind::kInner;  // Only kInner, kLeft, kSemi and kAnti are supported.
  PlanPtr input;
  PlanPtr subquery;
  std::vector<SubqueryArgument> arguments;
  ExpressionPtr condition = {};
  // Input columns that no later step reads. They become null, so that a document is not sorted or
  // stored with each of its elements.
  std::vector<size_t> unneeded = {};
  PlanPtr hashed = {};  // These two are as in LookupJoinPlan.
  size_t hashed_after = 0;
};

// --- Writes ---

// A condition of row level security on a row of the table, and the error if it does not hold.
struct PolicyCheck {
  ExpressionPtr condition;
  std::string violation;
};
struct PolicyChecks {
  std::vector<PolicyCheck> inserted = {};
  std::vector<PolicyCheck> updated = {};
  std::vector<PolicyCheck> conflicting = {};  // The existing row of ON CONFLICT DO UPDATE.
};

// Each input row has a correctly typed value for every table column, including defaults. This step
// computes the generated columns and enforces the table's rules.
struct InsertPlan {
  const Table* table = nullptr;
  const TableRules* rules = nullptr;
  bool counted = true;  // Its rows count in the command tag.
  PlanPtr input = {};

  struct Conflict {
    const Index* index = nullptr;  // The arbiter index. Null means any unique index.
    // One value per table column for DO UPDATE; empty for DO NOTHING. The expressions refer to the
    // existing row followed by the proposed row.
    std::vector<ExpressionPtr> update = {};
    std::vector<size_t> columns = {};  // Those that DO UPDATE assigns.
    ExpressionPtr condition = {};
  };
  std::optional<Conflict> conflict = {};
  std::vector<ExpressionPtr> returning = {};  // The output, evaluated on the new row.
  // If set, the new row is followed by 1 if it was updated, and by 0 if it was inserted.
  bool marks_updates = false;
  PolicyChecks policies = {};
};
// Each input row starts with all columns of the old row, which is locked. No table row appears
// twice.
struct UpdatePlan {
  const Table* table = nullptr;
  const TableRules* rules = nullptr;
  bool counted = true;  // Its rows count in the command tag.
  PlanPtr input = {};
  std::vector<size_t> columns = {};        // The assigned columns.
  std::vector<ExpressionPtr> values = {};  // Evaluated on the input row.

  // Evaluated on the input row, with the new row in place of the old row.
  std::vector<ExpressionPtr> returning = {};
  PolicyChecks policies = {};
};
struct DeletePlan {
  const Table* table = nullptr;
  const TableRules* rules = nullptr;
  bool counted = true;                        // Its rows count in the command tag.
  PlanPtr input = {};                         // Has the same layout as UpdatePlan::input.
  std::vector<ExpressionPtr> returning = {};  // Evaluated on the input row.
};

// Each input row is a row of the source with its match. It starts with all columns of the table,
// which are null without a match. A matched row is locked.
struct MergePlan {
  struct Action {
    Trigger::Event event = Trigger::kInsert;
    // The columns that get `values`, which are evaluated on the input row. An insert has all.
    std::vector<size_t> columns = {};
    std::vector<ExpressionPtr> values = {};
    std::vector<PolicyCheck> old_row_checks = {};
  };
  const Table* table = nullptr;
  const TableRules* rules = nullptr;
  bool counted = true;  // Its rows count in the command tag.
  PlanPtr input = {};
  std::vector<Action> actions = {};
  size_t choice = 0;  // The input column with a position in `actions`, or NULL for no action.
  std::vector<size_t> assigned = {};  // The columns that any update assigns.
  PolicyChecks policies = {};
};

struct Plan {
  using Node =
      std::variant<ValuesPlan, ScanPlan, SystemViewPlan, FunctionScanPlan, FilterPlan, ProjectPlan,
                   SortPlan, LimitPlan, LockRowsPlan, DistinctPlan, AggregatePlan, WindowPlan,
                   AppendPlan, SetOperationPlan, HashJoinPlan, MergeJoinPlan, NestedLoopPlan,
                   LookupJoinPlan, SubqueryPlan, LateralJoinPlan, RecursionPlan, WorkingTablePlan,
                   CommonTablePlan, WithPlan, InsertPlan, UpdatePlan, DeletePlan, MergePlan>;

  Node node;
  std::vector<OutputColumn> output;
  double rows = 0;  // The estimated number of output rows.
  size_t step = 0;  // The step's number, unique within the statement.
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_TREES_PLAN_H_
