#include "sql/engine/plan/bind/grouping_sets.h"

#include <algorithm>
#include <cstdint>
#include <set>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/plan/estimates/estimates.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

using KeySets = std::vector<AttributeSet>;

absl::Status CheckSetCount(size_t count) {
  constexpr size_t kSetsMax = 4096;
  if (count <= kSetsMax) return absl::OkStatus();
  return SqlError(sqlstate::kStatementTooComplex, "too many grouping sets present (maximum 4096)");
}

// Returns the union of each set of `left` with each of `right`.
absl::StatusOr<KeySets> ProductOfSets(const KeySets& left, const KeySets& right) {
  RETURN_IF_ERROR(CheckSetCount(left.size() * right.size()));
  KeySets product;
  product.reserve(left.size() * right.size());
  for (const AttributeSet& first : left) {
    for (const AttributeSet& second : right) product.emplace_back(first).AddAll(second);
  }
  return product;
}

absl::StatusOr<KeySets> SetsOfElement(const syntax::GroupingElement& element,
                                      const std::vector<Attribute>& keys) {
  using Kind = syntax::GroupingElement::Kind;
  KeySets sets(element.kind == Kind::kSets ? 0 : 1);
  for (const uint32_t key : element.keys) sets[0].Add(keys[key]);
  for (const syntax::GroupingElement& part : element.parts) {
    ASSIGN_OR_RETURN(KeySets own, SetsOfElement(part, keys));
    if (element.kind == Kind::kRollup) {
      own[0].AddAll(sets[0]);
      sets.insert(sets.begin(), own[0]);
    } else if (element.kind == Kind::kCube) {
      own.emplace_back();
      ASSIGN_OR_RETURN(sets, ProductOfSets(sets, own));
    } else {
      sets.insert(sets.end(), own.begin(), own.end());
    }
    RETURN_IF_ERROR(CheckSetCount(sets.size()));
  }
  return sets;
}

ExpressionPtr ValueOfMask(const GroupingSets::Mask& mask, const AttributeSet& omitted) {
  int64_t bits = 0;
  for (const Attribute key : mask.keys) bits = 2 * bits + (omitted.Has(key) ? 1 : 0);
  return MakeConstant(kIntegerType, Datum(bits));
}

// Returns one input of the union. Its values are those of the keys, the calls and the masks.
logical::SetOperation::Input AggregateOneSet(const Binding& binding, const GroupingSets& sets,
                                             const AttributeSet& omitted,
                                             const logical::WorkingTable& kept) {
  const auto null_if_omitted = [&omitted](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const column = As<ColumnRef>(part);
    return column != nullptr && omitted.Has(column->slot) ? MakeConstant(part->type, Datum())
                                                          : nullptr;
  };
  logical::Aggregation aggregation{.input = logical::Make(kept), .groups = {}, .calls = sets.calls};
  logical::SetOperation::Input input;
  for (const logical::Computed& key : sets.keys) {
    const ExpressionPtr column = binding.Ref(key.attribute);
    if (!omitted.Has(key.attribute)) aggregation.groups.push_back({key.attribute, column});
    input.values.push_back(Rewrite(column, null_if_omitted));
  }
  for (auto& [result, call] : aggregation.calls) {
    for (size_t i = 0; i < call.direct; ++i)
      call.arguments[i] = Rewrite(call.arguments[i], null_if_omitted);
    input.values.push_back(binding.Ref(result));
  }
  for (const GroupingSets::Mask& mask : sets.masks)
    input.values.push_back(ValueOfMask(mask, omitted));
  input.relation = logical::Make(std::move(aggregation));
  return input;
}

logical::RelationPtr AggregateSeveralSets(Binding* binding, const GroupingSets& sets,
                                          logical::RelationPtr rows) {
  logical::WorkingTable kept{.table = binding->AddWorkingTable(),
                             .columns = {},
                             .rows = binding->estimator().RowsOf(*rows),
                             .materialized = true};
  logical::With::Query query{.table = kept.table, .rows = {std::move(rows), {}}};
  for (const logical::Computed& key : sets.keys) {
    kept.columns.push_back(key.attribute);
    query.rows.values.push_back(key.value);
  }
  logical::SetOperation all{.inputs = {}, .columns = kept.columns};
  AttributeSet used;
  for (const auto& [result, call] : sets.calls) {
    all.columns.push_back(result);
    used.AddAll(AttributesOf(call.arguments));
    if (call.filter != nullptr) AddAttributes(*call.filter, &used);
    for (const SortKey& key : call.order) AddAttributes(*key.expression, &used);
  }
  used.ForEach([&](Attribute attribute) {
    if (!query.rows.relation->attributes.Has(attribute) ||
        std::ranges::count(kept.columns, attribute) > 0)
      return;
    kept.columns.push_back(attribute);
    query.rows.values.push_back(binding->Ref(attribute));
  });
  for (const GroupingSets::Mask& mask : sets.masks) all.columns.push_back(mask.result);
  for (const AttributeSet& omitted : sets.omitted) {
    all.inputs.push_back(AggregateOneSet(*binding, sets, omitted, kept));
    // The planner then reports the interrupt. A union needs two inputs.
    if (all.inputs.size() > 1 && runtime::Interrupted()) break;
  }
  return logical::Make(
      logical::With{.input = logical::Make(std::move(all)), .queries = {std::move(query)}});
}

}  // namespace

const Function& GroupingFunction() {
  static const auto* const function =
      new Function{.name = "grouping", .arguments = {}, .result = kIntegerType};
  return *function;
}

absl::StatusOr<std::vector<AttributeSet>> KeysOmittedBySets(const syntax::Select& select,
                                                            const std::vector<Attribute>& keys) {
  KeySets sets(1);
  if (select.grouping.empty()) return sets;
  for (const syntax::GroupingElement& element : select.grouping) {
    ASSIGN_OR_RETURN(const KeySets own, SetsOfElement(element, keys));
    ASSIGN_OR_RETURN(sets, ProductOfSets(sets, own));
  }
  KeySets omitted;
  std::set<std::vector<Attribute>> seen;
  for (const AttributeSet& set : sets) {
    std::vector<Attribute> members;
    set.ForEach([&members](Attribute key) { members.push_back(key); });
    if (select.distinct_sets && !seen.insert(std::move(members)).second) continue;
    AttributeSet& lacking = omitted.emplace_back();
    for (const Attribute key : keys) lacking.Add(key);
    lacking.Remove(set);
  }
  return omitted;
}

logical::RelationPtr AggregateSets(Binding* binding, GroupingSets sets, logical::RelationPtr rows) {
  if (sets.omitted.size() > 1) return AggregateSeveralSets(binding, sets, std::move(rows));
  rows = logical::Make(logical::Aggregation{
      .input = std::move(rows), .groups = std::move(sets.keys), .calls = std::move(sets.calls)});
  if (sets.masks.empty()) return rows;
  logical::Extend masks{.input = std::move(rows), .columns = {}};
  for (const GroupingSets::Mask& mask : sets.masks)
    masks.columns.push_back({mask.result, ValueOfMask(mask, {})});
  return logical::Make(std::move(masks));
}

}  // namespace sql
