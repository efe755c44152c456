#include "sql/engine/plan/optimize/null_rows.h"

#include <algorithm>
#include <variant>

#include "sql/engine/expression/function.h"
#include "sql/engine/plan/trees/logical_parts.h"

namespace sql {
namespace {

// Returns the witness if the value has the form of OnlyWithWitness(), and else null.
ExpressionPtr WitnessWithin(const ExpressionPtr& value) {
  const auto* const choice = As<CaseExpression>(value);
  if (choice == nullptr || choice->whens.size() != 1 || !IsNullConstant(choice->otherwise))
    return nullptr;
  const auto* const negation = As<NotExpression>(choice->whens.front().first);
  const auto* const test = negation != nullptr ? As<IsNullExpression>(negation->term) : nullptr;
  return test != nullptr && As<ColumnRef>(test->operand) != nullptr ? test->operand : nullptr;
}

// Whether a value is null wherever all of `attributes` are.
bool IsNullWith(const ExpressionPtr& value, const AttributeSet& attributes) {
  if (const auto* column = As<ColumnRef>(value)) return attributes.Has(column->slot);
  if (const ExpressionPtr witness = WitnessWithin(value)) return IsNullWith(witness, attributes);
  const Call* const call = As<Call>(value);
  return call != nullptr && call->function->strict &&
         std::ranges::any_of(call->arguments, [&](const ExpressionPtr& argument) {
           return IsNullWith(argument, attributes);
         });
}

// Whether the value is a witness of `side`.
bool IsWitness(const ExpressionPtr& value, const logical::Relation& side,
               const Conditions& matched) {
  const ColumnRef* const column = As<ColumnRef>(value);
  if (column == nullptr || !side.attributes.Has(column->slot)) return false;
  const AttributeSet only = AttributesOf(*value);
  const auto rejects = [&only](const ExpressionPtr& term) { return RejectsNulls(term, only); };
  return std::ranges::any_of(matched, rejects) || IsNeverNull(side, *value);
}

}  // namespace

ExpressionPtr IsNotNull(const ExpressionPtr& value) {
  return MakeExpression(kBooleanType,
                        NotExpression{MakeExpression(kBooleanType, IsNullExpression{value})});
}

bool RejectsNulls(const ExpressionPtr& condition, const AttributeSet& attributes) {
  const auto rejects = [&](const ExpressionPtr& term) { return RejectsNulls(term, attributes); };
  if (const auto* all = As<AndExpression>(condition))
    return std::ranges::any_of(all->terms, rejects);
  if (const auto* any = As<OrExpression>(condition))
    return std::ranges::all_of(any->terms, rejects);
  if (const auto* negation = As<NotExpression>(condition)) {
    const auto* const is_null = As<IsNullExpression>(negation->term);
    return IsNullWith(is_null != nullptr ? is_null->operand : negation->term, attributes);
  }
  if (const auto* in = As<InExpression>(condition)) return IsNullWith(in->operand, attributes);
  if (const auto* any = As<ArrayComparisonExpression>(condition))
    return !any->all && any->function->strict && IsNullWith(any->operand, attributes);
  return IsNullWith(condition, attributes);
}

bool VanishesWith(const ExpressionPtr& value, const AttributeSet& side) {
  if (const ExpressionPtr witness = WitnessWithin(value)) return IsNullWith(witness, side);
  const AttributeSet read = AttributesOf(*value);
  return !read.empty() && side.HasAll(read) && !AnyPart(*value, [](const Expression& part) {
    const auto* const call = std::get_if<Call>(&part.node);
    return call != nullptr ? !call->function->strict : !IsLeaf(part);
  });
}

// A column that the join reads anyway is best. Next is a primary key, which every index has.
ExpressionPtr WitnessOf(const logical::RelationPtr& side, const Conditions& matched) {
  ExpressionPtr witness;
  const auto fits = [&](const ExpressionPtr& value) {
    if (IsWitness(value, *side, matched)) witness = value;
    return witness != nullptr;
  };
  for (const ExpressionPtr& condition : matched) {
    Rewrite(condition, [&](const ExpressionPtr& part) {
      return witness != nullptr || fits(part) ? part : nullptr;
    });
  }
  if (witness != nullptr) return witness;
  logical::AnyStep(side, [&fits](const logical::Relation& step) {
    const auto* const scan = std::get_if<logical::Scan>(&step.node);
    if (scan == nullptr || scan->table.table->indexes.empty()) return false;
    const Table& table = *scan->table.table;
    const size_t key = table.primary().columns.front().column;
    const Column& column = table.columns[key];
    return !(column.hidden && table.partitioning) &&
           fits(MakeColumnRef(column.type, scan->table.first + key, column.name));
  });
  return witness;
}

ExpressionPtr OnlyWithWitness(const ExpressionPtr& witness, const ExpressionPtr& value) {
  return MakeExpression(value->type, CaseExpression{{{IsNotNull(witness), value}},
                                                    MakeConstant(value->type, Datum())});
}

ExpressionPtr WithoutWitnesses(const ExpressionPtr& condition, const logical::Relation& side,
                               const Conditions& matched) {
  return Rewrite(condition, [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ExpressionPtr witness = WitnessWithin(part);
    if (witness == nullptr || !IsWitness(witness, side, matched)) return nullptr;
    const ExpressionPtr& value = As<CaseExpression>(part)->whens.front().second;
    // Any other value could move to a table that the witness does not guard.
    return AttributesOf(*value).HasAnyOf(side.attributes) ? Relabelled(value, part->type) : nullptr;
  });
}

}  // namespace sql
