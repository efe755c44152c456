// PhysicalPlanner: turns a logical tree into an executable Plan.
//
// Plan nodes are built bottom-up. Each parent passes its requirements down: columns, a preferred
// order and a row limit. Attributes become positions in rows. A subquery's outer references become
// variables, which the executor sets for each outer row.
#ifndef SQL_ENGINE_PLAN_OPTIMIZE_PHYSICAL_PLANNER_H_
#define SQL_ENGINE_PLAN_OPTIMIZE_PHYSICAL_PLANNER_H_

#include <cstddef>
#include <limits>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/binding.h"
#include "sql/engine/plan/optimize/access_path.h"
#include "sql/engine/plan/optimize/ordering.h"
#include "sql/engine/plan/optimize/partition_scan.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical.h"
#include "sql/engine/plan/trees/plan.h"

namespace sql {

// The attribute at each position of a row.
using Layout = std::vector<Attribute>;
// Returns the layout of a whole row of `table`, whose attributes start at `first`.
Layout RowLayout(const Table& table, Attribute first);

struct Step {
  std::shared_ptr<Plan> plan;
  Layout layout;
  Ordering ordering = {};
  // The step is a large scan of a covering index, so work on its rows can be pushed down to the
  // shards.
  bool long_scan = false;
};

struct Wanted {
  AttributeSet attributes;
  // The preferred order, which would avoid a sort.
  std::vector<OrderColumn> order = {};
  // How many leading rows in that order are needed. `rows` is an estimate; `first` is the exact
  // count, or null if that is unknown.
  double rows = std::numeric_limits<double>::infinity();
  ExpressionPtr first = {};
};

struct RankLimit;  // Defined in window_limits.h.

class PhysicalPlanner {
 public:
  explicit PhysicalPlanner(Binding* binding) : binding_(*binding) {}
  PhysicalPlanner(const PhysicalPlanner&) = delete;
  PhysicalPlanner& operator=(const PhysicalPlanner&) = delete;

  Step Build(const logical::Relation& relation, const Wanted& wanted);
  // Builds a step that outputs exactly the query's columns.
  Step Build(const Query& query);
  // Builds a step whose rows start with `first_columns`, as UPDATE and DELETE require.
  Step BuildWith(const logical::Relation& relation, const Layout& first_columns,
                 const AttributeSet& wanted);

  // Returns any error found during planning. The plan may run only if this is OK.
  const absl::Status& status() const { return mistake_; }

  // --- Building blocks for JoinPlanner and ChangePlanner ---

  // These replace attributes with positions in `layout`, and outer references with variables.
  ExpressionPtr Lower(const ExpressionPtr& expression, const Layout& layout);
  std::vector<ExpressionPtr> Lower(const std::vector<ExpressionPtr>& expressions,
                                   const Layout& layout);
  std::vector<SortKey> Lower(const std::vector<SortKey>& keys, const Layout& layout);

  // Makes `*input` append the value of `expression` to each row, and returns a reference to that
  // attribute. Positions in the input's rows stay valid.
  ExpressionPtr Append(const ExpressionPtr& expression, Step* input);
  // Does that if the expression waits, and else returns the expression.
  ExpressionPtr Precomputed(const ExpressionPtr& expression, Step* input) {
    return Waits(*expression) ? Append(expression, input) : expression;
  }

  Step MakeStep(Plan::Node node, Layout layout, double rows, Ordering ordering = {});
  // Ends the planning of an interrupted statement. The result has these attributes and no rows.
  Step Abandon(const AttributeSet& attributes);
  // Reorders the columns of `input` so that its rows start with `first_columns`.
  Step StartWith(Step input, const Layout& first_columns);
  // Gives the rows exactly these of their columns.
  Step WithLayout(Step input, Layout layout);
  Step Filter(Step input, const std::vector<ExpressionPtr>& conditions);
  Step Project(Step input, const std::vector<Query::Column>& columns);
  std::vector<OutputColumn> OutputOf(const std::vector<Query::Column>& columns) const;
  // Plans a scan for the rows that satisfy all conditions.
  Step Scan(const logical::Scan& scan, std::vector<ExpressionPtr> conditions, const Wanted& wanted,
            bool may_unite = true);
  // Plans the same for rows that the executor keeps.
  Step Scan(const logical::WorkingTable& table, const std::vector<ExpressionPtr>& conditions);
  // Builds the scan for `path`, with the output `layout`. Its spans refer to rows of `outer`.
  ScanPlan MakeScan(const logical::Scan& scan, const AccessPath& path, const Layout& layout,
                    const Layout& outer);
  // Describes a scan of a table's partitions. `left` is the left row of a lookup join, or empty.
  // The caller must test the conditions on ctid.
  PartitionScan::Request RequestFor(const TableColumns& table,
                                    std::vector<ExpressionPtr> conditions, const Layout& left);
  // Returns the columns that a scan must read: those in `wanted` and those that the filter uses.
  static Layout LayoutOf(const TableColumns& table, const AttributeSet& wanted,
                         const std::vector<ExpressionPtr>& filter);

  // `limit` may be null. The step may still return rows beyond it.
  Step BuildWindow(const logical::Window& node, Wanted wanted, const RankLimit* limit);
  Step Apply(Step input, const logical::Subquery& subquery);
  // Runs `right` for each row of `left`. With `gives_way`, the caller adds LateralJoinPlan::hashed.
  Step LateralJoin(JoinKind kind, Step left, const logical::Relation& right,
                   const std::vector<ExpressionPtr>& conditions, const AttributeSet& wanted,
                   bool gives_way = false);
  // Whether the steps that are being planned may run more than once.
  bool is_repeated() const { return frame_ != nullptr && frame_->repeated; }

  const Binding& binding() const { return binding_; }
  bool Allows(PlanRewrite rewrite) const { return binding_.estimator().Allows(rewrite); }
  size_t AddStep() { return binding_.AddStep(); }

 private:
  using Arguments = std::vector<SubqueryArgument>;
  // Maps each outer reference of a subquery to a variable.
  struct Frame {
    Frame* around = nullptr;
    bool repeated = false;    // The subquery may run more than once.
    bool gives_way = false;   // After many runs, a hash join replaces the whole subquery.
    bool wants_runs = false;  // One of its scans can read for many runs at once.
    std::vector<std::pair<Attribute, size_t>> variables = {};
  };

  Step BuildNode(const logical::Values& node, const Wanted& wanted);
  Step BuildNode(const logical::Scan& node, const Wanted& wanted);
  // Reads a partitioned table. `path` is the best on its own indexes, and gives the estimates.
  Step ScanPartitions(const logical::Scan& scan, std::vector<ExpressionPtr> conditions,
                      const AccessPath& path, const Wanted& wanted);
  // Replaces the values that wait in the key tests of `conditions` with variables that `keys` set.
  std::vector<ExpressionPtr> ComputeKeysFirst(const TableColumns& table,
                                              std::vector<ExpressionPtr> conditions,
                                              Arguments* keys);
  // Reads a system view or a sequence.
  Step ScanView(const logical::Scan& scan, const std::vector<ExpressionPtr>& conditions,
                const Wanted& wanted);
  Step BuildNode(const logical::FunctionScan& node, const Wanted& wanted);
  Step BuildNode(const logical::Subquery& node, const Wanted& wanted);
  Step BuildNode(const logical::Join& node, const Wanted& wanted);
  Step BuildNode(const logical::PairJoin& node, const Wanted& wanted);
  Step BuildNode(const logical::Extend& node, const Wanted& wanted);
  Step BuildNode(const logical::Apply& node, const Wanted& wanted);
  Step BuildNode(const logical::Aggregation& node, const Wanted& wanted);
  Step BuildNode(const logical::Window& node, const Wanted& wanted);
  Step BuildNode(const logical::Distinct& node, const Wanted& wanted);
  Step BuildNode(const logical::Sort& node, const Wanted& wanted);
  // Replaces the unsorted `*input` with one that has the order of some first columns of
  // `wanted.order`, if that spares most of its rows. Returns their number.
  size_t Presort(const logical::Sort& node, Wanted wanted, Step* input);
  // Returns nullopt unless an index may find the first rows (nearest_planner.h).
  std::optional<Step> SortNearest(const logical::Relation& rows, const std::vector<SortKey>& keys,
                                  const Wanted& wanted);
  Step BuildNode(const logical::Limit& node, const Wanted& wanted);
  Step BuildNode(const logical::LockRows& node, const Wanted& wanted);
  Step BuildNode(const logical::SetOperation& node, const Wanted& wanted);
  Step BuildNode(const logical::Recursion& node, const Wanted& wanted);
  Step BuildNode(const logical::WorkingTable& node, const Wanted& wanted);
  Step BuildNode(const logical::With& node, const Wanted& wanted);
  // Builds the input of a step whose calls have effects. As in PostgreSQL, a sort above that step
  // makes it run for all rows, even if an index has the order and LIMIT needs only a few.
  Step BuildBelowEffects(const logical::RelationPtr& input, const Wanted& wanted);
  // Plans all rows of one input of a set operation.
  PlanPtr BuildInput(const logical::SetOperation::Input& input);
  Step BuildUnion(const logical::SetOperation& node, const Wanted& above);
  // Plans one input of a union, with the columns `layout`.
  Step BuildBranch(const logical::SetOperation& node, size_t branch, const Layout& layout,
                   const Wanted& wanted);
  // Runs `rows` only if the conditions hold, which read none of its columns.
  Step Gated(Step rows, const std::vector<ExpressionPtr>& gates);

  // Whether a step may leave the attribute out. Precondition: computing it has no effects.
  bool IsUnused(Attribute attribute, const Wanted& wanted) const {
    return !wanted.attributes.Has(attribute) && Allows(PlanRewrite::kDropUnused);
  }
  OutputColumn OutputOf(Attribute attribute) const;
  ExpressionPtr VariableFor(Attribute attribute, const Type& type);
  // Returns the assignments that set a subquery's variables from an outer row of `layout`.
  Arguments ArgumentsOf(const Frame& frame, const Layout& layout);
  ExpressionPtr FirstRows(const logical::Limit& limit);
  // Lowers Precomputed(`expression`), for a step that cannot wait. An expression that waits is
  // computed only where `filter`, which may be null, holds.
  ExpressionPtr LowerOn(const ExpressionPtr& expression, Step* input,
                        const ExpressionPtr& filter = nullptr);
  std::vector<ExpressionPtr> LowerOn(std::vector<ExpressionPtr> expressions, Step* input,
                                     const ExpressionPtr& filter = nullptr);
  std::vector<SortKey> LowerOn(std::vector<SortKey> keys, Step* input,
                               const ExpressionPtr& filter = nullptr);
  // Returns the FILTER of an aggregate in a form that can be tested twice. It may be null.
  ExpressionPtr RepeatableFilter(const ExpressionPtr& filter, Step* input);
  // Computes the volatile and waiting keys of the windows below them, each once for a row.
  void PrecomputeKeys(std::vector<WindowCallPlan>* calls, Step* input);
  std::shared_ptr<const Subplan> SubplanOf(const SubqueryExpression& expression);
  // Builds the plan of a subquery, whose outer references `frame` collects.
  PlanPtr BuildSubquery(const logical::Subquery& subquery, Frame* frame);
  // Gives the scan `step` a HashedScan if that pays off. `cost` is the cost of one run.
  void AddHashedScan(const logical::Scan& scan, std::vector<ExpressionPtr> conditions,
                     const Wanted& wanted, double cost, Step* step);
  // Plans LockRowsPlan::recheck, whose rows start with `layout`. `frame` receives what it needs
  // from the changed row.
  PlanPtr BuildRecheck(const logical::LockRows& node, const Layout& layout, Frame* frame);
  Frame FrameFor(const AttributeSet& outer) const;

  Binding& binding_;
  Frame* frame_ = nullptr;  // Null in the outermost query.
  absl::Status mistake_;
  int presort_tries_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_OPTIMIZE_PHYSICAL_PLANNER_H_
