#include "sql/engine/plan/bind/change_target.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/across_partitions.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/functions/objects/object_lookup.h"
#include "sql/engine/plan/bind/table_expression.h"
#include "sql/engine/plan/conditions/partition_tree.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type_definition.h"

namespace sql {

namespace {

const syntax::TableName& SourceOf(const syntax::Select& select) {
  return std::get<syntax::TableName>(select.from[0]->node);
}

const char* VerbOfChange(Trigger::Event event) {
  if (event == Trigger::kInsert) return "insert into";
  return event == Trigger::kUpdate ? "update" : "delete from";
}

const char* ClauseAgainstWrites(const syntax::Select& select) {
  if (select.distinct) return "DISTINCT";
  if (select.has_group_by()) return "GROUP BY";
  if (select.having != nullptr) return "HAVING";
  if (select.left != nullptr) return "UNION, INTERSECT, or EXCEPT";
  if (!select.with.empty()) return "WITH";
  if (select.from.size() == 1 && select.from[0]->sample != nullptr) return "TABLESAMPLE";
  return select.limit != nullptr || select.offset != nullptr ? "LIMIT or OFFSET" : nullptr;
}

// The arguments are the view's name and the row.
absl::Status FailCheckOption(const Function&, Arguments arguments, const Evaluation& in, Datum*) {
  const Record& row = arguments[1].record();
  std::vector<std::string> values;
  for (size_t i = 0; i < row.fields.size(); ++i) {
    values.push_back(row.fields[i].is_null()
                         ? "null"
                         : WriteText(FieldsOf(row.type)[i].type, row.fields[i], in));
  }
  return SqlError(
      {.sqlstate = sqlstate::kCheckOptionViolation,
       .message =
           absl::StrCat("new row violates check option for view \"", arguments[0].text(), "\""),
       .detail = absl::StrCat("Failing row contains (", absl::StrJoin(values, ", "), ").")});
}

// The argument is the view's name.
absl::Status FailHiddenRow(const Function&, Arguments arguments, const Evaluation&, Datum*) {
  return SqlError(
      sqlstate::kNotInPrerequisiteState,
      absl::StrCat("conflicting row is not visible through view \"", arguments[0].text(), "\""));
}

void AddTraitsOfTriggers(const TableRules& rules, Binding* binding) {
  for (const BoundTrigger& trigger : rules.triggers) {
    // The statement's other calls decide whether it goes row by row.
    if (trigger.condition != nullptr)
      binding->resolver().AddTraits(TraitsOf(*trigger.condition) & ~unsigned{kWritesRows});
  }
}

// Adds the tables that a write to `written` reads or changes through foreign keys and through keys
// across partitions, and the traits of the checks that it runs in partitions.
absl::Status AddRelatedTables(const Table& written, Binding* binding) {
  const Catalog& catalog = binding->catalog();
  std::set<TableId> changed;
  for (std::vector<const Table*> open = {&written}; !open.empty();) {
    const Table& table = *open.back();
    open.pop_back();
    for (const ForeignKey& key : table.foreign_keys)
      binding->related().insert(key.referenced_table);
    for (const Index& index : table.indexes) {
      // SC-ACROSS: the lookup makes the plan depend on the set of peers.
      for (const TableIndex& above : KeysAbove(catalog, table, index))
        binding->related().insert(catalog.FindTable(above.table->id)->id);
    }
    for (const auto& [child, key] : catalog.ReferencesToRowsOf(table)) {
      binding->related().insert(child->id);
      const bool acts = std::max(key->on_delete, key->on_update) > ForeignKey::Action::kRestrict;
      if (acts && changed.insert(child->id).second) open.push_back(child);
    }
    if (!table.partitioning) continue;
    catalog.NoteUseOfAll();  // The rules of each leaf are bound when a row first reaches it.
    ASSIGN_OR_RETURN(const PartitionTree* const tree, PartitionTreeOf(catalog, table));
    for (const Table* partition : tree->with_own_rules()) {
      if (changed.insert(partition->id).second) open.push_back(partition);
      ASSIGN_OR_RETURN(const TableRules* const rules, RulesOf(catalog, *partition));
      for (const ExpressionPtr& check : rules->checks)
        binding->resolver().AddTraits(TraitsOf(*check));
      AddTraitsOfTriggers(*rules, binding);
    }
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::string> WhyNotUpdatable(Binding* binding, const syntax::Select& select) {
  const auto views = [](const char* which, const char* what) {
    return absl::StrCat("Views ", which, " ", what, " are not automatically updatable.");
  };
  if (const char* const clause = ClauseAgainstWrites(select)) return views("containing", clause);
  // This query does not run.
  std::vector<Need>& needs = binding->access().needs;
  const absl::Cleanup forget = [&needs, size = needs.size()] { needs.resize(size); };
  ASSIGN_OR_RETURN(const From from, BindFrom(binding, select.from, nullptr, nullptr));
  Found found;
  const Clause any{.name = "SELECT", .aggregates = true, .windows = true, .row_functions = true};
  RETURN_IF_ERROR(BindItems(binding, from.scope, select.items, any, &found).status());
  if (!found.aggregates.empty()) return views("that return", "aggregate functions");
  if (!found.windows.empty()) return views("that return", "window functions");
  if (!found.row_functions.empty()) return views("that return", "set-returning functions");
  const Table* const source =
      from.scope.tables().size() == 1 ? from.scope.tables()[0].relation : nullptr;
  if (source != nullptr && !source->is_materialized_view() &&
      (source->kind == Table::Kind::kStored || source->kind == Table::Kind::kView))
    return std::string();
  return views("that do not select from", "a single table or view");
}

absl::StatusOr<ChangeTarget> ChangeTarget::Find(Binding* binding, const syntax::TableName& name,
                                                Trigger::Event event, int position) {
  if (NamesTransitionTable(binding->catalog(), name)) {
    return SqlError(sqlstate::kFeatureNotSupported,
                    absl::StrCat("relation \"", name.name[0],
                                 "\" cannot be the target of a modifying statement"));
  }
  if (name.id == 0) RETURN_IF_ERROR(UseSchemaOf(binding, name.name, position));
  ASSIGN_OR_RETURN(const Table* const named, FindTable(*binding, name, position));
  if (named->kind == Table::Kind::kSystemView) {
    return SqlError(sqlstate::kInsufficientPrivilege,
                    absl::StrCat("permission denied for view ", named->name), position);
  }
  if (named->kind == Table::Kind::kSequence) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("cannot change sequence \"", named->name, "\""));
  }
  ChangeTarget target(binding, named, event);
  ASSIGN_OR_RETURN(const Table* table, target.ResolveViews());
  if (event != Trigger::kInsert && !target.IsOnly(name)) {
    ASSIGN_OR_RETURN(table, binding->WithDescendants(*table));
  }
  ASSIGN_OR_RETURN(target.rules_, RulesOf(binding->catalog(), *table));
  for (const ExpressionPtr& check : target.rules_->checks)
    RETURN_IF_ERROR(binding->Use(check).status());
  for (size_t level = 0; level <= target.views_.size(); ++level) {
    const WithinView within(
        binding, level < target.views_.size() ? target.views_[level].definition : nullptr);
    target.reads_.push_back(NeedOn(
        binding, level == 0 ? *table : *target.views_[level - 1].definition, privilege::kSelect));
    if (level == 0) target.has_policies_ = HasPoliciesInForce(binding, *table);
  }
  AddTraitsOfTriggers(*target.rules_, binding);
  if (!target.views_.empty()) RETURN_IF_ERROR(target.MapColumns());
  RETURN_IF_ERROR(AddRelatedTables(*table, binding));
  return target;
}

absl::StatusOr<const Table*> ChangeTarget::ResolveViews() {
  using Option = ViewDefinition::CheckOption;
  const Table* relation = named_;
  for (bool cascaded = false;
       relation->kind == Table::Kind::kView && !relation->HasInsteadTrigger(event_);) {
    ASSIGN_OR_RETURN(const syntax::Select* const query, binding_->OpenView(*relation));
    const WithinView within(binding_, relation);
    ASSIGN_OR_RETURN(const std::string why_not, WhyNotUpdatable(binding_, *query));
    if (!why_not.empty()) {
      return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                       .message = absl::StrCat("cannot ", VerbOfChange(event_), " view \"",
                                               relation->name, "\""),
                       .detail = why_not,
                       .hint = absl::StrCat("To enable it, provide an INSTEAD OF ",
                                            KeywordOf(event_), " trigger.")});
    }
    const Option option = relation->view->check_option;
    cascaded |= option == Option::kCascaded;
    views_.insert(views_.begin(), View{relation, query, cascaded || option == Option::kLocal});
    ASSIGN_OR_RETURN(relation, FindTable(*binding_, SourceOf(*query), -1));
  }
  return relation;
}

absl::Status ChangeTarget::MapColumns() {
  const TableColumns row{.table = &table(), .first = binding_->AddTable(table())};
  Scope outermost;
  Found unused;
  ASSIGN_OR_RETURN(ViewScopes scopes, AddTo(&outermost, {.name = {}}, row.first, &unused));
  scopes.push_back(std::move(outermost));
  for (size_t i = 0; i < views_.size(); ++i) {
    for (const Scope::Column& column : scopes[i + 1].columns()) {
      const ExpressionPtr value = binding_->Ref(column.attribute);
      const ColumnRef* const plain = As<ColumnRef>(value);
      std::optional<size_t>& position = views_[i].columns.emplace_back();
      if (plain != nullptr && row.Has(plain->slot) &&
          binding_->Info(plain->slot).type == value->type &&
          !(table().partitioning && table().columns[plain->slot - row.first].hidden))
        position = plain->slot - row.first;
    }
  }
  return absl::OkStatus();
}

bool ChangeTarget::IsOnly(const syntax::TableName& name) const {
  return (views_.empty() ? name : SourceOf(*views_.front().query)).only;
}

absl::StatusOr<size_t> ChangeTarget::FindColumn(const std::string& name, int position) const {
  ASSIGN_OR_RETURN(const size_t column, sql::FindColumn(*named_, name, position));
  if (views_.empty()) return column;
  if (const std::optional<size_t> stored = views_.back().columns[column]) return *stored;
  return SqlError(
      {.sqlstate = sqlstate::kFeatureNotSupported,
       .message = absl::StrCat("cannot ", VerbOfChange(event_), " column \"", name, "\" of view \"",
                               named_->name, "\""),
       .detail = "View columns that are not columns of their base relation are not updatable."});
}

absl::StatusOr<ExpressionPtr> ChangeTarget::DefaultOf(size_t column) const {
  for (size_t level = views_.size(); level-- > 0;) {
    const View& view = views_[level];
    for (size_t i = 0; i < view.columns.size(); ++i) {
      if (view.columns[i] == column && !view.definition->columns[i].default_value.empty())
        return binding_->Use(sql::DefaultOf(binding_->catalog(), *view.definition, i));
    }
  }
  return binding_->Use(sql::DefaultOf(binding_->catalog(), table(), column));
}

absl::StatusOr<ChangeTarget::ViewScopes> ChangeTarget::AddTo(Scope* scope,
                                                             const syntax::TableName& name,
                                                             Attribute first, Found* found) const {
  ViewScopes scopes;
  const Table* relation = &table();
  for (const View& view : views_) {
    Scope& inside = scopes.emplace_back();
    RETURN_IF_ERROR(AddTableTo(&inside, SourceOf(*view.query), *relation, first, -1));
    inside.SetRange(view.query->from[0]->range);
    inside.TrackReads(*relation, reads_[scopes.size() - 1].columns.data());
    const WithinView within(binding_, view.definition);
    ASSIGN_OR_RETURN(std::vector<Query::Column> columns,
                     BindItems(binding_, inside, view.query->items, {.name = "SELECT"}, found));
    RETURN_IF_ERROR(ResolveUnknown(binding_, &columns));
    relation = view.definition;
    if (columns.size() < relation->columns.size())
      return InternalError("a view has more columns than its query");
    first = binding_->AddTable(*relation);
    for (size_t i = 0; i < relation->columns.size(); ++i)
      binding_->Define(first + i, columns[i].value);
  }
  RETURN_IF_ERROR(AddTableTo(scope, name, *relation, first, -1));
  if (name.range != 0) scope->SetRange(name.range);
  scope->TrackReads(*relation, reads_.back().columns.data());
  return scopes;
}

absl::StatusOr<logical::RelationPtr> ChangeTarget::Restrict(const ViewScopes& scopes,
                                                            logical::RelationPtr rows) const {
  for (size_t i = 0; i < views_.size(); ++i) {
    const syntax::ExpressionPtr& where = views_[i].query->where;
    if (where == nullptr) continue;
    const WithinView within(binding_, views_[i].definition);
    ASSIGN_OR_RETURN(rows, BindWhere(binding_, scopes[i], *where, kWhere, std::move(rows)));
    if (views_[i].definition->view->security_barrier == true) rows = Barrier(std::move(rows));
  }
  return rows;
}

absl::StatusOr<std::vector<ExpressionPtr>> ChangeTarget::BindCheckOptions(const ViewScopes& scopes,
                                                                          Attribute first,
                                                                          Found* found) const {
  static const Function kFail{.name = "fail_check_option",
                              .arguments = {},
                              .result = kBooleanType,
                              .body = FailCheckOption,
                              .volatility = Volatility::kVolatile};
  std::vector<ExpressionPtr> checks;
  for (size_t i = 0; i < views_.size(); ++i) {
    const View& view = views_[i];
    if (!view.checked || view.query->where == nullptr) continue;
    const WithinView within(binding_, views_[i].definition);
    ExpressionBinder binder(binding_, &scopes[i], kWhere, found);
    ASSIGN_OR_RETURN(const ExpressionPtr visible, binder.BindCondition(*view.query->where));
    std::vector<ExpressionPtr> row;
    for (size_t column = 0; column < table().columns.size(); ++column) {
      if (!table().columns[column].hidden) row.push_back(binding_->Ref(first + column));
    }
    const Call fail{&kFail,
                    {MakeConstant(kTextType, Datum(view.definition->name)),
                     MakeRecord(TypeDefinedBy(table()), std::move(row))}};
    checks.push_back(
        MakeExpression(kBooleanType, OrExpression{{visible, MakeExpression(kBooleanType, fail)}}));
  }
  return checks;
}

absl::StatusOr<ExpressionPtr> ChangeTarget::GuardConflict(const ViewScopes& scopes,
                                                          ExpressionPtr condition,
                                                          Found* found) const {
  static const Function kFail{.name = "fail_hidden_row",
                              .arguments = {},
                              .result = kBooleanType,
                              .body = FailHiddenRow,
                              .volatility = Volatility::kVolatile};
  for (size_t i = views_.size(); i-- > 0;) {
    const View& view = views_[i];
    if (view.query->where == nullptr) continue;
    const WithinView within(binding_, view.definition);
    ExpressionBinder binder(binding_, &scopes[i], kWhere, found);
    ASSIGN_OR_RETURN(const ExpressionPtr visible, binder.BindCondition(*view.query->where));
    if (condition == nullptr) condition = MakeConstant(kBooleanType, Datum(true));
    const Call fail{&kFail, {MakeConstant(kTextType, Datum(view.definition->name))}};
    CaseExpression guarded{{{visible, condition}}, MakeExpression(kBooleanType, fail)};
    condition = MakeExpression(kBooleanType, std::move(guarded));
  }
  return condition;
}

bool ChangeTarget::is_read() const { return std::ranges::count(reads_.back().columns, 1) > 0; }

void ChangeTarget::NoteRead(size_t column) const {
  std::vector<uint8_t>& read = reads_.back().columns;
  for (size_t i = 0; i < read.size(); ++i) {
    if (views_.empty() ? i == column : views_.back().columns[i] == column) read[i] = 1;
  }
}

void ChangeTarget::NeedToWrite(PrivilegeSet privilege, const std::vector<size_t>& columns) const {
  for (size_t level = reads_.size(); level-- > 0;) {
    Need need = reads_[level];
    need.privilege = privilege;
    need.filtered = level == 0 && has_policies_;
    for (size_t i = 0; i < need.columns.size(); ++i) {
      const std::optional<size_t> stored = level == 0 ? i : views_[level - 1].columns[i];
      need.columns[i] = stored && std::ranges::count(columns, *stored) > 0 ? 1 : 0;
    }
    binding_->access().needs.push_back(std::move(need));
  }
}

void ChangeTarget::NeedToRead() const {
  std::vector<Need>& needs = binding_->access().needs;
  if (is_read()) needs.insert(needs.end(), reads_.rbegin(), reads_.rend());
}

}  // namespace sql
