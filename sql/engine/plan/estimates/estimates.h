// Estimator: the planner's estimates of row counts, and its cost constants.
//
// Estimates come from the statistics of the statement's tables (statistics.h). Conditions on
// different columns count as independent, unless the columns lead an index. Where statistics are
// missing, each kind of condition keeps a fixed share of the rows.
//
// Owner: the Binding of one statement.
#ifndef SQL_ENGINE_PLAN_ESTIMATES_ESTIMATES_H_
#define SQL_ENGINE_PLAN_ESTIMATES_ESTIMATES_H_

#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <utility>
#include <vector>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/estimates/column_shares.h"
#include "sql/engine/plan/estimates/premises.h"
#include "sql/engine/plan/estimates/table_sizes.h"
#include "sql/engine/plan/key_tests.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical.h"

namespace sql {

// The statistics that stand for a table. Those of a partitioned table are of one large partition.
struct TableProfile {
  StatisticsPtr statistics = {};
  const Table* sampled = nullptr;
  AttributeSet unlike = {};  // The columns of `sampled` that differ between the partitions.
};

class Estimator {
 public:
  // `sizes` may be null. `run` has the parameters and the session of a typical run, or neither.
  Estimator(TableSizes* sizes, const Evaluation& run) : sizes_(sizes), run_(run) {}

  // Sets the table's row count, and makes its columns known. An uncounted table is taken as large.
  void AddTable(TableColumns* table);
  // Does the same for a partition, whose row count is set.
  void AddPartition(TableColumns* table, TableProfile profile);
  // Returns the rows in those leaves of a union that lack one of its indexes. Else returns 0.
  double RowsOutside(const TableColumns& table, const Index& index) const;
  const TableProfile& ProfileOf(const TableColumns& table) const;
  bool Knows(const TableColumns& table) const { return ProfileOf(table).statistics != nullptr; }
  // Whether any table of the statement has statistics.
  bool informed() const { return informed_; }
  const Evaluation& run() const { return run_; }

  // Every part of the planner has the estimator, so it also knows which rewrites are turned off.
  bool Allows(PlanRewrite rewrite) const { return !disabled_.Has(rewrite); }
  RewriteSet disabled() const { return disabled_; }
  void set_disabled(RewriteSet disabled) { disabled_ = disabled; }
  // Likewise, it has the object that answers questions about the parameters.
  Premises* premises() const { return &premises_; }

  double RowsOf(const logical::Relation& relation);
  // The number of rows that a LIMIT allows.
  double RowsAllowedBy(const ExpressionPtr& limit);
  // The share of the rows of a join that satisfy all conditions. The attributes in `fixed` have
  // one value in all these rows.
  double ShareOf(const Conditions& conditions, AttributeSet fixed = {});
  // The same for one table. The values of other tables count as unknown constants.
  double ShareOf(const TableColumns& table, const Conditions& conditions);
  double ShareOf(const TableColumns& table, const std::vector<KeyTest>& tests);
  // The number of different values of `keys` in `rows` rows, or nullopt without statistics.
  std::optional<double> GroupsOf(const std::vector<ExpressionPtr>& keys, double rows) const;
  // The number of groups in `rows` input rows. Without statistics it is a guess.
  double GroupsOf(const logical::Aggregation& node, double rows) const;

  // Whether the statement has a security barrier, even one that has been dropped as needless.
  bool has_barriers() const { return has_barriers_; }
  void NoteBarrier() { has_barriers_ = true; }

  // Whether the statement takes locks, as far as it is bound.
  bool TakesLocks() {
    asked_about_locks_ = true;
    return takes_locks_();
  }
  void set_takes_locks(std::function<bool()> test) { takes_locks_ = std::move(test); }
  bool asked_about_locks() const { return asked_about_locks_; }

  // Notes that estimates have decided between indexes or join orders.
  void NoteChoice() { chose_ = true; }
  // The tables whose statistics could change such a choice.
  std::vector<TableId> DecisiveTables() const;
  std::vector<Assumption> TakeAssumptions();

 private:
  struct Known {
    TableColumns table;
    TableProfile profile;

    // Returns null if the column has no statistics.
    const ColumnStatistics* StatisticsOf(size_t column) const;
    // Returns 0 if the number is unknown.
    double DistinctOf(size_t column) const;
    double DistinctOf(const AttributeSet& attributes) const;
    double Grown(double distinct) const;
  };

  // Returns null for an attribute that is not a column of a table.
  const Known* Find(Attribute attribute) const;
  double CountOf(const Table& table, TableProfile* profile);
  // Without statistics this returns nullopt.
  std::optional<double> ShareOfColumn(const Known& known, const std::vector<KeyTest>& tests);
  double ShareOfOther(const Known& known, const ExpressionPtr& condition);
  std::optional<double> ShareByValues(const Known& known, const ExpressionPtr& condition);
  double ShareOfPairs(const AttributeSet& left, const AttributeSet& right) const;

  TableSizes* const sizes_;
  const Evaluation run_;
  std::map<Attribute, Known> tables_;  // By their first attribute.
  std::vector<TableId> counted_;
  bool informed_ = false;
  bool chose_ = false;
  bool has_barriers_ = false;
  std::vector<Assumption> assumptions_;
  std::vector<std::pair<ExpressionPtr, double>> evaluated_;  // The results of ShareByValues().
  RewriteSet disabled_;
  mutable Premises premises_;
  std::function<bool()> takes_locks_;
  bool asked_about_locks_ = false;
};

// Returns the columns that a condition equates with a value that reads none of `varying`.
AttributeSet FixedColumnsOf(const Conditions& conditions, const AttributeSet& varying);

// The number of index entries from which pushing work down to the shards pays off.
inline constexpr double kManyEntries = 1000;
// A hash join with at most this number of keys sends a filter of them to the other side's scan. The
// filter travels with each request for a page, which limits its size.
inline constexpr size_t kJoinFilterValuesMax = 64 << 10;
// No full scan counts as shorter, because the table may grow and a transaction locks all of it.
inline constexpr double kTableRowsMin = 100;

// Estimates the fraction of rows that satisfy the condition, without statistics.
double SelectivityOf(const ExpressionPtr& condition);
inline constexpr double kEqualSelectivity = 0.01;
inline constexpr double kRangeSelectivity = 0.3;
inline constexpr double kOtherSelectivity = 0.3;
// The largest fraction of a table that a partial index is assumed to hold.
inline constexpr double kPartialIndexShare = 0.1;

// The cost of a random read, where reading the next row of a range costs 1. It applies to each
// entry of a non-covering index and to each lookup of a join.
inline constexpr double kLookupCost = 8;
// The cost of a request to a shard that cannot be batched with others.
inline constexpr double kRoundTripCost = 200;
// The cost of sorting a row or adding it to a hash table.
inline constexpr double kKeepCost = 2;

// The assumed length of an array that is unknown at planning time.
inline constexpr double kArrayLength = 10;

// The assumed value of a limit that is unknown at planning time.
inline constexpr double kUnknownLimit = 100;

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_ESTIMATES_ESTIMATES_H_
