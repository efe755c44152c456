#include <algorithm>
#include <iterator>
#include <set>
#include <variant>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/syntax/conversion/convert.h"
#include "sql/engine/syntax/conversion/with_order.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

struct Alias {
  std::string name = {};
  std::vector<std::string> columns = {};
};
Alias ToAlias(const PgQuery__Alias* alias) {
  if (alias == nullptr) return {};
  return {.name = alias->aliasname, .columns = ToStrings(List(alias->n_colnames, alias->colnames))};
}

FromItemPtr MakeFromItem(auto node, int position) {
  auto item = std::make_unique<FromItem>();
  item->node = std::move(node);
  item->position = position;
  return item;
}

absl::Status ReadColumnDefinitions(PgNodes columns, FunctionTable* function,
                                   Conversion* conversion) {
  for (const PgQuery__Node* node : columns) {
    function->column_aliases.emplace_back(node->column_def->colname);
    ASSIGN_OR_RETURN(function->column_types.emplace_back(),
                     ToTypeName(*node->column_def->type_name, conversion));
  }
  return absl::OkStatus();
}

absl::StatusOr<FromItemPtr> FromFunction(const PgQuery__RangeFunction& written,
                                         Conversion* conversion) {
  std::vector<FunctionTable> functions;
  for (const PgQuery__Node* node : List(written.n_functions, written.functions)) {
    // Each function is a list of two items: the call and its column definitions.
    const PgNodes parts = List(node->list->n_items, node->list->items);
    ASSIGN_OR_RETURN(functions.emplace_back().call, ToExpression(parts[0], conversion));
    if (parts.size() < 2 || parts[1]->node_case != PG_QUERY__NODE__NODE_LIST) continue;
    RETURN_IF_ERROR(ReadColumnDefinitions(List(parts[1]->list->n_items, parts[1]->list->items),
                                          &functions.back(), conversion));
  }
  const int position = functions[0].call->position;
  Alias alias = ToAlias(written.alias);
  FunctionTable table{.call = nullptr,
                      .lateral = written.lateral != 0,
                      .with_ordinality = written.ordinality != 0,
                      .alias = std::move(alias.name),
                      .column_aliases = std::move(alias.columns)};
  if (functions.size() == 1 && functions[0].column_types.empty()) {
    table.call = std::move(functions[0].call);
  } else if (written.n_coldeflist == 0) {
    table.rows_from = std::move(functions);
  } else {
    return SqlError(sqlstate::kSyntaxError,
                    "each column definition list must follow its function inside ROWS FROM()",
                    position);
  }
  RETURN_IF_ERROR(
      ReadColumnDefinitions(List(written.n_coldeflist, written.coldeflist), &table, conversion));
  return MakeFromItem(std::move(table), position);
}

absl::StatusOr<FromItemPtr> ToFromItem(const PgQuery__Node& node, Conversion* conversion);

absl::StatusOr<FromItemPtr> FromSample(const PgQuery__RangeTableSample& written,
                                       Conversion* conversion) {
  Name name = ToStrings(List(written.n_method, written.method));
  // A method of an extension is found in any schema, as its operators are.
  if (name.size() == 2 && (name[0] == "pg_catalog" || name[1] == "system_rows"))
    name.erase(name.begin());
  const std::string method = absl::StrJoin(name, ".");
  const int position = conversion->At(written.location);
  if (method != "bernoulli" && method != "system" && method != "system_rows") {
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("tablesample method ", method, " does not exist"), position);
  }
  if (written.n_args != 1) {
    return SqlError(
        "2202H",
        absl::StrCat("tablesample method ", method, " requires 1 argument, not ", written.n_args),
        position);
  }
  ASSIGN_OR_RETURN(FromItemPtr item, ToFromItem(*written.relation, conversion));
  item->sample = std::make_unique<SampleClause>(SampleClause{method});
  ASSIGN_OR_RETURN(item->sample->percent, ToExpression(written.args[0], conversion));
  ASSIGN_OR_RETURN(item->sample->seed, ToExpression(written.repeatable, conversion));
  return item;
}

absl::StatusOr<FromItemPtr> FromJoin(const PgQuery__JoinExpr& written, Conversion* conversion) {
  Join join;
  ASSIGN_OR_RETURN(join.left, ToFromItem(*written.larg, conversion));
  ASSIGN_OR_RETURN(join.right, ToFromItem(*written.rarg, conversion));
  const int position = join.left->position;
  join.using_alias = ToAlias(written.join_using_alias).name;
  Alias alias = ToAlias(written.alias);
  join.alias = std::move(alias.name);
  join.column_aliases = std::move(alias.columns);
  ASSIGN_OR_RETURN(join.on, ToExpression(written.quals, conversion));
  join.using_columns = ToStrings(List(written.n_using_clause, written.using_clause));
  join.natural = written.is_natural != 0;
  switch (written.jointype) {
    case PG_QUERY__JOIN_TYPE__JOIN_LEFT:
      join.kind = Join::Kind::kLeft;
      break;
    case PG_QUERY__JOIN_TYPE__JOIN_RIGHT:
      join.kind = Join::Kind::kRight;
      break;
    case PG_QUERY__JOIN_TYPE__JOIN_FULL:
      join.kind = Join::Kind::kFull;
      break;
    default: {
      const bool conditional = join.on != nullptr || !join.using_columns.empty() || join.natural;
      join.kind = conditional ? Join::Kind::kInner : Join::Kind::kCross;
    }
  }
  return MakeFromItem(std::move(join), position);
}

absl::StatusOr<FromItemPtr> ToFromItem(const PgQuery__Node& node, Conversion* conversion) {
  switch (node.node_case) {
    case PG_QUERY__NODE__NODE_RANGE_VAR:
      if (*node.range_var->schemaname == '\0') conversion->SeeTable(node.range_var->relname);
      return MakeFromItem(ToTableName(*node.range_var, conversion),
                          conversion->At(node.range_var->location));
    case PG_QUERY__NODE__NODE_RANGE_SUBSELECT: {
      const PgQuery__RangeSubselect& written = *node.range_subselect;
      ASSIGN_OR_RETURN(std::unique_ptr<Select> select,
                       ToSelect(written.subquery, "FROM", conversion));
      const int position = select->position;
      Alias alias = ToAlias(written.alias);
      return MakeFromItem(SubqueryTable{.select = std::move(select),
                                        .lateral = written.lateral != 0,
                                        .alias = std::move(alias.name),
                                        .column_aliases = std::move(alias.columns)},
                          position);
    }
    case PG_QUERY__NODE__NODE_RANGE_FUNCTION:
      return FromFunction(*node.range_function, conversion);
    case PG_QUERY__NODE__NODE_JOIN_EXPR:
      return FromJoin(*node.join_expr, conversion);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_SAMPLE:
      return FromSample(*node.range_table_sample, conversion);
    case PG_QUERY__NODE__NODE_RANGE_TABLE_FUNC:
      return NotSupported("XMLTABLE", conversion->At(node.range_table_func->location));
    default:
      return NotSupported("this in FROM");
  }
}

absl::Status ReadDistinct(const PgQuery__SelectStmt& written, Select* select,
                          Conversion* conversion) {
  const PgNodes nodes = List(written.n_distinct_clause, written.distinct_clause);
  select->distinct = !nodes.empty();
  // PostgreSQL represents DISTINCT without ON as a list with one empty node.
  if (nodes.empty() || nodes.front()->node_case == PG_QUERY__NODE__NODE__NOT_SET) {
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(select->distinct_on, ToExpressions(nodes, conversion));
  return absl::OkStatus();
}

// Whether `name` refers to a table or subquery in `item`.
bool HasLockable(const FromItem& item, absl::string_view name) {
  if (const auto* const join = std::get_if<Join>(&item.node)) {
    return HasLockable(*join->left, name) || HasLockable(*join->right, name);
  }
  if (const auto* const table = std::get_if<TableName>(&item.node)) {
    return (table->alias.empty() ? table->name.back() : table->alias) == name;
  }
  const auto* const subquery = std::get_if<SubqueryTable>(&item.node);
  return subquery != nullptr && subquery->alias == name;
}

// Checks the names after FOR UPDATE OF.
absl::Status CheckLockedNames(PgNodes names, absl::string_view clause, const Select& select) {
  for (const PgQuery__Node* node : names) {
    const absl::string_view name = node->range_var->relname;
    if (*node->range_var->schemaname != '\0') {
      return SqlError(sqlstate::kSyntaxError,
                      absl::StrCat(clause, " must specify unqualified relation names"));
    }
    const auto has = [name](const FromItemPtr& item) { return HasLockable(*item, name); };
    if (std::any_of(select.from.begin(), select.from.end(), has)) continue;
    return SqlError(sqlstate::kUndefinedTable, absl::StrCat("relation \"", name, "\" in ", clause,
                                                            " clause not found in FROM clause"));
  }
  return absl::OkStatus();
}

absl::Status CheckWindowNames(const Conversion& conversion) {
  constexpr char kWindowingError[] = "42P20";
  std::set<absl::string_view> seen;
  for (const PgQuery__Node* node : conversion.windows) {
    const PgQuery__WindowDef& window = *node->window_def;
    if (seen.insert(window.name).second) continue;
    return SqlError(kWindowingError,
                    absl::StrCat("window \"", window.name, "\" is already defined"),
                    conversion.At(window.location));
  }
  return absl::OkStatus();
}

Select::Locking StrengthOf(const PgQuery__LockingClause& clause) {
  switch (clause.strength) {
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORKEYSHARE:
      return Select::Locking::kKeyShare;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORSHARE:
      return Select::Locking::kShare;
    case PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORNOKEYUPDATE:
      return Select::Locking::kNoKeyUpdate;
    default:
      return Select::Locking::kUpdate;
  }
}

absl::Status ReadLocking(const PgQuery__SelectStmt& written, Select* select) {
  for (const PgQuery__Node* node : List(written.n_locking_clause, written.locking_clause)) {
    const PgQuery__LockingClause& clause = *node->locking_clause;
    if (clause.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitSkip) {
      if (written.n_locking_clause > 1)
        return NotSupported("SKIP LOCKED with several locking clauses");
      select->lock_wait = Select::LockWait::kSkip;
    }
    if (clause.wait_policy == PG_QUERY__LOCK_WAIT_POLICY__LockWaitError) {
      select->lock_wait = Select::LockWait::kError;
    }
    const bool update = clause.strength >= PG_QUERY__LOCK_CLAUSE_STRENGTH__LCS_FORNOKEYUPDATE;
    RETURN_IF_ERROR(CheckLockedNames(List(clause.n_locked_rels, clause.locked_rels),
                                     update ? "FOR UPDATE" : "FOR SHARE", *select));
    for (const PgQuery__Node* name : List(clause.n_locked_rels, clause.locked_rels)) {
      if (written.n_locking_clause == 1)
        select->locked_names.emplace_back(name->range_var->relname);
    }
    // The strongest of several locking clauses applies to all tables.
    select->locking = std::max(select->locking, StrengthOf(clause));
  }
  return absl::OkStatus();
}

// Appends a key to `element`, or several for (a, b). The expressions go to Select::group_by.
absl::Status ReadGroupKeys(const PgQuery__Node* node, GroupingElement* element, Select* select,
                           Conversion* conversion) {
  if (node->node_case == PG_QUERY__NODE__NODE_ROW_EXPR &&
      node->row_expr->row_format == PG_QUERY__COERCION_FORM__COERCE_IMPLICIT_CAST) {
    for (const PgQuery__Node* key : List(node->row_expr->n_args, node->row_expr->args))
      RETURN_IF_ERROR(ReadGroupKeys(key, element, select, conversion));
    return absl::OkStatus();
  }
  element->keys.push_back(static_cast<uint32_t>(select->group_by.size()));
  ASSIGN_OR_RETURN(select->group_by.emplace_back(), ToExpression(node, conversion));
  return absl::OkStatus();
}

absl::StatusOr<GroupingElement> ToGroupingElement(const PgQuery__Node* node, Select* select,
                                                  Conversion* conversion) {
  using Kind = GroupingElement::Kind;
  GroupingElement element;
  if (node->node_case != PG_QUERY__NODE__NODE_GROUPING_SET) {
    RETURN_IF_ERROR(ReadGroupKeys(node, &element, select, conversion));
    return element;
  }
  const PgQuery__GroupingSet& set = *node->grouping_set;
  if (set.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_ROLLUP) element.kind = Kind::kRollup;
  if (set.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_CUBE) element.kind = Kind::kCube;
  if (set.kind == PG_QUERY__GROUPING_SET_KIND__GROUPING_SET_SETS) element.kind = Kind::kSets;
  constexpr size_t kCubeElementsMax = 12;
  if (element.kind == Kind::kCube && set.n_content > kCubeElementsMax) {
    return SqlError(sqlstate::kTooManyColumns, "CUBE is limited to 12 elements",
                    conversion->At(set.location));
  }
  for (const PgQuery__Node* written : List(set.n_content, set.content)) {
    ASSIGN_OR_RETURN(GroupingElement part, ToGroupingElement(written, select, conversion));
    if (part.kind == Kind::kSets) {
      std::ranges::move(part.parts, std::back_inserter(element.parts));
    } else {
      element.parts.push_back(std::move(part));
    }
  }
  return element;
}

absl::Status ReadGroupBy(const PgQuery__SelectStmt& written, Select* select,
                         Conversion* conversion) {
  bool has_sets = false;
  for (const PgQuery__Node* node : List(written.n_group_clause, written.group_clause)) {
    has_sets |= node->node_case == PG_QUERY__NODE__NODE_GROUPING_SET;
    ASSIGN_OR_RETURN(select->grouping.emplace_back(), ToGroupingElement(node, select, conversion));
  }
  if (!has_sets) select->grouping.clear();
  select->distinct_sets = has_sets && written.group_distinct != 0;
  return absl::OkStatus();
}

// Converts the clauses that a plain query has and a set operation lacks.
absl::Status ReadQuery(const PgQuery__SelectStmt& written, Select* select, Conversion* conversion) {
  if (written.into_clause != nullptr) {
    return NotSupported("SELECT INTO", conversion->At(written.into_clause->rel->location));
  }
  for (const PgQuery__Node* row : List(written.n_values_lists, written.values_lists)) {
    ASSIGN_OR_RETURN(select->values.emplace_back(),
                     ToExpressions(List(row->list->n_items, row->list->items), conversion));
  }
  RETURN_IF_ERROR(ReadDistinct(written, select, conversion));
  ASSIGN_OR_RETURN(select->items,
                   ToSelectItems(List(written.n_target_list, written.target_list), conversion));
  ASSIGN_OR_RETURN(select->from,
                   ToFrom(List(written.n_from_clause, written.from_clause), conversion));
  ASSIGN_OR_RETURN(select->where, ToExpression(written.where_clause, conversion));
  RETURN_IF_ERROR(ReadGroupBy(written, select, conversion));
  ASSIGN_OR_RETURN(select->having, ToExpression(written.having_clause, conversion));
  // PostgreSQL's tree has no position for a query, so use that of its first expression.
  if (!select->items.empty()) {
    select->position = select->items.front().expression->position;
  } else if (!select->values.empty() && !select->values.front().empty()) {
    select->position = select->values.front().front()->position;
  }
  return absl::OkStatus();
}

// Returns null unless the query of a WITH clause is an INSERT, UPDATE or DELETE.
absl::StatusOr<std::unique_ptr<Statement>> ToWithChange(const PgQuery__Node& node,
                                                        Conversion* conversion) {
  auto change = std::make_unique<Statement>();
  if (node.node_case == PG_QUERY__NODE__NODE_INSERT_STMT) {
    ASSIGN_OR_RETURN(change->node, ToInsert(*node.insert_stmt, conversion));
  } else if (node.node_case == PG_QUERY__NODE__NODE_UPDATE_STMT) {
    ASSIGN_OR_RETURN(change->node, ToUpdate(*node.update_stmt, conversion));
  } else if (node.node_case == PG_QUERY__NODE__NODE_DELETE_STMT) {
    ASSIGN_OR_RETURN(change->node, ToDelete(*node.delete_stmt, conversion));
  } else {
    return nullptr;
  }
  return change;
}

absl::Status ReadSearchAndCycle(const PgQuery__CommonTableExpr& written, CommonTable* table,
                                Conversion* conversion) {
  if (const auto* const search = written.search_clause) {
    table->search = std::make_unique<SearchClause>(
        SearchClause{ToStrings(List(search->n_search_col_list, search->search_col_list)),
                     search->search_breadth_first != 0, search->search_seq_column});
  }
  if (const auto* const cycle = written.cycle_clause) {
    table->cycle = std::make_unique<CycleClause>(
        CycleClause{ToStrings(List(cycle->n_cycle_col_list, cycle->cycle_col_list)),
                    cycle->cycle_mark_column, cycle->cycle_path_column});
    ASSIGN_OR_RETURN(table->cycle->in_cycle, ToExpression(cycle->cycle_mark_value, conversion));
    ASSIGN_OR_RETURN(table->cycle->otherwise, ToExpression(cycle->cycle_mark_default, conversion));
  }
  if ((table->search == nullptr && table->cycle == nullptr) ||
      (table->refers_to_itself && table->select != nullptr))
    return absl::OkStatus();
  return SqlError(sqlstate::kSyntaxError, "WITH query is not recursive", table->position);
}

bool IsOnlySetOperation(const PgQuery__SelectStmt& written) {
  return written.op > PG_QUERY__SET_OPERATION__SETOP_NONE && written.with_clause == nullptr &&
         written.n_sort_clause == 0 && written.limit_count == nullptr &&
         written.limit_offset == nullptr && written.n_locking_clause == 0;
}

// A chain of set operations nests to the left. A loop converts it, because it may be long.
absl::Status ReadSetOperation(const PgQuery__SelectStmt& written, Select* select,
                              Conversion* conversion) {
  std::vector<std::pair<const PgQuery__SelectStmt*, Select*>> chain = {{&written, select}};
  while (IsOnlySetOperation(*chain.back().first->larg)) {
    const auto [link, converted] = chain.back();
    converted->left = std::make_unique<Select>();
    chain.emplace_back(link->larg, converted->left.get());
  }
  ASSIGN_OR_RETURN(chain.back().second->left, ToSelect(*chain.back().first->larg, conversion));
  for (size_t i = chain.size(); i-- > 0;) {
    const auto [link, converted] = chain[i];
    converted->operation =
        link->op == PG_QUERY__SET_OPERATION__SETOP_UNION       ? Select::SetOperation::kUnion
        : link->op == PG_QUERY__SET_OPERATION__SETOP_INTERSECT ? Select::SetOperation::kIntersect
                                                               : Select::SetOperation::kExcept;
    converted->all = link->all != 0;
    ASSIGN_OR_RETURN(converted->right, ToSelect(*link->rarg, conversion));
    converted->position = converted->left->position;
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<std::unique_ptr<Select>> ToSelect(const PgQuery__SelectStmt& written,
                                                 Conversion* conversion) {
  const PgNodes outer_windows = conversion->windows;
  const absl::Cleanup restore = [&] { conversion->windows = outer_windows; };
  conversion->windows = List(written.n_window_clause, written.window_clause);
  RETURN_IF_ERROR(CheckWindowNames(*conversion));

  auto select = std::make_unique<Select>();
  const Conversion::WithScope with_scope(conversion);
  ASSIGN_OR_RETURN(select->with, ToCommonTables(written.with_clause, conversion));
  if (written.op > PG_QUERY__SET_OPERATION__SETOP_NONE) {
    RETURN_IF_ERROR(ReadSetOperation(written, select.get(), conversion));
  } else {
    RETURN_IF_ERROR(ReadQuery(written, select.get(), conversion));
  }
  ASSIGN_OR_RETURN(select->order_by,
                   ToOrderBy(List(written.n_sort_clause, written.sort_clause), conversion));
  ASSIGN_OR_RETURN(select->limit, ToExpression(written.limit_count, conversion));
  select->with_ties = written.limit_option == PG_QUERY__LIMIT_OPTION__LIMIT_OPTION_WITH_TIES;
  if (select->with_ties && written.limit_count->node_case == PG_QUERY__NODE__NODE_A_CONST &&
      written.limit_count->a_const->isnull) {
    return SqlError(sqlstate::kInvalidLimit,
                    "row count cannot be null in FETCH FIRST ... WITH TIES clause");
  }
  ASSIGN_OR_RETURN(select->offset, ToExpression(written.limit_offset, conversion));
  RETURN_IF_ERROR(ReadLocking(written, select.get()));
  return select;
}

absl::StatusOr<std::unique_ptr<Select>> ToSelect(const PgQuery__Node* node, absl::string_view where,
                                                 Conversion* conversion) {
  if (node == nullptr || node->node_case != PG_QUERY__NODE__NODE_SELECT_STMT) {
    return NotSupported(absl::StrCat("a statement other than SELECT in ", where));
  }
  return ToSelect(*node->select_stmt, conversion);
}

void Conversion::SeeTable(const std::string& name) {
  for (size_t i = with.size(); i-- > 0;) {
    auto& [table, complete, used] = with[i];
    if (table->name != name || (!complete && !table->recursive)) continue;
    if (complete) {
      table->used_twice = std::exchange(used, true);
    } else {
      table->refers_to_itself = true;
    }
    return;
  }
}

absl::StatusOr<std::vector<CommonTable>> ToCommonTables(const PgQuery__WithClause* with,
                                                        Conversion* conversion) {
  std::vector<CommonTable> result;
  if (with == nullptr) return result;
  result.reserve(with->n_ctes);  // Conversion::with points to the elements.
  for (const PgQuery__CommonTableExpr* query : InOrderOfUse(*with)) {
    const PgQuery__CommonTableExpr& written = *query;
    CommonTable& table = result.emplace_back();
    table.name = written.ctename;
    table.column_aliases = ToStrings(List(written.n_aliascolnames, written.aliascolnames));
    table.recursive = with->recursive != 0;
    table.position = conversion->At(written.location);
    table.materialized = written.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeAlways;
    table.not_materialized =
        written.ctematerialized == PG_QUERY__CTEMATERIALIZE__CTEMaterializeNever;
    conversion->with.push_back({.table = &table});
    ASSIGN_OR_RETURN(table.change, ToWithChange(*written.ctequery, conversion));
    if (table.change == nullptr) {
      absl::StatusOr<std::unique_ptr<Select>> select =
          ToSelect(written.ctequery, "WITH", conversion);
      if (!select.ok()) return At(table.position, std::move(select).status());
      table.select = *std::move(select);
    }
    RETURN_IF_ERROR(ReadSearchAndCycle(written, &table, conversion));
    conversion->with.back().complete = true;
  }
  return result;
}

absl::StatusOr<std::vector<FromItemPtr>> ToFrom(PgNodes nodes, Conversion* conversion) {
  std::vector<FromItemPtr> result;
  for (const PgQuery__Node* node : nodes) {
    ASSIGN_OR_RETURN(result.emplace_back(), ToFromItem(*node, conversion));
  }
  return result;
}

absl::StatusOr<std::vector<SelectItem>> ToSelectItems(PgNodes nodes, Conversion* conversion) {
  std::vector<SelectItem> result;
  result.reserve(nodes.size());
  for (const PgQuery__Node* node : nodes) {
    SelectItem& item = result.emplace_back();
    ASSIGN_OR_RETURN(item.expression, ToExpression(node->res_target->val, conversion));
    item.alias = node->res_target->name;
  }
  return result;
}

TableName ToTableName(const PgQuery__RangeVar& table, Conversion* conversion) {
  Alias alias = ToAlias(table.alias);
  return {.name = ToName(table, conversion),
          .alias = std::move(alias.name),
          .column_aliases = std::move(alias.columns),
          .only = table.inh == 0};
}

}  // namespace sql::syntax
