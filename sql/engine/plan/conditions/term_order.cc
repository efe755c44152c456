#include "sql/engine/plan/conditions/term_order.h"

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/match.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/terms/term_query.h"

namespace sql {
namespace {

// Built-in functions that have a result for all arguments, and that are common in guards.
constexpr std::string_view kTotalFunctions[] = {
    "#>",          "#>>",         "->",      "->>",   "array_length", "btrim",
    "cardinality", "char_length", "collate", "field", "json_typeof",  "jsonb_typeof",
    "left",        "lower",       "now",     "right", "starts_with",  "upper"};

// The operators suppress the errors of a JSON path, except those of a variable and of a time zone.
bool IsHarmlessPath(const ExpressionPtr& path) {
  const Datum& text = As<Constant>(path)->value;
  return text.is_null() ||
         (!absl::StrContains(text.text(), "$\"") && !absl::StrContains(text.text(), ".datetime("));
}

bool IsHarmlessCall(const Call& call) {
  const Function& function = *call.function;
  if (function.routine != nullptr) return false;
  if (function.comparison != Comparison::kNone) return true;
  if (function.is_cast && call.arguments.size() == 1) {
    const Type& from = call.arguments[0]->type;
    const TypeId to = function.result.id;
    return !from.array && (to == TypeId::kText || (IsInteger(from.id) && (to == TypeId::kNumeric ||
                                                                          to == TypeId::kDouble)));
  }
  const bool ends_in_constant = call.arguments.size() == 2 && IsConstant(call.arguments[1]);
  // A search, such as LIKE, fails only for a bad pattern.
  if (function.index != nullptr && function.index->around == nullptr && ends_in_constant)
    return call.arguments[1]->type.id != TypeId::kJsonpath || IsHarmlessPath(call.arguments[1]);
  if (function.name == "%" && ends_in_constant && IsInteger(function.result.id)) {
    const Datum& divisor = As<Constant>(call.arguments[1])->value;
    return divisor.is_null() || divisor.integer() != 0;
  }
  if (function.name == "length") return call.arguments.size() == 1;
  return std::ranges::count(kTotalFunctions, function.name) > 0;
}

// Counts the operators of a term, with the weights that PostgreSQL gives them.
double CostOfTerm(const ExpressionPtr& term) {
  constexpr double kRoutineCost = 100;
  constexpr double kArrayCost = 5;
  if (AttributesOf(*term).empty() && !IsVolatile(term)) return 0;  // It is tested once.
  double cost = 0;
  AnyPart(*term, [&](const Expression& part) {
    if (const auto* const call = std::get_if<Call>(&part.node)) {
      const bool through_text = call->function->is_cast &&
                                IsCollatable(call->arguments[0]->type) != IsCollatable(part.type);
      cost += call->function->routine != nullptr ? kRoutineCost : through_text ? 2 : 1;
    } else if (const auto* const in = std::get_if<InExpression>(&part.node)) {
      cost += std::min(kArrayCost, static_cast<double>(in->values.size()) / 2);
    } else if (std::holds_alternative<ArrayComparisonExpression>(part.node)) {
      cost += kArrayCost;
    } else if (std::holds_alternative<SubqueryExpression>(part.node)) {
      cost += kRoutineCost;
    }
    return false;
  });
  return cost;
}

}  // namespace

bool IsHarmless(const ExpressionPtr& expression) {
  return !AnyPart(*expression, [](const Expression& part) {
    if (const auto* const call = std::get_if<Call>(&part.node)) return !IsHarmlessCall(*call);
    if (const auto* const any = std::get_if<ArrayComparisonExpression>(&part.node))
      return any->function->comparison == Comparison::kNone;
    return std::holds_alternative<SubqueryExpression>(part.node);
  });
}

bool IsLeakproof(const ExpressionPtr& condition, const AttributeSet& hidden) {
  return !AnyPart(*condition, [&hidden](const Expression& part) {
    const Function* function = nullptr;
    if (const auto* call = std::get_if<Call>(&part.node)) function = call->function;
    if (const auto* in = std::get_if<InExpression>(&part.node)) function = in->equal;
    if (const auto* any = std::get_if<ArrayComparisonExpression>(&part.node))
      function = any->function;
    const bool harmless =
        function != nullptr
            ? function->comparison != Comparison::kNone || function->index == &kStartsWithSupport
            : std::holds_alternative<ColumnRef>(part.node) ||
                  std::holds_alternative<AndExpression>(part.node) ||
                  std::holds_alternative<OrExpression>(part.node) ||
                  std::holds_alternative<NotExpression>(part.node) ||
                  std::holds_alternative<IsNullExpression>(part.node);
    return !harmless && AttributesOf(part).HasAnyOf(hidden);
  });
}

void PutCheapTermsFirst(Conditions* terms) {
  if (terms->size() < 2) return;
  // Each term that may fail and costs more than all such terms before it, with the harmless terms
  // that move to just before it.
  struct Peak {
    double cost = 0;
    size_t position = 0;
    Conditions guards = {};
  };
  std::vector<Peak> peaks;
  Conditions stay;
  for (ExpressionPtr& term : *terms) {
    if (!IsHarmless(term)) {
      const double cost = CostOfTerm(term);
      if (peaks.empty() || cost > peaks.back().cost) peaks.push_back({cost, stay.size()});
    } else if (!peaks.empty()) {
      const auto peak = std::ranges::upper_bound(peaks, CostOfTerm(term), {}, &Peak::cost);
      if (peak != peaks.end()) {
        peak->guards.push_back(std::move(term));
        continue;
      }
    }
    stay.push_back(std::move(term));
  }
  terms->clear();
  auto peak = peaks.begin();
  for (size_t i = 0; i < stay.size(); ++i) {
    if (peak != peaks.end() && peak->position == i) MoveBehind(terms, std::move((peak++)->guards));
    terms->push_back(std::move(stay[i]));
  }
}

// Precondition: nothing is volatile. A common term leaves the branches only if it is harmless, or
// if every row reaches it in the first branch. Any other stays behind its guards, and a copy of it
// follows the OR.
ExpressionPtr FactorOr(const ExpressionPtr& condition) {
  const auto* const any = As<OrExpression>(condition);
  if (any == nullptr || IsVolatile(condition)) return condition;
  std::vector<Conditions> branches;
  branches.reserve(any->terms.size());
  for (const ExpressionPtr& branch : any->terms) branches.push_back(TermsOf(branch));
  Conditions before;
  Conditions after;
  for (const ExpressionPtr& term : TermsOf(any->terms.front())) {
    const auto same = [&](const ExpressionPtr& other) { return Alike(*term, *other); };
    const auto has = [&](const Conditions& branch) { return std::ranges::any_of(branch, same); };
    if (!std::ranges::all_of(branches, has)) continue;
    if (!same(branches.front().front()) && !IsHarmless(term)) {
      after.push_back(term);
      continue;
    }
    for (Conditions& branch : branches) std::erase_if(branch, same);
    before.push_back(term);
  }
  if (before.empty() && after.empty()) return condition;
  if (std::ranges::any_of(branches, &Conditions::empty)) return MakeAnd(std::move(before));
  OrExpression rest;
  for (Conditions& branch : branches) rest.terms.push_back(MakeAnd(std::move(branch)));
  before.push_back(MakeExpression(kBooleanType, std::move(rest)));
  MoveBehind(&before, std::move(after));
  return MakeAnd(std::move(before));
}

// Precondition: each branch has a term on `own` that may run twice, and that is harmless or keeps
// all the terms that precede it.
ExpressionPtr RestrictionOf(const ExpressionPtr& condition, const AttributeSet& own,
                            const AttributeSet& others) {
  const auto* const any = As<OrExpression>(condition);
  if (any == nullptr || !AttributesOf(*condition).HasAnyOf(others)) return nullptr;
  OrExpression restriction;
  for (const ExpressionPtr& branch : any->terms) {
    Conditions within;
    bool has_guards = true;
    for (const ExpressionPtr& term : TermsOf(branch)) {
      const AttributeSet read = AttributesOf(*term);
      if (read.HasAnyOf(own) && !read.HasAnyOf(others) && !Waits(*term) && !IsVolatile(term) &&
          (has_guards || IsHarmless(term))) {
        within.push_back(term);
      } else {
        has_guards = false;
      }
    }
    if (within.empty()) return nullptr;
    restriction.terms.push_back(MakeAnd(std::move(within)));
  }
  return MakeExpression(kBooleanType, std::move(restriction));
}

}  // namespace sql
