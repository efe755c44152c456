// Binds subqueries in expressions. EXISTS and IN conjuncts of WHERE become semi or anti joins.
// Other subqueries become an extra column of the row if every row reaches them, and else a step of
// their expression.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/plan/bind/expression_binder.h"
#include "sql/engine/plan/bind/hashed_subquery.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/same_subquery.h"
#include "sql/engine/plan/conditions/conditions.h"
#include "sql/engine/plan/rewrites.h"
#include "sql/engine/plan/trees/logical_parts.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

using logical::RelationPtr;

// Each extra column is a step that copies the layout of those before it.
constexpr size_t kSubqueryColumnsMax = 32;

absl::Status OneColumn(size_t columns, size_t wanted, int position) {
  if (columns == wanted) return absl::OkStatus();
  return SqlError(sqlstate::kSyntaxError,
                  wanted == 1        ? "subquery must return only one column"
                  : columns > wanted ? "subquery has too many columns"
                                     : "subquery has too few columns",
                  position);
}

absl::Status CheckComparison(const Expression& comparison, int position) {
  if (SameKind(comparison.type, kBooleanType)) return absl::OkStatus();
  return SqlError(sqlstate::kDatatypeMismatch,
                  absl::StrCat("row comparison operator must yield type boolean, not type ",
                               TypeName(comparison.type)),
                  position);
}

std::vector<ExpressionPtr> ValuesOf(const Query& query) {
  std::vector<ExpressionPtr> values;
  for (const Query::Column& column : query.columns) values.push_back(column.value);
  return values;
}

// Replaces the volatile ones of `values` with new attributes, and returns their definitions.
std::vector<logical::Computed> TakeVolatile(Binding* binding, std::vector<ExpressionPtr>* values) {
  std::vector<logical::Computed> computed;
  for (ExpressionPtr& value : *values) {
    if (!IsVolatile(value)) continue;
    computed.push_back({binding->Add("value", value->type), value});
    value = binding->Ref(computed.back().attribute);
  }
  return computed;
}

// Makes the query compute each volatile column once for a row, however often it is compared.
void ComputeVolatileColumns(Binding* binding, Query* query) {
  std::vector<ExpressionPtr> values = ValuesOf(*query);
  std::vector<logical::Computed> computed = TakeVolatile(binding, &values);
  if (computed.empty()) return;
  for (size_t i = 0; i < values.size(); ++i) query->columns[i].value = values[i];
  query->relation = logical::Make(
      logical::Extend{.input = std::move(query->relation), .columns = std::move(computed)});
}

// Strips Sort and Distinct steps that do not affect the set of `values`. Without values, only the
// existence of a row matters, so the subqueries of the select list go too, as in PostgreSQL.
//
// Precondition: each value is a key of the Distinct, and no other type compares it more finely.
// With values, no key has effects.
RelationPtr WithoutOrder(const Binding& binding, RelationPtr relation,
                         const std::vector<ExpressionPtr>& values) {
  if (!binding.estimator().Allows(PlanRewrite::kDropOrder)) return relation;
  for (;;) {
    RelationPtr* input = nullptr;
    if (auto* apply = logical::As<logical::Apply>(relation); apply != nullptr && values.empty())
      input = &apply->input;
    if (auto* sort = logical::As<logical::Sort>(relation)) {
      if (values.empty() || std::ranges::none_of(sort->keys, HasEffects, &SortKey::expression))
        input = &sort->input;
    }
    if (auto* distinct = logical::As<logical::Distinct>(relation)) {
      const bool all = std::ranges::all_of(values, [&](const ExpressionPtr& value) {
        const bool is_string = IsCollatable(value->type);
        return !(is_string && EqualValuesMayDiffer(value->type)) &&
               std::ranges::any_of(distinct->keys,
                                   [&](const ExpressionPtr& key) { return Alike(*key, *value); });
      });
      if (all && (values.empty() || std::ranges::none_of(distinct->keys, HasEffects)))
        input = &distinct->input;
    }
    if (input == nullptr) return relation;
    RelationPtr below = std::move(*input);
    relation = std::move(below);
  }
}

// Strips what does not affect EXISTS. Precondition for LIMIT: it is a positive constant, without
// OFFSET.
RelationPtr ForExists(const Binding& binding, RelationPtr relation) {
  relation = WithoutOrder(binding, std::move(relation), {});
  auto* const limit = logical::As<logical::Limit>(relation);
  if (limit == nullptr || limit->offset != nullptr || limit->count == nullptr ||
      !binding.estimator().Allows(PlanRewrite::kDropOrder))
    return relation;
  const Constant* const count = As<Constant>(limit->count);
  if (count == nullptr || count->value.is_null() || count->value.integer() < 1) return relation;
  return WithoutOrder(binding, std::move(limit->input), {});
}

// Removes and returns a filter's conditions that refer to `outer`, for use as join conditions.
Conditions TakeCorrelated(RelationPtr* relation, const AttributeSet& outer) {
  Conditions taken;
  auto* const join = logical::As<logical::Join>(*relation);
  if (join == nullptr) return taken;
  Conditions stay;
  for (ExpressionPtr& condition : join->conditions) {
    // Split an AND into its terms.
    Conditions terms;
    if (const auto* all = As<AndExpression>(condition)) {
      terms = all->terms;
    } else {
      terms.push_back(std::move(condition));
    }
    for (ExpressionPtr& term : terms)
      (AttributesOf(*term).HasAnyOf(outer) ? taken : stay).push_back(std::move(term));
  }
  join->conditions = std::move(stay);
  return taken;
}

// A term of WHERE that is [NOT] EXISTS (...) or [NOT] ... IN (...).
struct Membership {
  const syntax::Subquery* subquery = nullptr;
  bool negated = false;
};
Membership AsMembership(const syntax::Expression& term) {
  Membership membership;
  const syntax::Expression* expression = &term;
  if (const auto* negation = std::get_if<syntax::Not>(&term.node)) {
    expression = negation->term.get();
    membership.negated = true;
  }
  const auto* const subquery = std::get_if<syntax::Subquery>(&expression->node);
  if (subquery != nullptr && (subquery->kind == syntax::Subquery::Kind::kExists ||
                              subquery->kind == syntax::Subquery::Kind::kAny))
    membership.subquery = subquery;
  return membership;
}

// As in PostgreSQL, a condition on constants fails even if no row reaches it.
absl::Status CheckConstantCondition(const ExpressionPtr& condition) {
  const auto varies = [](const Expression& part) {
    const Call* const call = std::get_if<Call>(&part.node);
    if (call == nullptr) return !IsConstant(part);
    return call->function->volatility != Volatility::kImmutable || call->function->waits();
  };
  if (AnyPart(*condition, varies)) return absl::OkStatus();
  const auto literals = OpenLiterals::Within(*condition);
  return literals ? literals->Compute(condition, -1).status() : Evaluate(*condition, {}).status();
}

class WhereBinder {
 public:
  WhereBinder(Binding* binding, const Scope* scope, Clause clause, RelationPtr relation)
      : binding_(*binding),
        relation_(std::move(relation)),
        given_(relation_->attributes),
        binder_(binding, scope, clause, &found_) {
    // No join looks rows up in a relation that is volatile or locks them. So a subquery that reads
    // no row stays within its term, which can then move into the relation.
    if (logical::HasVolatileStep(relation_)) found_.reach = Found::Reach::kAfterTerms;
  }

  absl::Status Add(const syntax::Expression& term) {
    if (const auto* all = std::get_if<syntax::And>(&term.node)) {
      for (const syntax::ExpressionPtr& part : all->terms) RETURN_IF_ERROR(Add(*part));
      return absl::OkStatus();
    }
    const Membership membership = AsMembership(term);
    if (membership.subquery != nullptr) return AddMembership(membership, term.position);
    // A subquery that reads no row stays within an OR, where it can be the key of one branch.
    if (std::holds_alternative<syntax::Or>(term.node))
      found_.reach = std::max(found_.reach, Found::Reach::kAfterTerms);
    ASSIGN_OR_RETURN(ExpressionPtr condition, binder_.BindCondition(term));
    if (conditions_.empty() && joins_.empty()) RETURN_IF_ERROR(CheckConstantCondition(condition));
    AddCondition(std::move(condition));
    return absl::OkStatus();
  }

  RelationPtr Finish() {
    const Conditions late = TakeCallsWithEffects();
    relation_ = JoinSubqueries(std::move(relation_), std::move(found_.subqueries));
    relation_ = Filter(std::move(relation_), std::move(conditions_));
    // As in PostgreSQL, NOT EXISTS is tested after the calls.
    AddJoins(TakeIf(&joins_, [&late](const logical::PairJoin& join) {
      return late.empty() || join.kind != JoinKind::kAnti;
    }));
    relation_ = Filter(std::move(relation_), late);
    AddJoins(std::move(joins_));
    return std::move(relation_);
  }

 private:
  void AddJoins(std::vector<logical::PairJoin> joins) {
    for (logical::PairJoin& join : joins) {
      join.left = std::move(relation_);
      relation_ = logical::Make(std::move(join));
    }
  }

  // In `take(id) AND id IN (...)`, the call must run only for the rows that IN selects. Removes and
  // returns the first term with effects, and the later terms that wait. A join of several tables
  // keeps them, because it tests a term on one table once for each row of that table.
  Conditions TakeCallsWithEffects() {
    const auto* const join = logical::As<logical::Join>(relation_);
    const auto is_anti = [](const logical::PairJoin& one) { return one.kind == JoinKind::kAnti; };
    if (std::ranges::all_of(joins_, is_anti) || (join != nullptr && join->inputs.size() > 1))
      return {};
    bool found = false;
    return TakeIf(&conditions_, [&found](const ExpressionPtr& condition) {
      found = found || HasEffects(condition);
      return found && Waits(*condition);
    });
  }

  // Precondition of a join: only the subquery's own WHERE reads this query's row. If it does, it
  // is not volatile, because a join would not run it for each row. NOT IN becomes a plain anti join
  // only if its comparison is never null.
  absl::Status AddMembership(const Membership& membership, int position) {
    const syntax::Subquery& node = *membership.subquery;
    const bool exists = node.kind == syntax::Subquery::Kind::kExists;
    ASSIGN_OR_RETURN(Query query, binder_.BindInnerQuery(*node.select));
    if (!exists) ComputeVolatileColumns(&binding_, &query);
    query.relation = exists ? ForExists(binding_, std::move(query.relation))
                            : WithoutOrder(binding_, std::move(query.relation), ValuesOf(query));
    LiftExists(&query.relation, membership.negated);

    auto* const filter = logical::As<logical::Join>(query.relation);
    const Conditions written = filter != nullptr ? filter->conditions : Conditions();
    logical::PairJoin join{.kind = membership.negated ? JoinKind::kAnti : JoinKind::kSemi,
                           .left = nullptr,
                           .right = nullptr,
                           .conditions = TakeCorrelated(&query.relation, given_)};
    const bool correlated = !join.conditions.empty();
    // An uncorrelated EXISTS needs no join: it runs once and stops at its first row.
    bool joins = binding_.estimator().Allows(PlanRewrite::kSemiJoins) && (correlated || !exists) &&
                 !OuterAttributesOf(*query.relation).HasAnyOf(given_) &&
                 !(correlated && std::ranges::any_of(written, IsVolatile));
    if (joins && !exists) {
      ASSIGN_OR_RETURN(const std::vector<ExpressionPtr> left, binder_.BindRow(*node.left));
      const std::vector<ExpressionPtr> right = ValuesOf(query);
      RETURN_IF_ERROR(OneColumn(right.size(), left.size(), position));
      if (membership.negated &&
          (node.operator_name != "=" || !AreNeverNull(left, *query.relation, right))) {
        join.kind = JoinKind::kNullAnti;
        joins = !correlated;
      }
      // A join would compute the left side for each pair of rows.
      if (std::ranges::any_of(left, IsVolatile)) joins = false;
      if (joins) {
        ASSIGN_OR_RETURN(ExpressionPtr equal, binder_.Compare(node.operator_name, node.operators,
                                                              left, right, position));
        RETURN_IF_ERROR(CheckComparison(*equal, position));
        // A user's operator may give null for any operands, and true for nulls.
        const Call* const call = As<Call>(equal);
        joins = !membership.negated || call == nullptr || call->function->is_operator;
        join.conditions.push_back(std::move(equal));
      }
    }
    if (joins) {
      join.right = std::move(query.relation);
      joins_.push_back(std::move(join));
      return absl::OkStatus();
    }
    if (filter != nullptr) filter->conditions = written;  // Their order matters for guards.
    // As in PostgreSQL, an EXISTS that is the same for all rows is tested before they are read.
    const Found::Reach reach = found_.reach;
    if (exists && only_row_terms_) found_.reach = Found::Reach::kAlways;
    ASSIGN_OR_RETURN(ExpressionPtr condition,
                     binder_.BindSubquery(node, std::move(query), position));
    found_.reach = reach;
    if (membership.negated)
      condition = MakeExpression(kBooleanType, NotExpression{std::move(condition)});
    AddCondition(std::move(condition));
    return absl::OkStatus();
  }

  // Moves each EXISTS that reads this query's row, but not the row of `inner`, out of that
  // subquery. It would keep `inner` from becoming a join. Precondition: it is not volatile, and
  // every row that passes the earlier terms reaches it.
  void LiftExists(RelationPtr* inner, bool negated) {
    auto* const join = logical::As<logical::Join>(*inner);
    if (join == nullptr || found_.reach == Found::Reach::kSometimes ||
        !binding_.estimator().Allows(PlanRewrite::kLiftExists) ||
        found_.subqueries.size() >= kSubqueryColumnsMax)
      return;
    const auto can_leave = [&](const RelationPtr& input) {
      const auto* const subquery = logical::As<logical::Subquery>(input);
      if (subquery == nullptr || subquery->kind != SubqueryPlan::Kind::kExists) return false;
      const AttributeSet outer = OuterAttributesOf(*subquery);
      return outer.HasAnyOf(given_) && !outer.HasAnyOf((*inner)->attributes) &&
             !IsVolatileSubquery(&binding_, *subquery);
    };
    AttributeSet lifted;
    for (const RelationPtr& input : TakeIf(&join->inputs, can_leave)) {
      lifted.AddAll(input->attributes);
      found_.subqueries.push_back(std::get<logical::Subquery>(input->node));
    }
    if (lifted.empty()) return;
    given_.AddAll(lifted);
    const auto rejects_row = [&](const ExpressionPtr& term) {
      const AttributeSet read = AttributesOf(*term);
      return !negated && !read.empty() && lifted.HasAll(read) && !IsVolatile(term);
    };
    for (ExpressionPtr& term : TakeIf(&join->conditions, rejects_row))
      AddCondition(std::move(term));
    if (join->inputs.empty()) join->inputs.push_back(logical::OneRow());
    *inner = logical::Make(std::move(*join));
  }

  // The condition guards the subqueries of the terms that follow.
  void AddCondition(ExpressionPtr condition) {
    const bool runs_first = !Waits(*condition) && VolatilityOf(*condition) != Volatility::kVolatile;
    found_.reach =
        std::max(found_.reach, runs_first ? Found::Reach::kAfterTerms : Found::Reach::kSometimes);
    only_row_terms_ &= runs_first && AttributesOf(*condition).HasAnyOf(given_);
    conditions_.push_back(std::move(condition));
  }

  bool AreNeverNull(const std::vector<ExpressionPtr>& left, const logical::Relation& query,
                    const std::vector<ExpressionPtr>& right) const {
    for (const ExpressionPtr& value : left) {
      if (!IsNeverNull(*relation_, *value)) return false;
    }
    for (const ExpressionPtr& value : right) {
      if (!IsNeverNull(query, *value)) return false;
    }
    return true;
  }

  Binding& binding_;
  RelationPtr relation_;
  AttributeSet given_;
  Found found_;
  ExpressionBinder binder_;
  Conditions conditions_;
  bool only_row_terms_ = true;  // All of `conditions_` test the rows as these are read.
  std::vector<logical::PairJoin> joins_;
};

}  // namespace

absl::StatusOr<RelationPtr> BindWhere(Binding* binding, const Scope& scope,
                                      const syntax::Expression& where, Clause clause,
                                      RelationPtr relation) {
  WhereBinder binder(binding, &scope, clause, std::move(relation));
  RETURN_IF_ERROR(binder.Add(where));
  return binder.Finish();
}

ExpressionPtr ExpressionOfSubquery(Binding* binding, logical::Subquery subquery) {
  const AttributeSet outer = OuterAttributesOf(subquery);
  const Type type = binding->Info(subquery.result).type;
  SubqueryExpression node{.number = binding->inline_subqueries().size(),
                          .arguments = {},
                          .is_volatile = !outer.empty() && IsVolatileSubquery(binding, subquery)};
  Binding::InlineSubquery& kept = binding->inline_subqueries().emplace_back(std::move(subquery));
  outer.ForEach([&](Attribute attribute) {
    kept.outer.push_back(attribute);
    node.arguments.push_back(binding->Ref(attribute));
  });
  return MakeExpression(type, std::move(node));
}

RelationPtr JoinSubqueries(RelationPtr relation, std::vector<logical::Subquery> subqueries) {
  for (logical::Subquery& subquery : subqueries)
    relation = Combine(std::move(relation), logical::Make(std::move(subquery)));
  return relation;
}

RelationPtr ApplySubqueries(RelationPtr relation, std::vector<logical::Subquery> subqueries) {
  for (logical::Subquery& subquery : subqueries) {
    relation = logical::Make(
        logical::Apply{.input = std::move(relation), .subquery = std::move(subquery)});
  }
  return relation;
}

// Precondition: the subquery is not volatile. One that reads no row of the query runs only once,
// and stays where it is.
void MoveSubqueriesIntoColumns(Binding* binding, Query* query) {
  if (binding->is_resolving() || !binding->estimator().Allows(PlanRewrite::kDelayColumns)) return;
  std::vector<logical::Subquery> stay;
  while (auto* const apply = logical::As<logical::Apply>(query->relation)) {
    if (IsVolatileSubquery(binding, apply->subquery)) break;
    logical::Apply step = std::move(*apply);
    query->relation = std::move(step.input);
    if (!OuterAttributesOf(step.subquery).HasAnyOf(query->relation->attributes)) {
      stay.insert(stay.begin(), std::move(step.subquery));
      continue;
    }
    const Attribute result = step.subquery.result;
    const ExpressionPtr value = ExpressionOfSubquery(binding, std::move(step.subquery));
    for (Query::Column& column : query->columns) {
      column.value = Rewrite(column.value, [&](const ExpressionPtr& part) -> ExpressionPtr {
        const ColumnRef* const read = As<ColumnRef>(part);
        return read != nullptr && read->slot == result ? Relabelled(value, part->type) : nullptr;
      });
    }
  }
  query->relation = ApplySubqueries(std::move(query->relation), std::move(stay));
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::AddSubquery(SubqueryPlan::Kind kind,
                                                            RelationPtr query, ExpressionPtr value,
                                                            const Type& type, const char* name) {
  const Attribute result = binding_.Add(name, type);
  logical::Subquery subquery{
      .kind = kind, .query = std::move(query), .value = std::move(value), .result = result};
  if (ExpressionPtr same = FindSame(subquery)) return same;
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  const AttributeSet outer = OuterAttributesOf(subquery);
  const bool reached = found_.reach == Found::Reach::kAlways ||
                       (found_.reach == Found::Reach::kAfterTerms && scope_.HasAnyOf(outer));
  if (reached && found_.subqueries.size() < kSubqueryColumnsMax) {
    found_.subqueries.push_back(std::move(subquery));
    return binding_.Ref(result);
  }
  ExpressionPtr expression = ExpressionOfSubquery(&binding_, std::move(subquery));
  if (found_.share_subqueries) found_.inline_subqueries.push_back(expression);
  return expression;
}

ExpressionPtr ExpressionBinder::FindSame(const logical::Subquery& subquery) const {
  if (!found_.share_subqueries) return nullptr;
  for (const logical::Subquery& other : found_.subqueries) {
    if (SameSubquery(&binding_, other, subquery)) return binding_.Ref(other.result);
  }
  for (const ExpressionPtr& other : found_.inline_subqueries) {
    const size_t number = As<SubqueryExpression>(other)->number;
    if (runtime::Interrupted()) break;
    if (SameSubquery(&binding_, binding_.inline_subqueries()[number].subquery, subquery))
      return other;
  }
  return nullptr;
}

absl::StatusOr<Query> ExpressionBinder::BindInnerQuery(const syntax::Select& select) {
  const CommonTables with{.outer = scope_.with(), .no_recursion_within = "a subquery"};
  binding_.enclosing().push_back(this);
  absl::StatusOr<Query> query = BindQuery(&binding_, select, &scope_, &with);
  binding_.enclosing().pop_back();
  return query;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindNode(const syntax::Subquery& node,
                                                         int position) {
  if (!clause_.subqueries) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("cannot use subquery in ", clause_.name), position);
  }
  ASSIGN_OR_RETURN(Query query, BindInnerQuery(*node.select));
  return BindSubquery(node, std::move(query), position);
}

absl::StatusOr<std::vector<ExpressionPtr>> ExpressionBinder::BindRowSubquery(
    const syntax::Subquery& node, int position) {
  ASSIGN_OR_RETURN(Query query, BindInnerQuery(*node.select));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &query.columns));
  ASSIGN_OR_RETURN(const ExpressionPtr row,
                   binding_.resolver().MakeRow(ValuesOf(query), {}, position));
  ASSIGN_OR_RETURN(const ExpressionPtr result,
                   AddSubquery(SubqueryPlan::Kind::kScalar, std::move(query.relation), row,
                               row->type, "subquery"));
  std::vector<ExpressionPtr> values;
  for (size_t i = 0; i < query.columns.size(); ++i) values.push_back(MakeFieldAt(result, i));
  return values;
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::BindSubquery(const syntax::Subquery& node,
                                                             Query query, int position) {
  if (node.kind == syntax::Subquery::Kind::kAny || node.kind == syntax::Subquery::Kind::kAll)
    return CompareWithAny(node, std::move(query), position);
  if (node.kind == syntax::Subquery::Kind::kExists) {
    return AddSubquery(SubqueryPlan::Kind::kExists,
                       WithoutOrder(binding_, std::move(query.relation), {}), nullptr, kBooleanType,
                       "exists");
  }
  RETURN_IF_ERROR(OneColumn(query.columns.size(), 1, position));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &query.columns));
  ExpressionPtr value = std::move(query.columns[0].value);
  Type type = value->type;
  if (node.kind == syntax::Subquery::Kind::kScalar) {
    return AddSubquery(SubqueryPlan::Kind::kScalar, std::move(query.relation), std::move(value),
                       type, "subquery");
  }
  if (IsVector(type)) return NotSupported("an array of " + TypeName(type), position);
  type = type.array ? BaseTypeOf(type) : ArrayTypeOf(type);
  return AddSubquery(SubqueryPlan::Kind::kArray, std::move(query.relation), std::move(value), type,
                     "array");
}

absl::StatusOr<ExpressionPtr> ExpressionBinder::CompareWithAny(const syntax::Subquery& node,
                                                               Query query, int position) {
  // Rows and arrays cannot be collected in an array.
  if (std::holds_alternative<syntax::RowOf>(node.left->node) ||
      (query.columns.size() == 1 && query.columns[0].value->type.array))
    return CompareRowWithAny(node, std::move(query), position);
  ASSIGN_OR_RETURN(ExpressionPtr left, Bind(*node.left));
  RETURN_IF_ERROR(OneColumn(query.columns.size(), 1, position));
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &query.columns));
  ExpressionPtr value = query.columns[0].value;
  const Type type = ArrayTypeOf(value->type);
  query.relation = WithoutOrder(binding_, std::move(query.relation), {value});
  ASSIGN_OR_RETURN(ExpressionPtr all,
                   AddSubquery(SubqueryPlan::Kind::kArray, std::move(query.relation),
                               std::move(value), type, "array"));
  return OperatorBinder(&binding_, node.operator_name, &node.operators, position)
      .Quantify(std::move(left), node.kind == syntax::Subquery::Kind::kAll, std::move(all));
}

// ANY is true if any row's comparison is true. Otherwise it is null if any comparison is null.
absl::StatusOr<ExpressionPtr> ExpressionBinder::CompareRowWithAny(const syntax::Subquery& node,
                                                                  Query query, int position) {
  const bool all = node.kind == syntax::Subquery::Kind::kAll;
  ASSIGN_OR_RETURN(std::vector<ExpressionPtr> left, BindRow(*node.left));
  // These values are computed once for an outer row, and passed to the subquery.
  const std::vector<logical::Computed> passed = TakeVolatile(&binding_, &left);
  ComputeVolatileColumns(&binding_, &query);
  const std::vector<ExpressionPtr> right = ValuesOf(query);
  RETURN_IF_ERROR(OneColumn(right.size(), left.size(), position));
  ASSIGN_OR_RETURN(ExpressionPtr equal,
                   Compare(node.operator_name, node.operators, left, right, position));
  RETURN_IF_ERROR(CheckComparison(*equal, position));
  const auto with_passed = [&](const ExpressionPtr& part) -> ExpressionPtr {
    const ColumnRef* const column = As<ColumnRef>(part);
    if (column == nullptr) return nullptr;
    const auto argument = std::ranges::find(passed, column->slot, &logical::Computed::attribute);
    return argument == passed.end() ? nullptr : argument->value;
  };
  RelationPtr rows = WithoutOrder(binding_, std::move(query.relation), right);
  if (const ExpressionPtr hashed = HashedComparison(&binding_, scope_, &found_, rows, equal, all))
    return Rewrite(hashed, with_passed);
  // ALL is false if any comparison is false.
  if (all) equal = MakeExpression(kBooleanType, NotExpression{std::move(equal)});
  logical::Aggregation any{.input = std::move(rows), .groups = {}, .calls = {}};
  std::vector<ExpressionPtr> results;
  for (ExpressionPtr condition : {equal, MakeExpression(kBooleanType, IsNullExpression{equal})}) {
    ASSIGN_OR_RETURN(Resolver::AggregateCall call,
                     binding_.resolver().MakeAggregate(binding_.resolver().BuiltIn("bool_or"),
                                                       {std::move(condition)}, position));
    const Attribute result = binding_.Add("bool_or", kBooleanType);
    any.calls.push_back(
        {.result = result,
         .plan = {.aggregate = call.aggregate, .arguments = std::move(call.arguments)}});
    results.push_back(binding_.Ref(result));
  }
  ExpressionPtr value = MakeExpression(
      kBooleanType, CaseExpression{{{results[0], MakeConstant(kBooleanType, Datum(!all))},
                                    {results[1], MakeConstant(kBooleanType, Datum())}},
                                   MakeConstant(kBooleanType, Datum(all))});
  const Found::Reach reach = found_.reach;
  if (!passed.empty()) found_.reach = Found::Reach::kSometimes;  // Only this form has arguments.
  ASSIGN_OR_RETURN(const ExpressionPtr result,
                   AddSubquery(SubqueryPlan::Kind::kScalar, logical::Make(std::move(any)),
                               std::move(value), kBooleanType, "any"));
  found_.reach = reach;
  return Rewrite(result, with_passed);
}

}  // namespace sql
