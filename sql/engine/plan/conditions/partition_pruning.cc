#include "sql/engine/plan/conditions/partition_pruning.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <optional>
#include <set>
#include <utility>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/plan/conditions/implied_bounds.h"
#include "sql/engine/plan/conditions/normal_form.h"

namespace sql {

namespace {

// Further key columns are ignored if their values would give more combinations than this.
constexpr size_t kKeyCombinationsMax = 10'000;

// What a conjunction says about one column of a partition key.
struct KeyFacts {
  std::optional<Row> equal = {};  // It has one of these values. For IS NULL, that is null.
  bool not_null = false;
  std::vector<std::pair<Comparison, Datum>> tests = {};  // The other comparisons.
  bool meets_null = false;  // It is compared with a null, which lets any value pass a check.

  void Allow(Row values) {
    if (!equal || values.size() < equal->size()) equal = std::move(values);
  }
  bool Admits(const Type& type, const Datum& value) const {
    if (value.is_null()) return !not_null;
    return std::ranges::all_of(tests, [&](const auto& test) {
      return Satisfies(test.first, Compare(type, value, test.second));
    });
  }
  // Whether no value that fits these facts passes a check of which `checked` are the facts.
  bool Contradict(const Type& type, const KeyFacts& checked) const {
    if (!not_null || checked.meets_null) return false;
    const auto fits_both = [&](const Datum& value) {
      const auto is_it = [&](const Datum& one) {
        return CompareForSort(type, {}, one, value) == 0;
      };
      return Admits(type, value) && checked.Admits(type, value) &&
             (!checked.equal || std::ranges::any_of(*checked.equal, is_it));
    };
    if (equal || checked.equal)
      return std::ranges::none_of(equal ? *equal : *checked.equal, fits_both);
    for (const auto& [one, value] : tests) {
      for (const auto& [other, bound] : checked.tests) {
        // Two ranges that are open in opposite directions meet only if each has the other's end.
        const bool opposite =
            Satisfies(one, 1) != Satisfies(other, 1) && Satisfies(one, -1) != Satisfies(other, -1);
        if (opposite && !(Satisfies(one, Compare(type, bound, value)) &&
                          Satisfies(other, Compare(type, value, bound))))
          return true;
      }
    }
    return false;
  }
};

// Returns the value if it is the same for all rows, and can be computed now.
std::optional<Datum> ValueForPruning(const ExpressionPtr& value, size_t width,
                                     const Evaluation& in) {
  const bool unknown = AnyPart(*value, [&](const Expression& part) {
    if (const auto* const column = std::get_if<ColumnRef>(&part.node))
      return column->slot < width || in.row == nullptr;
    if (const auto* const parameter = std::get_if<ParameterRef>(&part.node))
      return in.parameters == nullptr || parameter->index >= in.parameters->size();
    return std::holds_alternative<VariableRef>(part.node) && in.variables == nullptr;
  });
  const Volatility most = in.session != nullptr ? Volatility::kStable : Volatility::kImmutable;
  if (unknown || VolatilityOf(*value) > most || Waits(*value)) return std::nullopt;
  // The scan reports an error if it reaches the value.
  absl::StatusOr<Datum> result = Evaluate(*value, in);
  return result.ok() ? std::optional(*std::move(result)) : std::nullopt;
}

// Selects among the partitions of one level.
class LevelPruner {
 public:
  using Positions = std::vector<size_t>;  // In PartitionMap::partitions(), ascending.

  LevelPruner(const PartitionLevel* level, size_t width, const Evaluation* in)
      : keys_(level->keys), map_(level->map), width_(width), in_(*in) {}

  Positions Select(const std::vector<ExpressionPtr>& conditions) const {
    Conjunction all{.facts = std::vector<KeyFacts>(keys_.size())};
    for (const ExpressionPtr& condition : conditions) Add(condition, &all);
    return Select(all);
  }

  // Returns what the conditions say about each key, apart from their ORs.
  std::vector<KeyFacts> FactsOf(const std::vector<ExpressionPtr>& conditions, bool is_check) const {
    Conjunction all{.facts = std::vector<KeyFacts>(keys_.size()), .is_check = is_check};
    for (const ExpressionPtr& condition : conditions) Add(condition, &all);
    return std::move(all.facts);
  }

 private:
  struct Conjunction {
    std::vector<KeyFacts> facts;
    std::vector<const OrExpression*> choices = {};
    bool impossible = false;
    bool is_check = false;
  };

  Positions Select(const Conjunction& all) const {
    if (all.impossible) return {};
    if (all.choices.empty()) return Match(all.facts);
    std::optional<Positions> common;
    for (const OrExpression* const choice : all.choices) {
      Positions any;
      for (const ExpressionPtr& term : choice->terms) {
        Conjunction branch{.facts = all.facts};
        Add(term, &branch);
        any = Merged(any, Select(branch), std::ranges::set_union);
      }
      common = common ? Merged(*common, any, std::ranges::set_intersection) : std::move(any);
    }
    return *std::move(common);
  }

  template <typename Operation>
  static Positions Merged(const Positions& a, const Positions& b, const Operation& operation) {
    Positions merged;
    operation(a, b, std::back_inserter(merged));
    return merged;
  }

  // --- From conditions to facts ---

  std::optional<Datum> ValueOf(const ExpressionPtr& value) const {
    return ValueForPruning(value, width_, in_);
  }

  KeyFacts* FactsOn(const ExpressionPtr& operand, Conjunction* all) const {
    for (size_t i = 0; i < keys_.size(); ++i) {
      if (AlikeButForType(*operand, *keys_[i]) &&
          operand->type.collation == keys_[i]->type.collation)
        return &all->facts[i];
    }
    return nullptr;
  }

  // Adds that the key compares so with any or with each of the values.
  static void AddComparison(Comparison comparison, bool each, Row values, KeyFacts* facts) {
    facts->not_null = true;
    const bool has_null = std::erase_if(values, [](const Datum& one) { return one.is_null(); }) > 0;
    facts->meets_null |= has_null;
    if (each ? has_null : values.empty()) return facts->Allow({});
    if (comparison == Comparison::kEqual) return facts->Allow(std::move(values));
    if (!each && values.size() > 1) return;
    for (Datum& value : values) facts->tests.emplace_back(comparison, std::move(value));
  }

  void AddCall(const Call& call, Conjunction* all) const {
    const Comparison comparison = call.function->comparison;
    if (comparison == Comparison::kNone) return;
    AddTest(call.arguments[0], comparison, call.arguments[1], all);
    AddTest(call.arguments[1], Mirrored(comparison), call.arguments[0], all);
  }

  void AddTest(const ExpressionPtr& operand, Comparison comparison, const ExpressionPtr& other,
               Conjunction* all) const {
    KeyFacts* const facts = FactsOn(operand, all);
    if (facts == nullptr) return;
    if (std::optional<Datum> value = ValueOf(other))
      AddComparison(comparison, /*each=*/true, {*std::move(value)}, facts);
  }

  void AddMembership(const InExpression& in, bool negated, Conjunction* all) const {
    KeyFacts* const facts = FactsOn(in.operand, all);
    if (facts == nullptr || in.values.empty()) return;
    Row values;
    for (const ExpressionPtr& written : in.values) {
      std::optional<Datum> value = ValueOf(written);
      if (!value) return;
      values.push_back(*std::move(value));
    }
    AddComparison(negated ? Comparison::kNotEqual : Comparison::kEqual, negated, std::move(values),
                  facts);
  }

  void AddQuantified(const ArrayComparisonExpression& test, Conjunction* all) const {
    const Comparison comparison = test.function->comparison;
    KeyFacts* const facts = comparison != Comparison::kNone ? FactsOn(test.operand, all) : nullptr;
    const std::optional<Datum> array = facts ? ValueOf(test.array) : std::nullopt;
    if (!array) return;
    Row values = array->is_null() ? Row(1) : array->array().elements;
    if (test.all && values.empty()) return;  // The condition holds even for a null key.
    AddComparison(comparison, test.all, std::move(values), facts);
  }

  // Adds that a condition in normal form is true.
  void Add(const ExpressionPtr& condition, Conjunction* all) const {
    for (size_t i = 0; i < keys_.size(); ++i) {
      if (const std::optional<bool> value = ValueThatTermGives(condition, keys_[i]))
        AddComparison(Comparison::kEqual, /*each=*/true, {Datum(*value)}, &all->facts[i]);
    }
    // The bounds of a list ignore its nulls, with which any row passes a check.
    if (!all->is_check || As<Call>(condition) != nullptr) {
      for (const ImpliedBound& bound : ImpliedBoundsOf(condition))
        AddTest(bound.operand, bound.comparison, bound.value, all);
    }
    const auto* const negation = As<NotExpression>(condition);
    const bool negated = negation != nullptr;
    const ExpressionPtr& test = negated ? negation->term : condition;
    if (const auto* const both = As<AndExpression>(condition)) {
      for (const ExpressionPtr& term : both->terms) Add(term, all);
    } else if (const auto* const either = As<OrExpression>(condition)) {
      all->choices.push_back(either);
    } else if (const std::optional<Datum> value = ValueOf(condition)) {
      all->impossible |= value->is_null() || !value->boolean();
    } else if (const auto* const call = As<Call>(condition)) {
      AddCall(*call, all);
    } else if (const auto* const quantified = As<ArrayComparisonExpression>(condition)) {
      AddQuantified(*quantified, all);
    } else if (const auto* const in = As<InExpression>(test)) {
      AddMembership(*in, negated, all);
    } else if (const auto* const null = As<IsNullExpression>(test)) {
      KeyFacts* const tested = FactsOn(null->operand, all);
      if (tested == nullptr || null->operand->type.id == TypeId::kRecord) return;
      tested->not_null |= negated;
      if (!negated) tested->Allow(Row(1));
    }
  }

  // --- From facts to partitions ---

  // Returns all combinations of the values that equalities allow for the leading key columns.
  std::vector<Row> PrefixesOf(const std::vector<KeyFacts>& facts) const {
    std::vector<Row> prefixes(1);
    for (size_t i = 0; i < facts.size() && facts[i].equal; ++i) {
      if (i > 0 && prefixes.size() * facts[i].equal->size() > kKeyCombinationsMax) break;
      for (const Row& prefix : std::exchange(prefixes, {})) {
        for (const Datum& value : *facts[i].equal) {
          if (!facts[i].Admits(map_.types()[i], value)) continue;
          prefixes.push_back(prefix);
          prefixes.back().push_back(value);
        }
      }
    }
    return prefixes;
  }

  // Returns the narrowest range of the keys that start with `prefix` and fit `next`.
  std::pair<PartitionEnd, PartitionEnd> RangeOf(const Row& prefix, const KeyFacts& next) const {
    PartitionEnd lower{prefix};
    PartitionEnd upper{prefix, /*above=*/true};
    for (const auto& [comparison, value] : next.tests) {
      if (comparison == Comparison::kNotEqual) continue;
      PartitionEnd bound{
          prefix, comparison == Comparison::kGreater || comparison == Comparison::kLessEqual};
      bound.values.push_back(value);
      if (Satisfies(comparison, /*order=*/1)) {
        if (CompareBounds(map_.types(), bound, lower) > 0) lower = std::move(bound);
      } else if (CompareBounds(map_.types(), bound, upper) < 0) {
        upper = std::move(bound);
      }
    }
    return {std::move(lower), std::move(upper)};
  }

  // Adds the partitions for an incomplete key. Returns whether the default may have it too.
  bool MatchPrefix(const Row& prefix, const std::vector<KeyFacts>& facts, Positions* found) const {
    const KeyFacts& next = facts[prefix.size()];
    if (map_.strategy() == Partitioning::Strategy::kRange) {
      const auto is_null = [](const KeyFacts& key) {
        return key.equal && key.equal->size() == 1 && key.equal->front().is_null();
      };
      if (std::ranges::any_of(facts, is_null)) return true;
      const auto [lower, upper] = RangeOf(prefix, next);
      const PartitionMap::Span span = map_.Between(lower, upper);
      for (size_t i = span.first; i < span.end; ++i) found->push_back(i);
      return span.has_gap || !std::ranges::all_of(facts, &KeyFacts::not_null);
    }
    if (map_.strategy() == Partitioning::Strategy::kHash || !next.not_null) {
      found->resize(map_.partitions().size());
      std::iota(found->begin(), found->end(), 0);
      return false;
    }
    for (const auto& [value, partition] : map_.values()) {
      if (next.Admits(map_.types()[0], value)) found->push_back(partition);
    }
    return true;
  }

  Positions Match(const std::vector<KeyFacts>& facts) const {
    Positions found;
    for (const Row& prefix : PrefixesOf(facts)) {
      std::optional<size_t> partition;
      if (prefix.size() == keys_.size()) {
        partition = map_.Find(prefix);
      } else if (MatchPrefix(prefix, facts, &found)) {
        partition = map_.default_partition();
      }
      if (partition) found.push_back(*partition);
    }
    if (!std::ranges::is_sorted(found)) std::ranges::sort(found);
    found.erase(std::unique(found.begin(), found.end()), found.end());
    return found;
  }

  const std::vector<ExpressionPtr>& keys_;
  const PartitionMap& map_;
  const size_t width_;  // The number of the table's columns.
  const Evaluation& in_;
};

void AddUnprunedLeaves(const PartitionTree& tree, size_t number,
                       const std::vector<ExpressionPtr>& conditions, const Evaluation& in,
                       std::vector<size_t>* leaves) {
  const PartitionTree::Node& node = tree.node(number);
  const LevelPruner pruner(&node.level, tree.table().columns.size(), &in);
  for (const size_t position : pruner.Select(conditions)) {
    const PartitionTree::Branch& branch = node.branches[position];
    if (branch.node) {
      AddUnprunedLeaves(tree, *branch.node, conditions, in, leaves);
    } else {
      leaves->push_back(branch.first_leaf);
    }
  }
}

std::vector<size_t> PruneByChecks(const PartitionTree& tree,
                                  const std::vector<ExpressionPtr>& conditions,
                                  const Evaluation& in) {
  const PartitionLevel& level = tree.node(0).level;
  const size_t width = tree.table().columns.size();
  const std::vector<KeyFacts> wanted =
      LevelPruner(&level, width, &in).FactsOf(conditions, /*is_check=*/false);
  const bool may_prune = std::ranges::any_of(wanted, &KeyFacts::not_null);
  const Evaluation immutable{};  // A check held with the values of the time of its write.
  const auto is_excluded = [&](size_t leaf) {
    const std::vector<KeyFacts> checked =
        LevelPruner(&level, width, &immutable).FactsOf(tree.ChecksOf(leaf), /*is_check=*/true);
    for (size_t i = 0; i < wanted.size(); ++i) {
      if (wanted[i].Contradict(level.keys[i]->type, checked[i])) return true;
    }
    return false;
  };
  std::vector<size_t> leaves;
  for (size_t leaf = 0; leaf < tree.leaves().size(); ++leaf) {
    if (!may_prune || !is_excluded(leaf)) leaves.push_back(leaf);
  }
  return leaves;
}

}  // namespace

std::vector<size_t> PruneLeaves(const PartitionTree& tree,
                                const std::vector<ExpressionPtr>& conditions,
                                const Evaluation& in) {
  if (tree.table().is_union()) return PruneByChecks(tree, conditions, in);
  std::vector<size_t> leaves;
  AddUnprunedLeaves(tree, 0, conditions, in, &leaves);
  return leaves;
}

void PruneByRowKeys(const PartitionTree& tree, const KeyTest& row_keys, const Evaluation& in,
                    std::vector<size_t>* leaves) {
  std::set<TableId> named;
  const auto add = [&named](const Datum& key) {
    if (!key.is_null()) named.insert(TableOfKey(key.text()));
  };
  for (const ExpressionPtr& written : row_keys.values) {
    const std::optional<Datum> value = ValueForPruning(written, tree.table().columns.size(), in);
    if (!value) return;
    if (row_keys.array && !value->is_null()) {
      std::ranges::for_each(value->array().elements, add);
    } else {
      add(*value);
    }
  }
  // The keys of an interleaved table start with the id of another table.
  std::erase_if(*leaves, [&](size_t leaf) {
    const Table& table = *tree.leaves()[leaf].table;
    return !table.interleave_in && !named.contains(table.id);
  });
}

}  // namespace sql
