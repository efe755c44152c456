#include "sql/engine/plan/estimates/estimates.h"

#include <algorithm>
#include <variant>

#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/conditions/normal_form.h"
#include "sql/engine/plan/conditions/partition_tree.h"

namespace sql {
namespace {

constexpr double kFewRows = 100;
constexpr double kRounds = 10;  // The assumed number of iterations of a recursive query.
constexpr double kRowsMax = 1e18;

struct RowEstimate {
  Estimator& estimator;

  double RowsOf(const logical::Relation& relation) const { return estimator.RowsOf(relation); }

  double operator()(const logical::Values& node) const {
    return static_cast<double>(node.rows.size());
  }
  double operator()(const logical::Scan& node) const { return node.table.rows; }
  double operator()(const logical::FunctionScan&) const { return kFewRows; }
  double operator()(const logical::Subquery&) const { return 1; }
  double operator()(const logical::Join& node) const {
    // Without statistics, the share of a join's key says too little about the product.
    double rows = 1;
    for (const logical::RelationPtr& input : node.inputs) {
      const double of_input = RowsOf(*input);
      rows = estimator.informed() ? std::min(rows * of_input, 1e100) : std::max(rows, of_input);
    }
    return std::clamp(rows * estimator.ShareOf(node.conditions), 1.0, kRowsMax);
  }
  double operator()(const logical::PairJoin& node) const {
    const double left = RowsOf(*node.left);
    if (node.kind == JoinKind::kInner) return std::max(left, RowsOf(*node.right));
    if (!estimator.informed() || node.kind > JoinKind::kSemi) return left;
    const double right = RowsOf(*node.right);
    const double pairs = left * right * estimator.ShareOf(node.conditions);
    if (node.kind == JoinKind::kSemi) return std::max(1.0, std::min(left, pairs));
    return std::min(kRowsMax, std::max({pairs, node.kind == JoinKind::kRight ? 0 : left,
                                        node.kind == JoinKind::kLeft ? 0 : right}));
  }
  double operator()(const logical::Aggregation& node) const {
    return node.groups.empty() ? 1 : estimator.GroupsOf(node, RowsOf(*node.input));
  }
  double operator()(const logical::Distinct& node) const {
    const double rows = RowsOf(*node.input);
    return estimator.GroupsOf(node.keys, rows).value_or(rows);
  }
  double operator()(const logical::Limit& node) const {
    if (node.barrier) return RowsOf(*node.input);
    const double rows = node.count == nullptr ? kUnknownLimit : estimator.RowsAllowedBy(node.count);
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

// Returns the two sides if the condition is an equality, and else null.
const std::vector<ExpressionPtr>* SidesOfEquality(const ExpressionPtr& condition) {
  const Call* const call = As<Call>(condition);
  return call != nullptr && call->function->comparison == Comparison::kEqual ? &call->arguments
                                                                             : nullptr;
}

double GuessedShareOf(const KeyTest& test) {
  if (test.comparison == Comparison::kNone) return kEqualSelectivity;
  if (test.comparison != Comparison::kEqual) return kRangeSelectivity;
  return std::min(1.0, kEqualSelectivity * test.length());
}

bool IsSameTest(const ColumnTest& a, const ColumnTest& b) {
  const auto same = [](const KeySpan::Bound& x, const KeySpan::Bound& y) {
    return IsSameValue(x.value, y.value);
  };
  return a.column == b.column && a.values == b.values && std::ranges::equal(a.low, b.low, same) &&
         std::ranges::equal(a.high, b.high, same);
}

}  // namespace

// --- Tables ---

double Estimator::CountOf(const Table& table, TableProfile* profile) {
  constexpr double kNotCounted = 100'000;
  if (sizes_ == nullptr) return kNotCounted;
  if (std::ranges::count(counted_, table.id) == 0) counted_.push_back(table.id);
  const double rows = sizes_->RowsOf(table.id).value_or(kNotCounted);
  StatisticsPtr statistics = sizes_->StatisticsOf(table.id);
  if (statistics == nullptr || !statistics->Describe(table) || statistics->rows == 0)
    return std::max(kTableRowsMin, rows);
  if (profile->statistics == nullptr || profile->statistics->rows < statistics->rows)
    *profile = {.statistics = std::move(statistics), .sampled = &table};
  return std::max(1.0, rows);
}

void Estimator::AddTable(TableColumns* table) {
  constexpr double kViewRows = 500;
  // Children differ more in size than partitions do.
  const size_t counted_max = table->table->is_union() ? 64 : 8;
  TableProfile profile;
  if (table->table->kind != Table::Kind::kStored) {
    table->rows = kViewRows;
  } else if (table->partitions == nullptr) {
    table->rows = CountOf(*table->table, &profile);
  } else {
    const std::vector<PartitionTree::Leaf>& leaves = table->partitions->leaves();
    const size_t counted = std::min(counted_max, leaves.size());
    double rows = 0;
    for (size_t i = 0; i < counted; ++i)
      rows += CountOf(*leaves[i * leaves.size() / counted].table, &profile);
    table->rows =
        counted == 0 ? 1 : rows * static_cast<double>(leaves.size()) / static_cast<double>(counted);
    if (profile.sampled != nullptr) {
      AttributesOf(table->partitions->node(0).level.keys).ForEach([&](size_t key) {
        if (const auto column = profile.sampled->FindColumn(table->table->columns[key].name))
          profile.unlike.Add(*column);
      });
    }
  }
  AddPartition(table, std::move(profile));
}

void Estimator::AddPartition(TableColumns* table, TableProfile profile) {
  table->estimator = this;
  informed_ |= profile.statistics != nullptr;
  tables_.insert_or_assign(table->first, Known{*table, std::move(profile)});
}

double Estimator::RowsOutside(const TableColumns& table, const Index& index) const {
  const bool in_all_leaves = !table.table->is_union() && !index.name.empty();
  if (in_all_leaves || table.partitions == nullptr || sizes_ == nullptr) return 0;
  double rows = 0;
  for (size_t leaf = 0; leaf < table.partitions->leaves().size(); ++leaf) {
    if (table.partitions->IndexOf(index, leaf) == nullptr)
      rows += sizes_->RowsOf(table.partitions->leaves()[leaf].table->id).value_or(kTableRowsMin);
  }
  return rows;
}

const TableProfile& Estimator::ProfileOf(const TableColumns& table) const {
  return tables_.at(table.first).profile;
}

const Estimator::Known* Estimator::Find(Attribute attribute) const {
  auto after = tables_.upper_bound(attribute);
  if (after == tables_.begin()) return nullptr;
  const Known& known = (--after)->second;
  return known.table.Has(attribute) ? &known : nullptr;
}

std::vector<TableId> Estimator::DecisiveTables() const {
  return chose_ ? counted_ : std::vector<TableId>();
}

std::vector<Assumption> Estimator::TakeAssumptions() {
  if (!chose_)
    std::erase_if(assumptions_, [](const Assumption& made) { return made.limit != nullptr; });
  return std::move(assumptions_);
}

const ColumnStatistics* Estimator::Known::StatisticsOf(size_t column) const {
  if (profile.statistics == nullptr) return nullptr;
  const Column& wanted = table.table->columns[column];
  if (profile.sampled->id == table.table->id) return profile.statistics->Of(wanted);
  const std::optional<size_t> same = profile.sampled->FindColumn(wanted.name);
  if (!same || profile.unlike.Has(*same)) return nullptr;
  return profile.statistics->Of(profile.sampled->columns[*same]);
}

// As in PostgreSQL, a column with many values is taken to gain more as the table grows.
double Estimator::Known::Grown(double distinct) const {
  const double before = profile.statistics->rows;
  return std::max(1.0, distinct > before / 10 ? distinct * table.rows / before : distinct);
}

double Estimator::Known::DistinctOf(size_t column) const {
  const ColumnStatistics* const statistics = StatisticsOf(column);
  if (statistics == nullptr) return 0;
  return statistics->distinct > 0 || statistics->null_share == 1 ? Grown(statistics->distinct) : 0;
}

double Estimator::Known::DistinctOf(const AttributeSet& attributes) const {
  const auto is_given = [&](const IndexColumn& key) {
    return attributes.Has(table.first + key.column);
  };
  for (const Index& index : table.table->indexes) {
    if (index.unique && !index.partial() && std::ranges::all_of(index.columns, is_given))
      return table.rows;
  }
  double product = 1;
  std::vector<ColumnId> ids;
  attributes.ForEach([&](Attribute attribute) {
    product = std::min(table.rows, product * DistinctOf(attribute - table.first));
    if (product > 0) ids.push_back(StatisticsOf(attribute - table.first)->column);
  });
  if (product == 0 || ids.size() < 2) return product;
  std::ranges::sort(ids);
  const std::vector<TableStatistics::Prefix>& prefixes = profile.statistics->prefixes;
  const auto prefix = std::ranges::find(prefixes, ids, &TableStatistics::Prefix::columns);
  return prefix != prefixes.end() ? Grown(prefix->distinct) : product;
}

// --- Conditions on one table ---

std::optional<double> Estimator::ShareOfColumn(const Known& known,
                                               const std::vector<KeyTest>& tests) {
  const size_t column = tests.front().column;
  const double distinct = known.DistinctOf(column);
  if (distinct == 0) return std::nullopt;
  ColumnTest test{.column = {known.profile.statistics, known.StatisticsOf(column)},
                  .rows = known.table.rows,
                  .distinct = distinct};
  for (const KeyTest& key : tests) {
    if (key.comparison == Comparison::kNone) return std::nullopt;
    if (key.is_null()) return std::max(test.column->null_share, 1 / test.rows);
    if (key.is_not_null()) continue;
    if (key.comparison == Comparison::kEqual) {
      if (!test.values.empty() && test.values.size() <= key.values.size()) continue;
      test.values = key.values;
      test.array = key.array;
      continue;
    }
    auto& bounds = Satisfies(key.comparison, 1) ? test.low : test.high;
    bounds.push_back({.value = key.values[0], .inclusive = Satisfies(key.comparison, 0)});
  }
  if (test.values.empty() && test.low.empty() && test.high.empty())
    return std::max(1 - test.column->null_share, 1 / test.rows);
  if (!test.DependsOnRun()) return test.Share(run_);
  for (const Assumption& made : assumptions_) {
    if (IsSameTest(made.test, test)) return made.share;
  }
  const double share = test.Share(run_);
  assumptions_.push_back({std::move(test), share});
  return share;
}

double Estimator::ShareOf(const TableColumns& table, const std::vector<KeyTest>& tests) {
  const Known& known = tables_.at(table.first);
  double share = 1;
  if (known.profile.statistics == nullptr) {
    for (const KeyTest& test : tests) share *= GuessedShareOf(test);
    return share;
  }
  std::map<size_t, std::vector<KeyTest>> by_column;
  for (const KeyTest& test : tests) by_column[test.column].push_back(test);
  double least = 1;
  double combinations = 1;
  AttributeSet equated;
  for (const auto& [column, of_column] : by_column) {
    double guess = 1;
    for (const KeyTest& test : of_column) guess *= GuessedShareOf(test);
    const std::optional<double> found = ShareOfColumn(known, of_column);
    share *= found.value_or(guess);
    least = std::min(least, found.value_or(guess));
    if (!found || of_column.front().comparison != Comparison::kEqual) continue;
    equated.Add(table.first + column);
    combinations *= known.DistinctOf(column);
  }
  // Columns that have fewer combinations than they could have depend on each other.
  if (by_column.size() > 1 && !equated.empty())
    share *= std::max(1.0, std::min(combinations, table.rows) / known.DistinctOf(equated));
  return std::min(share, least);
}

std::optional<double> Estimator::ShareByValues(const Known& known, const ExpressionPtr& condition) {
  const auto done = std::ranges::find_if(
      evaluated_, [&condition](const auto& known) { return Alike(*known.first, *condition); });
  if (done != evaluated_.end()) return done->second;
  std::optional<Attribute> only;
  const bool reads_more = AnyPart(*condition, [&](const Expression& part) {
    if (const auto* const column = std::get_if<ColumnRef>(&part.node))
      return std::exchange(only, column->slot).value_or(column->slot) != column->slot;
    return (std::holds_alternative<ParameterRef>(part.node) && !IsConstant(part)) ||
           std::holds_alternative<VariableRef>(part.node);
  });
  if (reads_more || !only || !known.table.Has(*only) || Waits(*condition) ||
      VolatilityOf(*condition) != Volatility::kImmutable ||
      known.DistinctOf(*only - known.table.first) == 0)
    return std::nullopt;
  ExpressionPtr on_value = Rewrite(condition, [](const ExpressionPtr& part) {
    return As<ColumnRef>(part) != nullptr ? MakeColumnRef(part->type, 0, {}) : nullptr;
  });
  if (const auto literals = OpenLiterals::Within(*on_value))
    on_value = literals->ForEstimate(on_value);
  const double share =
      ShareAmongListedValues(*known.StatisticsOf(*only - known.table.first), *on_value);
  evaluated_.emplace_back(condition, std::max(share, 1 / known.table.rows));
  return evaluated_.back().second;
}

double Estimator::ShareOfOther(const Known& known, const ExpressionPtr& condition) {
  if (const auto* const any = As<OrExpression>(condition)) {
    double missed = 1;
    for (const ExpressionPtr& term : any->terms) {
      if (runtime::Interrupted()) break;
      missed *= 1 - ShareOf(known.table, TermsOf(term));
    }
    return 1 - missed;
  }
  if (const std::optional<double> share = ShareByValues(known, condition)) return *share;
  if (const auto* const negation = As<NotExpression>(condition))
    return 1 - ShareOf(known.table, TermsOf(negation->term));
  return SelectivityOf(condition);
}

double Estimator::ShareOf(const TableColumns& table, const Conditions& conditions) {
  const Known& known = tables_.at(table.first);
  double share = 1;
  if (known.profile.statistics == nullptr) {
    for (const ExpressionPtr& condition : conditions) share *= SelectivityOf(condition);
    return share;
  }
  std::vector<KeyTest> tests;
  Conditions tested;
  Conditions others;
  for (const ExpressionPtr& condition : conditions) {
    const size_t before = tests.size();
    AddKeyTests(table, condition, 0, &tests);
    AddNullTest(table, condition, 0, &tests);
    (tests.size() == before ? others : tested).push_back(condition);
  }
  for (const ExpressionPtr& condition : others) {
    double kept = ShareOfOther(known, condition);
    // Conditions on one column depend on each other, as the two ends of a range do.
    const AttributeSet read = AttributesOf(*condition);
    Conditions related = TakeIf(
        &tested, [&read](const ExpressionPtr& other) { return read.HasAll(AttributesOf(*other)); });
    if (!related.empty()) {
      const std::optional<double> before = ShareByValues(known, MakeAnd(related));
      related.push_back(condition);
      const std::optional<double> after = ShareByValues(known, MakeAnd(related));
      if (before && after) kept = std::min(kept, *after / *before);
    }
    share *= kept;
  }
  return share * ShareOf(table, tests);
}

// --- Joins and groups ---

// The share of the pairs of rows in which some columns of one input equal those of another.
double Estimator::ShareOfPairs(const AttributeSet& left, const AttributeSet& right) const {
  double distinct = 0;
  double present = 1;
  for (const AttributeSet* const side : {&left, &right}) {
    const Known* known = nullptr;
    side->ForEach([&](Attribute attribute) {
      known = Find(attribute);
      const ColumnStatistics* const column =
          known != nullptr ? known->StatisticsOf(attribute - known->table.first) : nullptr;
      if (column != nullptr) present *= 1 - column->null_share;
    });
    if (known != nullptr) distinct = std::max(distinct, known->DistinctOf(*side));
  }
  return distinct == 0 ? kEqualSelectivity : present / distinct;
}

double Estimator::ShareOf(const Conditions& conditions, AttributeSet fixed) {
  double share = 1;
  if (!informed_) {
    for (const ExpressionPtr& condition : conditions) share *= SelectivityOf(condition);
    return share;
  }
  // An input is named by its first attribute. A computed column counts as an input of its own.
  const auto input_of = [this](Attribute attribute) {
    const Known* const known = Find(attribute);
    return known != nullptr ? known->table.first : attribute;
  };
  fixed.AddAll(FixedColumnsOf(conditions, AttributesOf(conditions)));
  std::map<std::pair<Attribute, Attribute>, std::pair<AttributeSet, AttributeSet>> equated;
  std::map<Attribute, Conditions> by_table;
  for (const ExpressionPtr& condition : TermsOf(MakeAnd(conditions))) {
    if (runtime::Interrupted()) break;
    const std::vector<ExpressionPtr>* const sides = SidesOfEquality(condition);
    const ColumnRef* a = sides != nullptr ? As<ColumnRef>((*sides)[0]) : nullptr;
    const ColumnRef* b = sides != nullptr ? As<ColumnRef>((*sides)[1]) : nullptr;
    if (a != nullptr && b != nullptr && input_of(a->slot) != input_of(b->slot)) {
      if (fixed.Has(a->slot) && fixed.Has(b->slot)) continue;
      if (a->slot > b->slot) std::swap(a, b);
      auto& [left, right] = equated[{input_of(a->slot), input_of(b->slot)}];
      left.Add(a->slot);
      right.Add(b->slot);
      continue;
    }
    // A comparison with a bare column says something about that column.
    const Known* known = nullptr;
    if (a != nullptr || b != nullptr) known = Find((a != nullptr ? a : b)->slot);
    AttributesOf(*condition).ForEach([&](Attribute attribute) {
      if (known == nullptr) known = Find(attribute);
    });
    if (known != nullptr) {
      by_table[known->table.first].push_back(condition);
    } else if (!IsConstant(condition)) {
      share *= SelectivityOf(condition);
    }
  }
  for (const auto& [first, of_table] : by_table)
    share *= ShareOf(tables_.at(first).table, of_table);
  for (const auto& [inputs, sides] : equated) share *= ShareOfPairs(sides.first, sides.second);
  return share;
}

std::optional<double> Estimator::GroupsOf(const std::vector<ExpressionPtr>& keys,
                                          double rows) const {
  if (!informed_) return std::nullopt;
  std::map<Attribute, AttributeSet> by_table;
  bool all_known = true;
  AttributesOf(keys).ForEach([&](Attribute attribute) {
    const Known* const known = Find(attribute);
    if (known != nullptr) by_table[known->table.first].Add(attribute);
    all_known &= known != nullptr;
  });
  double groups = 1;
  for (const auto& [first, columns] : by_table)
    groups = std::min(rows, groups * tables_.at(first).DistinctOf(columns));
  if (!all_known || groups == 0) return std::nullopt;
  return std::max(1.0, groups);
}

double Estimator::GroupsOf(const logical::Aggregation& node, double rows) const {
  if (node.groups.empty()) return 1;
  std::vector<ExpressionPtr> keys;
  keys.reserve(node.groups.size());
  for (const logical::Computed& group : node.groups) keys.push_back(group.value);
  return GroupsOf(keys, rows).value_or(std::max(1.0, rows / 10));
}

double Estimator::RowsOf(const logical::Relation& relation) {
  return std::visit(RowEstimate{*this}, relation.node);
}

double Estimator::RowsAllowedBy(const ExpressionPtr& limit) {
  if (!ReadsOnlyParameters(*limit)) return RowsOfLimit(limit, {});
  if (!Allows(PlanRewrite::kParameterValues)) return kUnknownLimit;
  const auto is_same = [&limit](const Assumption& made) { return IsSameValue(made.limit, limit); };
  const double rows = RowsOfLimit(limit, run_);
  if (std::ranges::none_of(assumptions_, is_same))
    assumptions_.push_back({.test = {}, .share = rows, .limit = limit});
  return rows;
}

AttributeSet FixedColumnsOf(const Conditions& conditions, const AttributeSet& varying) {
  AttributeSet fixed;
  for (const ExpressionPtr& condition : conditions) {
    if (const ColumnRef* const flag = TestedBoolean(condition)) fixed.Add(flag->slot);
    const std::vector<ExpressionPtr>* const sides = SidesOfEquality(condition);
    for (size_t side = 0; sides != nullptr && side < 2; ++side) {
      const ColumnRef* const column = As<ColumnRef>((*sides)[side]);
      if (column != nullptr && !AttributesOf(*(*sides)[1 - side]).HasAnyOf(varying))
        fixed.Add(column->slot);
    }
  }
  return fixed;
}

// --- Guesses ---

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
