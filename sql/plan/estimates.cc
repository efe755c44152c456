#include "sql/plan/estimates.h"

#include <algorithm>

#include "sql/expression/function.h"
#include "sql/plan/partition_tree.h"

namespace sql {
namespace {

constexpr double kFewRows = 100;
constexpr double kRounds = 10;  // The assumed number of iterations of a recursive query.

struct RowEstimate {
  double operator()(const logical::Values& node) const {
    return static_cast<double>(node.rows.size());
  }
  double operator()(const logical::Scan& node) const { return node.table.rows; }
  double operator()(const logical::FunctionScan&) const { return kFewRows; }
  double operator()(const logical::Subquery&) const { return 1; }
  double operator()(const logical::Join& node) const {
    double rows = 1;
    for (const logical::RelationPtr& input : node.inputs) rows = std::max(rows, RowsOf(*input));
    for (const ExpressionPtr& condition : node.conditions) rows *= SelectivityOf(condition);
    return std::max(1.0, rows);
  }
  double operator()(const logical::PairJoin& node) const {
    return node.kind == JoinKind::kInner ? std::max(RowsOf(*node.left), RowsOf(*node.right))
                                         : RowsOf(*node.left);
  }
  double operator()(const logical::Aggregation& node) const {
    return node.groups.empty() ? 1 : std::max(1.0, RowsOf(*node.input) / 10);
  }
  double operator()(const logical::Limit& node) const {
    if (node.barrier) return RowsOf(*node.input);
    const Constant* const count = node.count == nullptr ? nullptr : As<Constant>(node.count);
    const double rows = count == nullptr || count->value.is_null()
                            ? kUnknownLimit
                            : static_cast<double>(count->value.integer());
    return std::min(rows, RowsOf(*node.input));
  }
  double operator()(const logical::SetOperation& node) const {
    double rows = 0;
    for (const auto& input : node.inputs) rows += RowsOf(*input.relation);
    return rows;
  }
  double operator()(const logical::Recursion& node) const {
    return kRounds * RowsOf(*node.first.relation);
  }
  double operator()(const logical::WorkingTable& node) const { return node.rows; }
  template <typename Other>
  double operator()(const Other& node) const {
    return RowsOf(*node.input);
  }
};

}  // namespace

double EstimateRows(const Table& table, TableSizes* sizes) {
  constexpr double kNotCounted = 100'000;
  constexpr double kLeast = 100;
  constexpr double kViewRows = 500;
  if (table.kind != Table::Kind::kStored) return kViewRows;
  if (sizes == nullptr) return kNotCounted;
  return std::max(kLeast, sizes->RowsOf(table.id).value_or(kNotCounted));
}

double EstimateRows(const PartitionTree& partitions, TableSizes* sizes) {
  constexpr size_t kSamplesMax = 8;
  const std::vector<PartitionTree::Leaf>& leaves = partitions.leaves();
  const size_t samples = std::min(kSamplesMax, leaves.size());
  if (samples == 0) return 1;
  double rows = 0;
  for (size_t i = 0; i < samples; ++i)
    rows += EstimateRows(*leaves[i * leaves.size() / samples].table, sizes);
  return rows * static_cast<double>(leaves.size()) / static_cast<double>(samples);
}

double RowsOf(const logical::Relation& relation) {
  return std::visit(RowEstimate{}, relation.node);
}

double SelectivityOf(const ExpressionPtr& condition) {
  if (const Call* const call = As<Call>(condition)) {
    switch (call->function->comparison) {
      case Comparison::kEqual:
        return kEqualSelectivity;
      case Comparison::kNotEqual:
        return 1 - kEqualSelectivity;
      case Comparison::kNone:
        return kOtherSelectivity;
      default:
        return kRangeSelectivity;
    }
  }
  if (const auto* const in = As<InExpression>(condition))
    return std::min(1.0, kEqualSelectivity * static_cast<double>(in->values.size()));
  if (As<IsNullExpression>(condition) != nullptr) return kEqualSelectivity;
  double selectivity = 1;
  if (const auto* const all = As<AndExpression>(condition)) {
    for (const ExpressionPtr& term : all->terms) selectivity *= SelectivityOf(term);
    return selectivity;
  }
  if (const auto* const any = As<OrExpression>(condition)) {
    for (const ExpressionPtr& term : any->terms) selectivity *= 1 - SelectivityOf(term);
    return 1 - selectivity;
  }
  if (const auto* const negation = As<NotExpression>(condition))
    return 1 - SelectivityOf(negation->term);
  return kOtherSelectivity;
}

}  // namespace sql
