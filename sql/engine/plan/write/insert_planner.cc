// The part of ChangePlanner that plans INSERT, ON CONFLICT and COPY FROM.
#include <algorithm>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/literals.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/optimize/implication.h"
#include "sql/engine/plan/optimize/rewrite.h"
#include "sql/engine/plan/placement.h"
#include "sql/engine/plan/write/change_planner.h"
#include "sql/engine/types/error.h"

namespace sql {

namespace {

absl::Status DeferrableArbiter() {
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  "ON CONFLICT does not support deferrable unique constraints/exclusion "
                  "constraints as arbiters");
}

// Returns the columns and expressions of an index, on the attributes from `first` on.
std::vector<ExpressionPtr> KeysOf(const TableRules& rules, const Index& index, Attribute first) {
  std::vector<ExpressionPtr> keys;
  for (const IndexColumn& key : index.columns) {
    const Column& column = rules.table->columns[key.column];
    if (!column.is_index_expression())
      keys.push_back(MakeColumnRef(column.type, first + key.column, {}));
  }
  for (const ComputedColumn& key : rules.Of(index).expressions)
    keys.push_back(OnAttributes(key.value, first));
  return keys;
}

bool HasEachOf(const std::vector<ExpressionPtr>& all, const std::vector<ExpressionPtr>& some) {
  return std::ranges::all_of(some, [&](const ExpressionPtr& a) {
    return std::ranges::any_of(all,
                               [&](const ExpressionPtr& b) { return AlikeButForType(*a, *b); });
  });
}

// An index on a citext with an operator class of text is stored as one on a cast of the column.
std::vector<ExpressionPtr> WithoutCastsOfCitext(std::vector<ExpressionPtr> keys) {
  for (ExpressionPtr& key : keys) {
    const auto* const call = As<Call>(key);
    if (call == nullptr || !call->function->is_cast || key->type.id != TypeId::kText) continue;
    const ExpressionPtr operand = call->arguments.front();
    if (IgnoresCase(operand->type.id)) key = operand;
  }
  return keys;
}

// Finds the unique index on exactly the target's keys. A full index is preferred to a partial one.
absl::StatusOr<const Index*> InferArbiter(const syntax::OnConflict& conflict,
                                          const ChangeTarget& target, Attribute first,
                                          ExpressionBinder* binder) {
  const BindingStoredKeys stored_keys;
  std::vector<ExpressionPtr> wanted;
  for (const std::string& name : conflict.columns) {
    ASSIGN_OR_RETURN(const size_t column, target.FindColumn(name, conflict.position));
    wanted.push_back(MakeColumnRef(target.table().columns[column].type, first + column, name));
  }
  for (const syntax::ExpressionPtr& expression : conflict.expressions) {
    ASSIGN_OR_RETURN(const ExpressionPtr key, binder->Bind(*expression));
    wanted.push_back(Fold(key));
  }
  ExpressionPtr where = MakeAnd({});
  if (conflict.index_predicate != nullptr) {
    ASSIGN_OR_RETURN(where, binder->BindCondition(*conflict.index_predicate));
  }
  const auto is_wanted = [&wanted](const std::vector<ExpressionPtr>& keys) {
    return HasEachOf(keys, wanted) && HasEachOf(wanted, keys);
  };
  const Index* partial = nullptr;
  const Index* by_text = nullptr;  // It finds fewer conflicts than an index that ignores case.
  for (const Index& index : target.table().indexes) {
    if (!index.is_key() || index.invalid) continue;
    const std::vector<ExpressionPtr> keys = KeysOf(target.rules(), index, first);
    const bool is_exact = is_wanted(keys);
    if (!is_exact && !is_wanted(WithoutCastsOfCitext(keys))) continue;
    if (index.deferrable()) return DeferrableArbiter();
    if (is_exact && !index.partial()) return &index;
    if (!index.partial() ||
        Implies(Fold(where), OnAttributes(target.rules().Of(index).predicate, first)))
      (is_exact ? partial : by_text) = &index;
  }
  if (partial != nullptr) return partial;
  if (by_text != nullptr) return by_text;
  return SqlError(
      sqlstate::kInvalidColumnReference,
      "there is no unique or exclusion constraint matching the ON CONFLICT specification",
      conflict.position);
}

// Returns null if all unique indexes and exclusion constraints are arbiters.
absl::StatusOr<const Index*> FindArbiter(const syntax::OnConflict& conflict,
                                         const ChangeTarget& target, Attribute first,
                                         ExpressionBinder* binder) {
  const Table& table = target.table();
  if (!conflict.constraint.empty()) {
    const Index* const index = table.FindIndex(conflict.constraint);
    if (index != nullptr && index->deferrable()) return DeferrableArbiter();
    if (index != nullptr && index->excludes() && conflict.update) {
      return SqlError(sqlstate::kWrongObjectType,
                      "ON CONFLICT DO UPDATE not supported with exclusion constraints");
    }
    if (index != nullptr && (index->unique || index->excludes())) return index;
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("constraint \"", conflict.constraint, "\" for table \"",
                                 table.name, "\" does not exist"),
                    conflict.position);
  }
  if (!conflict.columns.empty() || !conflict.expressions.empty())
    return InferArbiter(conflict, target, first, binder);
  if (conflict.update) {
    return SqlError(
        {.sqlstate = sqlstate::kSyntaxError,
         .message = "ON CONFLICT DO UPDATE requires inference specification or constraint name",
         .hint = "For example, ON CONFLICT (column_name).",
         .position = conflict.position});
  }
  if (std::ranges::any_of(table.indexes, &Index::deferrable)) return DeferrableArbiter();
  return nullptr;
}

// Whether the value is that attribute, after any casts.
bool IsCastOfAttribute(const ExpressionPtr& value, Attribute attribute) {
  if (const auto* const column = As<ColumnRef>(value)) return column->slot == attribute;
  const Call* const call = As<Call>(value);
  return call != nullptr && call->function->is_cast &&
         IsCastOfAttribute(call->arguments[0], attribute);
}

bool IsConstantZero(const ExpressionPtr& value) {
  const ExpressionPtr folded = Fold(value);
  const Constant* const constant = As<Constant>(folded);
  if (constant == nullptr || constant->value.is_null() || folded->type.array) return false;
  return IsText(folded->type.id) ? constant->value.text() == "0"
                                 : IsInteger(folded->type.id) && constant->value.integer() == 0;
}

// In PostgreSQL, xmax is 0 in an inserted row, and a transaction's number in one that an upsert has
// updated. There are no such numbers here, so only a comparison with 0 has a true answer.
absl::Status CheckUsesOfXmax(Attribute xmax, const std::vector<Query::Column>& columns,
                             const Found& found) {
  const auto without_tests = [xmax](const ExpressionPtr& part) -> ExpressionPtr {
    const Call* const call = As<Call>(part);
    if (call == nullptr || call->function->comparison == Comparison::kNone) return nullptr;
    const size_t side = IsCastOfAttribute(call->arguments[0], xmax) ? 0 : 1;
    const bool is_test =
        IsCastOfAttribute(call->arguments[side], xmax) && IsConstantZero(call->arguments[1 - side]);
    return is_test ? MakeConstant(kBooleanType, Datum()) : nullptr;
  };
  AttributeSet used;
  for (const Query::Column& column : columns)
    AddAttributes(*Rewrite(column.value, without_tests), &used);
  if (!DependenciesOf(found, std::move(used)).Has(xmax)) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                   .message = "the value of the system column xmax is not supported",
                   .hint = "RETURNING xmax = 0 tells whether a row was inserted."});
}

// PostgreSQL computes the values of a query, or of several rows of VALUES, in the order in which
// they are written, and the other defaults after them. Returns all columns in that order, or
// nothing if calls with effects have the same order in `rows`, which go by the table's columns.
std::vector<size_t> OrderOfEffects(const std::vector<size_t>& written,
                                   const std::vector<std::vector<ExpressionPtr>>& rows) {
  std::vector<size_t> order;
  std::vector<size_t> with_effects;
  std::vector<bool> added(rows.front().size());
  const auto add = [&](size_t column) {
    if (added[column]) return;
    added[column] = true;
    order.push_back(column);
    if (std::ranges::any_of(rows, [&](const auto& row) { return HasEffects(row[column]); }))
      with_effects.push_back(column);
  };
  for (const size_t column : written) add(column);
  for (size_t column = 0; column < added.size(); ++column) add(column);
  if (std::ranges::is_sorted(with_effects)) order.clear();
  return order;
}

template <typename T>
void Reorder(const std::vector<size_t>& order, std::vector<T>* items) {
  const std::vector<T> old = *items;
  for (size_t i = 0; i < order.size(); ++i) (*items)[i] = old[order[i]];
}

// Whether a folded value is made of constants, and fails with a data error.
bool IsFailingConstant(const ExpressionPtr& value) {
  if (IsConstant(value) || Waits(*value) || HasSubquery(value) ||
      VolatilityOf(*value) != Volatility::kImmutable || !AttributesOf(*value).empty())
    return false;
  const bool has_parameter = AnyPart(*value, [](const Expression& part) {
    return std::holds_alternative<ParameterRef>(part.node) && OpenLiterals::Of(part) == nullptr;
  });
  if (has_parameter) return false;
  const auto literals = OpenLiterals::Within(*value);
  const absl::Status status =
      Evaluate(*value, {.parameters = literals ? &literals->values() : nullptr}).status();
  if (status.ok() || !ReportOf(status).sqlstate.starts_with("22")) return false;
  if (literals) literals->Pinned(value);  // Other literals may succeed, and need their own plan.
  return true;
}

// PostgreSQL computes constants before it runs a statement, so one that fails costs no value of a
// sequence. This moves such a constant to the start of the first row.
void PutFailingConstantFirst(logical::Values* values) {
  const auto has_effects = [](const auto& row) { return std::ranges::any_of(row, HasEffects); };
  if (std::ranges::none_of(values->rows, has_effects)) return;
  for (std::vector<ExpressionPtr>& row : values->rows) {
    for (size_t i = 0; i < row.size(); ++i) {
      row[i] = Fold(row[i]);
      if (!IsFailingConstant(row[i])) continue;
      std::swap(values->columns[0], values->columns[i]);
      for (std::vector<ExpressionPtr>& each : values->rows) each[0].swap(each[i]);
      row.swap(values->rows.front());
      return;
    }
  }
}

}  // namespace

absl::StatusOr<std::vector<size_t>> ChangePlanner::FindColumns(
    const std::vector<std::string>& names, int position, const syntax::Expressions& parts) const {
  std::vector<size_t> columns;
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const size_t column, target_->FindColumn(name, position));
    const size_t first = std::ranges::find(columns, column) - columns.begin();
    // Several parts of one column may be named.
    if (first < columns.size() &&
        (parts.empty() || parts[first] == nullptr || parts[columns.size()] == nullptr)) {
      return SqlError(sqlstate::kDuplicateColumn,
                      absl::StrCat("column \"", name, "\" specified more than once"), position);
    }
    columns.push_back(column);
  }
  return columns;
}

absl::StatusOr<std::vector<size_t>> ChangePlanner::InsertColumns(const syntax::Insert& insert,
                                                                 const std::vector<int>& values) {
  std::vector<std::string> names = insert.columns;
  for (const Column& column : target_->named().columns) {
    if (insert.columns.empty() && !column.hidden && names.size() < values.size())
      names.push_back(column.name);
  }
  ASSIGN_OR_RETURN(std::vector<size_t> columns, FindColumns(names, insert.position, insert.parts));
  if (values.size() > columns.size()) {
    return SqlError(sqlstate::kSyntaxError, "INSERT has more expressions than target columns",
                    values[columns.size()]);
  }
  if (values.size() < columns.size())
    return SqlError(sqlstate::kSyntaxError, "INSERT has more target columns than expressions");
  given_ = columns;
  return columns;
}

absl::StatusOr<ExpressionPtr> ChangePlanner::GivenValue(const syntax::Insert& insert, size_t column,
                                                        ExpressionPtr value, int position) {
  using Overriding = syntax::Insert::Overriding;
  const Column& target = table().columns[column];
  ASSIGN_OR_RETURN(value, CastForColumn(&binding_, target, std::move(value), position));
  if (target.generated() ||
      (target.identity == Column::Identity::kAlways && insert.overriding == Overriding::kNone)) {
    return GeneratedAlways(
        target, absl::StrCat("cannot insert a non-DEFAULT value into column \"", target.name, "\""),
        target.generated() ? "" : "Use OVERRIDING SYSTEM VALUE to override.");
  }
  if (target.identity != Column::Identity::kNone && insert.overriding == Overriding::kUserValue)
    return ExpressionPtr();
  return value;
}

absl::Status ChangePlanner::Give(const syntax::Insert& insert, size_t place, size_t column,
                                 ExpressionPtr value, int position, ExpressionPtr* cell) {
  if (!insert.parts.empty() && insert.parts[place] != nullptr) {
    const Scope nothing(nullptr, &with_);
    Found found{.reach = Found::Reach::kSometimes};
    const ExpressionPtr whole =
        *cell != nullptr ? *cell : MakeConstant(table().columns[column].type, Datum());
    ASSIGN_OR_RETURN(value, ExpressionBinder(&binding_, &nothing, {.name = "INSERT"}, &found)
                                .AssignPart(whole, *insert.parts[place], value));
    // A domain checks its value after the last part.
    const auto name = insert.columns.begin() + static_cast<ptrdiff_t>(place);
    if (std::find(name + 1, insert.columns.end(), *name) != insert.columns.end()) {
      *cell = std::move(value);
      return absl::OkStatus();
    }
  }
  ASSIGN_OR_RETURN(*cell, GivenValue(insert, column, std::move(value), position));
  return absl::OkStatus();
}

absl::Status ChangePlanner::AddDefaults(Values* values) {
  for (size_t i = 0; i < values->size(); ++i) {
    ExpressionPtr& value = (*values)[i];
    if (value == nullptr) {
      ASSIGN_OR_RETURN(value, target_->DefaultOf(i));
    }
    ASSIGN_OR_RETURN(value, stamped_->Assign(i, std::move(value)));
  }
  return absl::OkStatus();
}

std::vector<Query::Column> ChangePlanner::Named(const Values& values) const {
  std::vector<Query::Column> columns;
  columns.reserve(values.size());
  for (size_t i = 0; i < values.size(); ++i)
    columns.push_back({table().columns[i].name, values[i]});
  return columns;
}

absl::StatusOr<ChangePlanner::Values> ChangePlanner::BindNewRow(const syntax::Insert& insert,
                                                                const syntax::Expressions& written,
                                                                ExpressionBinder* binder,
                                                                std::vector<size_t>* columns) {
  std::vector<ExpressionPtr> given;  // Null for DEFAULT.
  std::vector<int> positions;
  for (const syntax::ExpressionPtr& item : written) {
    if (std::holds_alternative<syntax::DefaultValue>(item->node)) {
      given.emplace_back();
    } else {
      RETURN_IF_ERROR(binder->BindValuesItem(*item, &given));
    }
    positions.resize(given.size(), item->position);
  }
  if (columns->empty()) {
    ASSIGN_OR_RETURN(*columns, InsertColumns(insert, positions));
  }
  if (given.size() != columns->size())
    return SqlError(sqlstate::kSyntaxError, "VALUES lists must all be the same length");
  Values row(table().columns.size());
  for (size_t i = 0; i < given.size(); ++i) {
    const size_t column = (*columns)[i];
    if (given[i] != nullptr) {
      RETURN_IF_ERROR(Give(insert, i, column, std::move(given[i]), positions[i], &row[column]));
    } else if (!insert.parts.empty() && insert.parts[i] != nullptr) {
      return NotSupported("setting a part of a column to DEFAULT", positions[i]);
    }
  }
  RETURN_IF_ERROR(AddDefaults(&row));
  return row;
}

absl::StatusOr<Step> ChangePlanner::PlanValues(const syntax::Insert& insert,
                                               const std::vector<syntax::Expressions>& rows) {
  const Scope scope(nullptr, &with_);
  Found found;
  ExpressionBinder binder(&binding_, &scope, {.name = "VALUES", .row_functions = rows.size() == 1},
                          &found);
  const Layout layout = RowLayout(table(), first_);
  logical::Values values{.rows = {}, .columns = layout};
  values.rows.reserve(rows.size());
  std::vector<size_t> columns;
  for (const syntax::Expressions& written : rows) {
    ASSIGN_OR_RETURN(values.rows.emplace_back(), BindNewRow(insert, written, &binder, &columns));
  }
  if (!found.row_functions.empty()) {
    binding_.UsesSetInValues();
    // The values are computed for each row of the set-returning functions, as in a select list.
    ASSIGN_OR_RETURN(
        logical::RelationPtr sets,
        PlaceRowFunctions(&binding_, logical::OneRow(), RowFunctionColumns(found), &found));
    Query query{ApplySubqueries(std::move(sets), std::move(found.subqueries)),
                Named(values.rows.front())};
    return planner_.Build(Simplify(std::move(query), &binding_.estimator()));
  }
  if (rows.size() > 1) {
    if (const std::vector<size_t> order = OrderOfEffects(columns, values.rows); !order.empty()) {
      Reorder(order, &values.columns);
      for (Values& row : values.rows) Reorder(order, &row);
    }
  }
  PutFailingConstantFirst(&values);
  logical::RelationPtr relation =
      JoinSubqueries(logical::Make(std::move(values)), std::move(found.subqueries));
  Step step = planner_.BuildWith(*Simplify(std::move(relation), &binding_.estimator()), layout, {});
  if (step.layout.size() == layout.size()) return step;
  // Drop the results of the subqueries.
  Values row;
  for (const Attribute column : layout) row.push_back(binding_.Ref(column));
  return planner_.Project(std::move(step), Named(row));
}

absl::StatusOr<Step> ChangePlanner::PlanSource(const syntax::Insert& insert) {
  if (insert.source == nullptr) return PlanValues(insert, std::vector<syntax::Expressions>(1));
  const syntax::Select& source = *insert.source;
  if (!source.values.empty() && source.with.empty() && source.order_by.empty() &&
      source.limit == nullptr && source.offset == nullptr)
    return PlanValues(insert, source.values);
  ASSIGN_OR_RETURN(Query query, BindQuery(&binding_, source, nullptr, &with_));
  std::vector<int> positions;
  positions.reserve(query.columns.size());
  for (const Query::Column& column : query.columns) positions.push_back(column.value->position);
  ASSIGN_OR_RETURN(const std::vector<size_t> columns, InsertColumns(insert, positions));
  Values row(table().columns.size());
  for (size_t i = 0; i < columns.size(); ++i) {
    RETURN_IF_ERROR(
        Give(insert, i, columns[i], query.columns[i].value, positions[i], &row[columns[i]]));
  }
  RETURN_IF_ERROR(AddDefaults(&row));
  std::vector<logical::Computed> effects;
  for (const size_t column : OrderOfEffects(columns, {row})) {
    if (!HasEffects(row[column])) continue;
    const Attribute attribute = binding_.Add(table().columns[column].name, row[column]->type);
    effects.push_back({.attribute = attribute, .value = std::move(row[column])});
    row[column] = binding_.Ref(attribute);
  }
  if (!effects.empty()) {
    query.relation = logical::Make(
        logical::Extend{.input = std::move(query.relation), .columns = std::move(effects)});
  }
  return planner_.Build(
      Simplify(Query{std::move(query.relation), Named(row)}, &binding_.estimator()));
}

absl::Status ChangePlanner::PassStampsOn(const InsertPlan::Conflict& plan, Attribute excluded,
                                         const StampedColumns& proposed) {
  AttributeSet read;
  if (plan.condition != nullptr) AddAttributes(*plan.condition, &read);
  for (size_t i = 0; i < plan.update.size(); ++i) {
    if (plan.update[i] == nullptr) continue;
    const auto* const copied = As<ColumnRef>(plan.update[i]);
    if (copied != nullptr && copied->slot >= excluded && proposed.Has(copied->slot - excluded) &&
        table().columns[i].type == Type{TypeId::kTimestamptz}) {
      RETURN_IF_ERROR(stamped_->Add(i));
    } else {
      AddAttributes(*plan.update[i], &read);
    }
  }
  return proposed.CheckUnread(read, excluded, "ON CONFLICT");
}

absl::StatusOr<InsertPlan::Conflict> ChangePlanner::PlanConflict(const syntax::Insert& insert) {
  const syntax::OnConflict& conflict = *insert.on_conflict;
  const Attribute existing = binding_.AddTable(table());
  const Attribute excluded = binding_.AddTable(table());
  binding_.row_versions().locked[existing] = RowLock::kExclusive;
  binding_.row_versions().unstored.Add(excluded);
  Found found{.reach = Found::Reach::kSometimes};  // Only the rows with a conflict reach these.
  Scope scope(nullptr, &with_);
  ASSIGN_OR_RETURN(const auto views, target_->AddTo(&scope, insert.table, existing, &found));
  InsertPlan::Conflict plan;
  ExpressionBinder keys(&binding_, &scope, {.name = "index expression", .subqueries = false},
                        &found);
  ASSIGN_OR_RETURN(plan.index, FindArbiter(conflict, *target_, existing, &keys));
  if (plan.index != nullptr) {
    for (const IndexColumn& key : plan.index->columns) {
      if (!table().columns[key.column].hidden) target_->NoteRead(key.column);
    }
  }
  if (!conflict.update) return plan;

  Scope proposed;
  const syntax::TableName excluded_name{
      .name = {"excluded"}, .alias = "excluded", .range = conflict.excluded_range};
  RETURN_IF_ERROR(target_->AddTo(&proposed, excluded_name, excluded, &found).status());
  // Unqualified names refer to the existing row.
  scope.AppendQualified(proposed);
  ExpressionBinder binder(&binding_, &scope, {.name = "ON CONFLICT"}, &found);
  const StampedColumns inserted = *stamped_;
  ASSIGN_OR_RETURN(plan.update, BindAssignments(conflict.assignments, existing, &binder));
  if (conflict.where != nullptr) {
    ASSIGN_OR_RETURN(plan.condition, binder.BindCondition(*conflict.where));
  }
  ASSIGN_OR_RETURN(plan.condition, target_->GuardConflict(views, plan.condition, &found));
  RETURN_IF_ERROR(PassStampsOn(plan, excluded, inserted));

  Layout layout = RowLayout(table(), existing);
  for (size_t i = 0; i < plan.update.size(); ++i) {
    if (plan.update[i] != nullptr) plan.columns.push_back(i);
    if (plan.update[i] == nullptr) plan.update[i] = binding_.Ref(existing + i);
    layout.push_back(excluded + i);
  }
  if (std::ranges::any_of(plan.update, HasSubquery) ||
      (plan.condition != nullptr && HasSubquery(plan.condition)))
    binding_.NeedReadPoint();
  plan.update = planner_.Lower(plan.update, layout);
  plan.condition = planner_.Lower(plan.condition, layout);
  return plan;
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Insert& insert) {
  RETURN_IF_ERROR(BindWith(insert.with));
  RETURN_IF_ERROR(FindTarget(insert.table, Trigger::kInsert, insert.position));
  ASSIGN_OR_RETURN(const Step source, PlanSource(insert));
  auto plan = NewPlan<InsertPlan>();
  plan.input = source.plan;
  if (insert.on_conflict != nullptr) {
    ASSIGN_OR_RETURN(plan.conflict, PlanConflict(insert));
    if (table().kind == Table::Kind::kView) plan.conflict.reset();  // It has no unique index.
  }
  // A resolved tree has no way to name a system column.
  std::optional<Attribute> xmax;
  if (!insert.returning.empty() && target_->named().kind == Table::Kind::kStored &&
      !binding_.is_resolving() && std::ranges::count(table().columns, "xmax", &Column::name) == 0)
    xmax = binding_.Add("xmax", kBigintType);
  ASSIGN_OR_RETURN(Returning returning,
                   BindReturning(insert.table, insert.returning, /*new_rows=*/true, xmax));
  Layout layout = RowLayout(table(), first_);
  if (xmax && returning.Inputs().Has(*xmax)) {
    RETURN_IF_ERROR(CheckUsesOfXmax(*xmax, returning.columns, returning.found));
    plan.marks_updates = true;
    layout.push_back(*xmax);
  }
  if (role_ != Role::kPopulation) RETURN_IF_ERROR(Authorize(privilege::kInsert, given_));
  ASSIGN_OR_RETURN(plan.policies.inserted, PolicyChecksOf(CheckedRow::kInserted));
  if (plan.conflict && !plan.conflict->update.empty()) {
    target_->NeedToWrite(privilege::kUpdate, plan.conflict->columns);
    ASSIGN_OR_RETURN(plan.policies.conflicting, PolicyChecksOf(CheckedRow::kConflicting));
    ASSIGN_OR_RETURN(plan.policies.updated, PolicyChecksOf(CheckedRow::kUpdated));
  }
  return Finish(std::move(plan), source.plan->rows, layout, std::move(returning));
}

absl::StatusOr<Step> ChangePlanner::Plan(const syntax::Copy& copy) {
  RETURN_IF_ERROR(FindTarget(copy.table, Trigger::kInsert, copy.position));
  if (target_->named().kind == Table::Kind::kView && &target_->named() != &table()) {
    return SqlError({.sqlstate = sqlstate::kWrongObjectType,
                     .message = absl::StrCat("cannot copy to view \"", target_->named().name, "\""),
                     .hint = "To enable copying to a view, provide an INSTEAD OF INSERT trigger."});
  }
  ASSIGN_OR_RETURN(std::vector<size_t> columns, FindColumns(copy.columns, copy.position));
  for (size_t i = 0; copy.columns.empty() && i < table().columns.size(); ++i) {
    if (!table().columns[i].hidden && !table().columns[i].generated()) columns.push_back(i);
  }
  if (target_->has_policies()) {
    return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                     .message = "COPY FROM not supported with row-level security",
                     .hint = "Use INSERT statements instead."});
  }
  target_->NeedToWrite(privilege::kInsert, columns);
  // A placeholder row, which the executor replaces with the client's rows.
  ValuesPlan placeholder{.rows = {{}}};
  Layout given;
  Values row(table().columns.size());
  for (const size_t i : columns) {
    const Column& column = table().columns[i];
    if (column.generated()) {
      return SqlError(
          {.sqlstate = sqlstate::kInvalidColumnReference,
           .message = absl::StrCat("column \"", column.name, "\" is a generated column"),
           .detail = "Generated columns cannot be used in COPY."});
    }
    placeholder.rows[0].push_back(MakeConstant(column.type, Datum()));
    given.push_back(first_ + i);
    ASSIGN_OR_RETURN(row[i], binding_.resolver().WithDomainChecks(binding_.Ref(first_ + i)));
  }
  RETURN_IF_ERROR(AddDefaults(&row));
  Step rows = planner_.Project(planner_.MakeStep(std::move(placeholder), given, 1), Named(row));
  if (copy.where != nullptr) {
    ASSIGN_OR_RETURN(const ExpressionPtr condition, BindCopyCondition(copy));
    rows.layout = RowLayout(table(), first_);
    rows = planner_.Filter(std::move(rows), {condition});
  }
  auto plan = NewPlan<InsertPlan>();
  plan.input = rows.plan;
  return Finish(std::move(plan), 1, {}, {});
}

absl::StatusOr<ExpressionPtr> ChangePlanner::BindCopyCondition(const syntax::Copy& copy) {
  binding_.row_versions().unstored.Add(first_);
  Scope scope(nullptr, &with_);
  Found found;
  RETURN_IF_ERROR(target_->AddTo(&scope, copy.table, first_, &found).status());
  const Clause clause{
      .name = "COPY FROM WHERE conditions", .condition_name = "WHERE", .subqueries = false};
  ASSIGN_OR_RETURN(ExpressionPtr condition,
                   ExpressionBinder(&binding_, &scope, clause, &found).BindCondition(*copy.where));
  const AttributeSet used = AttributesOf(*condition);
  RETURN_IF_ERROR(stamped_->CheckUnread(used, first_, "the WHERE of COPY"));
  for (size_t i = 0; i < table().columns.size(); ++i) {
    const Column& column = table().columns[i];
    if (!column.generated() || !used.Has(first_ + i)) continue;
    return SqlError(
        {.sqlstate = sqlstate::kInvalidColumnReference,
         .message = "generated columns are not supported in COPY FROM WHERE conditions",
         .detail = absl::StrCat("Column \"", column.name, "\" is a generated column.")});
  }
  return condition;
}

}  // namespace sql
