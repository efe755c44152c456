// Binds the FROM clause: tables, subqueries, functions and joins.
#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/plan/bind/access.h"
#include "sql/engine/plan/bind/function_table.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/query_binder.h"
#include "sql/engine/plan/bind/resolution.h"
#include "sql/engine/plan/bind/table_sample.h"
#include "sql/engine/plan/system_view.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

using logical::RelationPtr;

absl::Status TooManyAliases(std::string_view table, size_t columns, size_t aliases, int position) {
  return SqlError(sqlstate::kInvalidColumnReference,
                  absl::StrCat("table \"", std::string(table), "\" has ", columns,
                               " columns available but ", aliases, " columns specified"),
                  position);
}

// Returns how many of the last columns of a system view are too new for a star in a definition.
size_t ColumnsTooNew(const Binding& binding, const Table& table) {
  const SystemView* const view = SystemViewOf(binding.catalog(), table);
  if (binding.resolution() == nullptr || view == nullptr) return 0;
  size_t count = 0;
  for (const SystemView::AddedColumns& added : view->added) {
    if (added.since > binding.resolution()->level()) count += added.count;
  }
  return count;
}

absl::Status MisplacedRecursion(const std::string& name, const char* within, int position) {
  return SqlError(
      "42P19",
      absl::StrCat("recursive reference to query \"", name, "\" must not appear within ", within),
      position);
}

// Within a query of WITH RECURSIVE, its own name and those of later queries hide any table.
absl::Status CheckNotBeingDefined(const CommonTables& with, const std::string& name, int position) {
  if (with.defining == nullptr) return absl::OkStatus();
  if (with.defining->name == name) {
    if (with.defining->select->operation == syntax::Select::SetOperation::kUnion)
      return MisplacedRecursion(name, "its non-recursive term", position);
    return SqlError(
        "42P19",
        absl::StrCat("recursive query \"", name,
                     "\" does not have the form non-recursive-term UNION [ALL] recursive-term"),
        with.defining->position);
  }
  for (size_t i = with.visible; i < with.tables->size(); ++i) {
    if ((*with.tables)[i].name == name)
      return NotSupported("mutual recursion between WITH queries", position);
  }
  return absl::OkStatus();
}

Scope::TableEntry RangeOf(const syntax::TableName& name, const Table& table) {
  if (!name.alias.empty()) return {.name = name.alias, .hidden = table.name, .relation = &table};
  // FOR UPDATE OF in a resolved tree has the name that the table had then.
  if (name.id != 0) return {.name = name.name.back(), .schema = name.name[0], .relation = &table};
  return {.name = table.name, .schema = table.schema, .relation = &table};
}

// Names the range of those columns of a FROM item that come from no table within it.
void NameOwnColumns(Binding* binding, const Scope& item) {
  const std::string_view name = item.tables().front().name;
  if (name.empty()) return;
  std::string_view range;
  for (const Scope::Column& column : item.columns()) {
    const AttributeInfo& info = binding->Info(column.attribute);
    if (!info.range.empty() || info.name != column.name) continue;
    if (range.empty()) range = binding->AddRange(name);
    binding->SetRange(column.attribute, range);
  }
}

class FromBinder {
 public:
  FromBinder(Binding* binding, const CommonTables* with, const std::vector<std::string>* locked,
             bool for_grouping_sets)
      : binding_(*binding), with_(with), locked_(locked), for_grouping_sets_(for_grouping_sets) {}

  // `outer` is the enclosing query's scope. `beside` adds the preceding FROM items, for LATERAL.
  absl::StatusOr<From> Bind(const syntax::FromItem& item, const Scope* outer, const Scope* beside);

 private:
  absl::StatusOr<From> BindNode(const syntax::TableName& node, int position, const Scope* outer,
                                const Scope* beside);
  absl::StatusOr<From> BindNode(const syntax::SubqueryTable& node, int position, const Scope* outer,
                                const Scope* beside);
  absl::StatusOr<From> BindNode(const syntax::FunctionTable& node, int position, const Scope* outer,
                                const Scope* beside);
  absl::StatusOr<From> BindNode(const syntax::Join& node, int position, const Scope* outer,
                                const Scope* beside);

  absl::StatusOr<From> BindRelation(const syntax::TableName& node, int position);
  bool IsLocked(std::string_view name) const {
    return locked_ != nullptr && (locked_->empty() || std::ranges::count(*locked_, name) > 0);
  }
  absl::StatusOr<From> BindWorkingTable(WorkingTable* working, const syntax::TableName& node,
                                        int position);
  absl::StatusOr<From> BindTransitionTable(const syntax::TableName& node, int position);
  absl::StatusOr<From> BindCommonTable(const CommonTables& with, size_t index, bool repeated,
                                       const syntax::TableName& node, int position);
  absl::StatusOr<From> NameQuery(Query query, const Scope::TableEntry& range,
                                 const std::vector<std::string>& aliases,
                                 const std::vector<std::string>& more_aliases, int position);
  // The pairs of columns that USING or NATURAL compares.
  using ColumnPairs = std::vector<std::pair<const Scope::Column*, const Scope::Column*>>;
  absl::StatusOr<ColumnPairs> SharedColumns(const syntax::Join& node, const Scope& left,
                                            const Scope& right, int position) const;
  absl::Status MergeColumns(const ColumnPairs& pairs, const syntax::OperatorIds& operators,
                            JoinKind kind, int position, Scope* both,
                            std::vector<ExpressionPtr>* conditions,
                            std::vector<logical::Computed>* merged);

  Binding& binding_;
  const CommonTables* const with_;
  const std::vector<std::string>* const locked_;
  const bool for_grouping_sets_;
};

absl::StatusOr<From> FromBinder::Bind(const syntax::FromItem& item, const Scope* outer,
                                      const Scope* beside) {
  absl::StatusOr<From> from = std::visit(
      [&](const auto& node) { return BindNode(node, item.position, outer, beside); }, item.node);
  if (from.ok() && item.sample != nullptr)
    RETURN_IF_ERROR(KeepSample(&binding_, item, Scope(outer, with_), &*from));
  if (item.range == 0 || !from.ok()) return from;
  from->scope.SetRange(item.range);
  const auto* const join = std::get_if<syntax::Join>(&item.node);
  if (Resolution* const resolution = binding_.resolution()) {
    resolution->NoteRange(item, from->scope);
  } else if (join != nullptr && !join->alias.empty() && !item.columns.empty()) {
    from->scope.KeepOnly(item.columns);
  }
  return from;
}

// --- Tables and queries ---

absl::StatusOr<From> FromBinder::BindNode(const syntax::TableName& node, int position,
                                          const Scope* outer, const Scope*) {
  if (node.name.size() == 1) {
    const char* within = nullptr;
    bool iterates = false;
    for (const CommonTables* with = with_; with != nullptr; with = with->outer) {
      if (within == nullptr) within = with->no_recursion_within;
      if (with->working != nullptr && with->working->name == node.name[0]) {
        if (within != nullptr) return MisplacedRecursion(node.name[0], within, position);
        return BindWorkingTable(with->working, node, position);
      }
      RETURN_IF_ERROR(CheckNotBeingDefined(*with, node.name[0], position));
      iterates = iterates || with->working != nullptr;
      for (size_t i = with->visible; i-- > 0;) {
        if ((*with->tables)[i].name == node.name[0])
          return BindCommonTable(*with, i, iterates || outer != with->scope, node, position);
      }
    }
    if (NamesTransitionTable(binding_.catalog(), node)) return BindTransitionTable(node, position);
  }
  return BindRelation(node, position);
}

absl::StatusOr<From> FromBinder::BindRelation(const syntax::TableName& node, int position) {
  if (node.id == 0) RETURN_IF_ERROR(UseSchemaOf(&binding_, node.name, position));
  ASSIGN_OR_RETURN(const Table* table, FindTable(binding_, node, position));
  if (!node.only) {
    ASSIGN_OR_RETURN(table, binding_.WithDescendants(*table));
  }
  const bool locked = IsLocked(RangeOf(node, *table).name);
  const bool filtered = HasPoliciesInForce(&binding_, *table);
  std::vector<Need>& needs = binding_.access().needs;
  if (locked) needs.push_back(NeedOn(&binding_, *table, privilege::kUpdate));
  needs.push_back(NeedOn(&binding_, *table, privilege::kSelect));
  needs.back().filtered = filtered;
  uint8_t* const read = needs.back().columns.data();  // It stays in place when `needs` grows.
  From from;
  if (table->kind == Table::Kind::kView) {
    binding_.access().locks_next_query = locked;
    ASSIGN_OR_RETURN(Query query, ExpandView(&binding_, *table, position));
    binding_.access().locks_next_query = false;
    ASSIGN_OR_RETURN(from, NameQuery(std::move(query), RangeOf(node, *table), node.column_aliases,
                                     {}, position));
  } else {
    binding_.ScansTable(*table);
    const Attribute first = binding_.AddTableAsRange(*table, node.alias);
    RETURN_IF_ERROR(AddTableTo(&from.scope, node, *table, first, position));
    from.scope.RemoveFromStar(ColumnsTooNew(binding_, *table));
    from.relation =
        logical::Make(logical::Scan{.table = binding_.ColumnsOf(*table, first, node.only)});
    if (filtered) {
      const PrivilegeSet commands = privilege::kSelect | (locked ? privilege::kUpdate : 0);
      ASSIGN_OR_RETURN(from.relation, KeepVisibleRows(&binding_, *table, first, commands,
                                                      std::move(from.relation)));
      from.relation = Barrier(std::move(from.relation));
    }
  }
  from.scope.TrackReads(*table, read);
  return from;
}

absl::StatusOr<From> FromBinder::BindWorkingTable(WorkingTable* working,
                                                  const syntax::TableName& node, int position) {
  ++working->uses;
  if (node.column_aliases.size() > working->columns.size()) {
    return TooManyAliases(node.alias, working->columns.size(), node.column_aliases.size(),
                          position);
  }
  From from;
  from.scope.AddTable(
      {.name = node.alias.empty() ? working->name : node.alias, .working_table = true});
  logical::WorkingTable rows{.table = working->number, .columns = {}};
  for (size_t i = 0; i < working->columns.size(); ++i) {
    const std::string_view name = i < node.column_aliases.size()
                                      ? std::string_view(node.column_aliases[i])
                                      : working->columns[i].name;
    rows.columns.push_back(binding_.Add(name, working->columns[i].type));
    from.scope.AddColumn(name, rows.columns.back(), working->columns[i].in_star);
    working->columns[i].attribute = rows.columns.back();
  }
  NameOwnColumns(&binding_, from.scope);
  from.relation = logical::Make(std::move(rows));
  return from;
}

absl::StatusOr<From> FromBinder::BindTransitionTable(const syntax::TableName& node, int position) {
  const NameScope::Transition& names = binding_.catalog().scope().transition;
  logical::WorkingTable rows{.table = binding_.AddWorkingTable(), .columns = {}};
  binding_.transition_tables().emplace_back(rows.table, node.name[0] == names.new_table);
  Query query;
  for (const Column& column : binding_.catalog().FindTable(names.table)->columns) {
    if (column.hidden) continue;
    rows.columns.push_back(binding_.Add(column.name, column.type));
    query.columns.push_back({column.name, binding_.Ref(rows.columns.back())});
  }
  query.relation = logical::Make(std::move(rows));
  return NameQuery(std::move(query), {.name = node.alias.empty() ? node.name[0] : node.alias},
                   node.column_aliases, {}, position);
}

absl::StatusOr<From> FromBinder::BindCommonTable(const CommonTables& with, size_t index,
                                                 bool repeated, const syntax::TableName& node,
                                                 int position) {
  const syntax::CommonTable& table = (*with.tables)[index];
  ASSIGN_OR_RETURN(Query query, BindCommonQuery(&binding_, with, index, repeated, position));
  return NameQuery(std::move(query), {.name = node.alias.empty() ? table.name : node.alias},
                   node.column_aliases, table.column_aliases, position);
}

absl::StatusOr<From> FromBinder::BindNode(const syntax::SubqueryTable& node, int position,
                                          const Scope* outer, const Scope* beside) {
  binding_.access().locks_next_query = IsLocked(node.alias);
  ASSIGN_OR_RETURN(Query query,
                   BindQuery(&binding_, *node.select, node.lateral ? beside : outer, with_));
  binding_.access().locks_next_query = false;
  return NameQuery(std::move(query), {.name = node.alias}, node.column_aliases, {}, position);
}

absl::StatusOr<From> FromBinder::NameQuery(Query query, const Scope::TableEntry& range,
                                           const std::vector<std::string>& aliases,
                                           const std::vector<std::string>& more_aliases,
                                           int position) {
  RETURN_IF_ERROR(ResolveUnknown(&binding_, &query.columns));
  if (std::max(aliases.size(), more_aliases.size()) > query.columns.size()) {
    return TooManyAliases(range.name, query.columns.size(),
                          std::max(aliases.size(), more_aliases.size()), position);
  }
  MoveSubqueriesIntoColumns(&binding_, &query);
  From from;
  from.scope.AddTable(range);
  std::vector<logical::Computed> computed;
  AttributeSet taken;  // A grouping set may have one of two equal columns, and lack the other.
  for (size_t i = 0; i < query.columns.size(); ++i) {
    const Query::Column& column = query.columns[i];
    const std::string_view column_name = i < aliases.size() ? std::string_view(aliases[i])
                                         : i < more_aliases.size()
                                             ? std::string_view(more_aliases[i])
                                             : column.name;
    syntax::ColumnKey key = column.key;
    if (range.relation != nullptr) key = {.column = range.relation->columns[i].id.value()};
    const ColumnRef* const ref = As<ColumnRef>(column.value);
    // A column that the subquery passes through keeps its attribute, unless it is an outer
    // reference.
    if (ref != nullptr && query.relation->attributes.Has(ref->slot) && !taken.Has(ref->slot) &&
        binding_.Info(ref->slot).type == column.value->type) {
      if (for_grouping_sets_) taken.Add(ref->slot);
      from.scope.AddColumn(column_name, ref->slot, /*in_star=*/true, key);
      continue;
    }
    const Attribute attribute = binding_.Add(column_name, column.value->type);
    computed.push_back({.attribute = attribute, .value = column.value});
    from.scope.AddColumn(column_name, attribute, /*in_star=*/true, key);
  }
  NameOwnColumns(&binding_, from.scope);
  from.relation = std::move(query.relation);
  if (!computed.empty()) {
    from.relation = logical::Make(
        logical::Extend{.input = std::move(from.relation), .columns = std::move(computed)});
  }
  return from;
}

// --- Functions ---

absl::StatusOr<From> FromBinder::BindNode(const syntax::FunctionTable& node, int position,
                                          const Scope*, const Scope* beside) {
  const Scope nothing(nullptr, with_);
  Scope::TableEntry range{.name = node.alias};
  ASSIGN_OR_RETURN(Query query, BindFunctionTable(&binding_, beside != nullptr ? *beside : nothing,
                                                  node, &range));
  return NameQuery(std::move(query), range, node.column_aliases, {}, position);
}

// --- Joins ---

// Gives the nullable side of an outer join an attribute that tells whether its row is present.
void MarkPresence(Binding* binding, From* side) {
  for (const Scope::Column& column : side->scope.columns()) {
    if (IsNeverNull(*side->relation, *binding->Ref(column.attribute)))
      return side->scope.SetPresence(column.attribute);
  }
  const Attribute presence = binding->Add("present", kBooleanType);
  side->scope.SetPresence(presence);
  side->relation = logical::Make(
      logical::Extend{.input = std::move(side->relation),
                      .columns = {{presence, MakeConstant(kBooleanType, Datum(true))}}});
}

// The right side of a RIGHT or FULL JOIN has rows without a left row, so it cannot refer to one.
absl::Status CheckNotLateral(const From& left, const From& right, int position) {
  const AttributeSet wanted = OuterAttributesOf(*right.relation);
  if (!wanted.HasAnyOf(left.relation->attributes)) return absl::OkStatus();
  std::string table = "unnamed_join";
  for (const Scope::Column& column : left.scope.columns()) {
    if (column.table != Scope::kNoTable && wanted.Has(column.attribute))
      table = left.scope.tables()[column.table].name;
  }
  return SqlError(
      {.sqlstate = sqlstate::kInvalidColumnReference,
       .message = absl::StrCat("invalid reference to FROM-clause entry for table \"", table, "\""),
       .detail = "The combining JOIN type must be INNER or LEFT for a LATERAL reference.",
       .position = position});
}

JoinKind KindOf(syntax::Join::Kind kind) {
  switch (kind) {
    case syntax::Join::Kind::kLeft:
      return JoinKind::kLeft;
    case syntax::Join::Kind::kRight:
      return JoinKind::kRight;
    case syntax::Join::Kind::kFull:
      return JoinKind::kFull;
    case syntax::Join::Kind::kInner:
    case syntax::Join::Kind::kCross:
      break;
  }
  return JoinKind::kInner;
}

absl::StatusOr<From> FromBinder::BindNode(const syntax::Join& node, int position,
                                          const Scope* outer, const Scope* beside) {
  const JoinKind kind = KindOf(node.kind);
  const bool left_nullable = kind == JoinKind::kRight || kind == JoinKind::kFull;
  const bool right_nullable = kind == JoinKind::kLeft || kind == JoinKind::kFull;
  const CommonTables nullable{.outer = with_, .no_recursion_within = "an outer join"};
  FromBinder of_nullable(&binding_, &nullable, locked_, for_grouping_sets_);
  ASSIGN_OR_RETURN(From left,
                   (left_nullable ? of_nullable : *this).Bind(*node.left, outer, beside));
  Scope beside_right(beside, with_);
  RETURN_IF_ERROR(beside_right.Append(left.scope, position));
  ASSIGN_OR_RETURN(From right,
                   (right_nullable ? of_nullable : *this).Bind(*node.right, outer, &beside_right));
  if (left_nullable) RETURN_IF_ERROR(CheckNotLateral(left, right, node.right->position));

  if (left_nullable) MarkPresence(&binding_, &left);
  if (right_nullable) MarkPresence(&binding_, &right);
  Scope both(outer, with_);
  RETURN_IF_ERROR(both.Append(left.scope, position));
  RETURN_IF_ERROR(both.Append(right.scope, position));
  std::vector<ExpressionPtr> conditions;
  std::vector<logical::Computed> merged;
  ASSIGN_OR_RETURN(const ColumnPairs shared,
                   SharedColumns(node, left.scope, right.scope, position));
  RETURN_IF_ERROR(
      MergeColumns(shared, node.operators, kind, position, &both, &conditions, &merged));
  if (!node.using_alias.empty()) {
    if (binding_.resolution()) return NotSupported("an alias of USING in a definition", position);
    RETURN_IF_ERROR(both.NameMerged(node.using_alias, shared.size(), position));
  }
  if (node.on != nullptr && kind != JoinKind::kInner) {
    Found found{.reach = Found::Reach::kSometimes};  // Only pairs of rows reach the condition.
    ExpressionBinder binder(&binding_, &both, kJoinConditions, &found);
    ASSIGN_OR_RETURN(ExpressionPtr on, binder.BindCondition(*node.on));
    conditions.push_back(std::move(on));
  }
  From from;
  if (kind == JoinKind::kInner) {
    from.relation =
        Filter(Combine(std::move(left.relation), std::move(right.relation)), std::move(conditions));
    if (node.on != nullptr) {
      ASSIGN_OR_RETURN(from.relation, BindWhere(&binding_, both, *node.on, kJoinConditions,
                                                std::move(from.relation)));
    }
  } else {
    from.relation = logical::Make(logical::PairJoin{.kind = kind,
                                                    .left = std::move(left.relation),
                                                    .right = std::move(right.relation),
                                                    .conditions = std::move(conditions)});
  }
  if (!merged.empty()) {
    from.relation = logical::Make(
        logical::Extend{.input = std::move(from.relation), .columns = std::move(merged)});
  }
  from.scope = std::move(both);
  if (node.alias.empty()) return from;
  Query all{.relation = std::move(from.relation), .columns = {}};
  std::vector<uint8_t*> needed;
  for (const Scope::Column& column : from.scope.columns()) {
    if (!column.in_star) continue;
    all.columns.push_back({column.name, binding_.Ref(column.attribute), column.key});
    needed.push_back(column.needed);
  }
  ASSIGN_OR_RETURN(
      from, NameQuery(std::move(all), {.name = node.alias}, node.column_aliases, {}, position));
  for (size_t i = 0; i < needed.size(); ++i) from.scope.set_needed(i, needed[i]);
  return from;
}

absl::StatusOr<FromBinder::ColumnPairs> FromBinder::SharedColumns(const syntax::Join& node,
                                                                  const Scope& left,
                                                                  const Scope& right,
                                                                  int position) const {
  ColumnPairs pairs;
  for (size_t i = 0; i < node.left_keys.size(); ++i) {
    const auto [a, b] =
        pairs.emplace_back(left.Find(node.left_keys[i]), right.Find(node.right_keys[i]));
    if (a == nullptr || b == nullptr)
      return InternalError("a definition joins on a missing column");
  }
  if (!pairs.empty()) return pairs;
  std::vector<std::string> names = node.using_columns;
  for (const Scope::Column& column : left.columns()) {
    if (!node.natural || !column.in_star) continue;
    ASSIGN_OR_RETURN(const Scope::Column* const other, right.FindHere(column.name, position));
    if (other != nullptr) names.emplace_back(column.name);
  }
  for (const std::string& name : names) {
    ASSIGN_OR_RETURN(const Scope::Column* const a, left.FindHere(name, position));
    ASSIGN_OR_RETURN(const Scope::Column* const b, right.FindHere(name, position));
    if (a == nullptr || b == nullptr) {
      return SqlError(
          sqlstate::kUndefinedColumn,
          absl::StrCat("column \"", name, "\" specified in USING clause does not exist in ",
                       a != nullptr ? "right" : "left", " table"),
          position);
    }
    if (std::count(names.begin(), names.end(), name) > 1) {
      return SqlError(
          sqlstate::kDuplicateColumn,
          absl::StrCat("column name \"", name, "\" appears more than once in USING clause"));
    }
    pairs.emplace_back(a, b);
    if (Resolution* const resolution = binding_.resolution())
      resolution->NoteJoinColumn(*node.left, pairs.size() - 1, *a, *b);
  }
  return pairs;
}

absl::Status FromBinder::MergeColumns(const ColumnPairs& pairs,
                                      const syntax::OperatorIds& operators, JoinKind kind,
                                      int position, Scope* both,
                                      std::vector<ExpressionPtr>* conditions,
                                      std::vector<logical::Computed>* merged) {
  uint32_t place = 0;
  for (const auto& [a, b] : pairs) {
    const ExpressionPtr in_left = binding_.Ref(a->attribute);
    const ExpressionPtr in_right = binding_.Ref(b->attribute);
    ASSIGN_OR_RETURN(ExpressionPtr equal, OperatorBinder(&binding_, "=", &operators, position)
                                              .Test({in_left, in_right}, place, "JOIN/USING"));
    conditions->push_back(std::move(equal));
    // The merged column has the common type of both.
    ASSIGN_OR_RETURN(const ExpressionPtr either,
                     binding_.resolver().MakeCoalesce({in_left, in_right}, position));
    const bool of_right = kind == JoinKind::kRight ||
                          (kind == JoinKind::kInner && !SameKind(in_left->type, either->type));
    const Scope::Column& side = of_right ? *b : *a;
    Scope::Column one{.name = side.name, .attribute = side.attribute, .key = side.key};
    if (kind == JoinKind::kFull || !SameKind(binding_.Info(one.attribute).type, either->type)) {
      one.attribute = binding_.Add(one.name, either->type);
      one.key = {.column = place + 1};
      merged->push_back(
          {.attribute = one.attribute,
           .value = kind == JoinKind::kFull ? either : PartsOf(*either)[of_right ? 1 : 0]});
    }
    both->Merge(one, *a, *b, place++);
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<const Table*> FindTable(const Binding& binding, const syntax::TableName& written,
                                       int position) {
  const syntax::Name& name = written.name;
  const std::string_view schema = name.size() > 1 ? name[name.size() - 2] : std::string_view();
  const Table* const table = written.id != 0 ? binding.catalog().FindTable(TableId(written.id))
                                             : binding.catalog().FindTable(schema, name.back());
  if (table != nullptr && table->kind == Table::Kind::kComposite) {
    return SqlError(sqlstate::kWrongObjectType,
                    absl::StrCat("\"", table->name, "\" is a composite type"), position);
  }
  if (table != nullptr) return table;
  return SqlError(sqlstate::kUndefinedTable,
                  absl::StrCat("relation \"", std::string(schema), schema.empty() ? "" : ".",
                               name.back(), "\" does not exist"),
                  position);
}

bool NamesTransitionTable(const Catalog& catalog, const syntax::TableName& written) {
  const NameScope::Transition& names = catalog.scope().transition;
  return names.table != TableId() && written.id == 0 && written.name.size() == 1 &&
         (written.name[0] == names.old_table || written.name[0] == names.new_table);
}

absl::Status AddTableTo(Scope* scope, const syntax::TableName& name, const Table& table,
                        Attribute first, int position) {
  Scope::TableEntry range = RangeOf(name, table);
  range.first = first;
  scope->AddTable(range);
  size_t visible = 0;
  for (size_t i = 0; i < table.columns.size(); ++i) {
    const Column& column = table.columns[i];
    if (!CanBeNamed(table, column)) continue;
    const bool renamed = !column.hidden && visible < name.column_aliases.size();
    scope->AddColumn(renamed ? std::string_view(name.column_aliases[visible]) : column.name,
                     first + i, !column.hidden, {.column = ColumnNumberOf(table, column)});
    visible += column.hidden ? 0 : 1;
  }
  if (name.column_aliases.size() > visible)
    return TooManyAliases(name.alias, visible, name.column_aliases.size(), position);
  return absl::OkStatus();
}

absl::StatusOr<From> BindFrom(Binding* binding, const std::vector<syntax::FromItemPtr>& items,
                              const Scope* outer, const CommonTables* with,
                              const std::vector<std::string>* locked, bool for_grouping_sets) {
  FromBinder binder(binding, with, locked, for_grouping_sets);
  From from{.relation = nullptr, .scope = Scope(outer, with)};
  for (const syntax::FromItemPtr& item : items) {
    ASSIGN_OR_RETURN(From next, binder.Bind(*item, outer, &from.scope));
    RETURN_IF_ERROR(from.scope.Append(next.scope, item->position));
    from.relation = from.relation == nullptr
                        ? std::move(next.relation)
                        : Combine(std::move(from.relation), std::move(next.relation));
  }
  if (from.relation == nullptr) from.relation = logical::OneRow();
  return from;
}

}  // namespace sql
