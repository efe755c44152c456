// Prints queries. Each clause starts a line, whose indentation depends on the query's depth.
#include <algorithm>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/print/names.h"
#include "sql/engine/print/printer.h"

namespace sql::print {
namespace {

using syntax::Select;

constexpr int kStep = 8;  // The indentation of one level.

// Whether the query has clauses that need parentheses within a set operation.
bool HasOuterClauses(const Select& query) {
  return !query.with.empty() || !query.order_by.empty() || query.limit != nullptr ||
         query.offset != nullptr || query.locking != Select::Locking::kNone;
}

bool IsBareSetOperation(const Select& query) {
  return query.operation != Select::SetOperation::kNone && !HasOuterClauses(query);
}

std::string BareNameList(const std::vector<std::string>& names) {
  return absl::StrJoin(names, ", ", [](std::string* out, const std::string& name) {
    out->append(QuoteIdentifier(name));
  });
}

std::string NameList(const std::vector<std::string>& names) {
  return Parenthesized(BareNameList(names));
}

size_t LastBreak(const std::string& text) { return text.find_last_of({'\n', kBreak}); }

// Within GROUPING SETS, even a single key has parentheses.
std::string GroupingText(Printer* printer, const Select& query,
                         const syntax::GroupingElement& element, bool within_sets) {
  using Kind = syntax::GroupingElement::Kind;
  constexpr const char* kWords[] = {"", "ROLLUP", "CUBE", "GROUPING SETS "};
  std::vector<std::string> parts;
  parts.reserve(element.keys.size() + element.parts.size());
  for (const uint32_t key : element.keys) parts.push_back(PrintKey(printer, *query.group_by[key]));
  if (parts.size() == 1 && !within_sets) return parts[0];
  for (const syntax::GroupingElement& part : element.parts)
    parts.push_back(GroupingText(printer, query, part, element.kind == Kind::kSets));
  return kWords[static_cast<size_t>(element.kind)] + Parenthesized(absl::StrJoin(parts, ", "));
}

std::string GroupByList(Printer* printer, const Select& query) {
  if (query.grouping.empty()) return PrintKeys(printer, query.group_by);
  std::vector<std::string> elements;
  elements.reserve(query.grouping.size());
  for (const syntax::GroupingElement& element : query.grouping)
    elements.push_back(GroupingText(printer, query, element, /*within_sets=*/false));
  return (query.distinct_sets ? "DISTINCT " : "") + absl::StrJoin(elements, ", ");
}

// The grammar allows no cast in CYCLE, so 'a'::text becomes text 'a'.
std::string CycleMarkText(Printer* printer, const syntax::Expression& mark) {
  if (const auto* const cast = std::get_if<syntax::Cast>(&mark.node))
    return CycleMarkText(printer, *cast->operand);
  const std::string text = WithoutCast(printer, mark);
  const size_t cast = text.rfind("'::");
  if (cast == std::string::npos) return text.substr(0, text.find("::"));
  return absl::StrCat(text.substr(cast + 3), " ", text.substr(0, cast + 1));
}

std::string SearchAndCycleText(Printer* printer, const syntax::CommonTable& table) {
  std::string text;
  if (const auto& search = table.search) {
    text = absl::StrCat(" SEARCH ", search->breadth_first ? "BREADTH" : "DEPTH", " FIRST BY ",
                        BareNameList(search->columns), " SET ", QuoteIdentifier(search->sequence));
  }
  if (const auto& cycle = table.cycle) {
    const std::string marks = absl::StrCat(" TO ", CycleMarkText(printer, *cycle->in_cycle),
                                           " DEFAULT ", CycleMarkText(printer, *cycle->otherwise));
    absl::StrAppend(&text, " CYCLE ", BareNameList(cycle->columns), " SET ",
                    QuoteIdentifier(cycle->mark), marks == " TO true DEFAULT false" ? "" : marks,
                    " USING ", QuoteIdentifier(cycle->path));
  }
  return text;
}

std::string SampleText(Printer* printer, const syntax::SampleClause* sample) {
  if (sample == nullptr) return "";
  const std::string schema = sample->method == "system_rows"
                                 ? SchemaPrefix(*printer->options.catalog, "tsm_system_rows")
                                 : "";
  std::string text = absl::StrCat(" TABLESAMPLE ", schema, sample->method, " ",
                                  Parenthesized(WithoutCast(printer, *sample->percent)));
  if (sample->seed != nullptr)
    text += " REPEATABLE " + Parenthesized(WithoutCast(printer, *sample->seed));
  return text;
}

// Prints a function of FROM, or ROWS FROM with its functions.
std::string TableCallText(Printer* printer, const syntax::FunctionTable& function) {
  if (function.rows_from.empty()) {
    std::string text = WithCast(printer, *function.call);
    const auto& call = std::get<syntax::FunctionCall>(function.call->node);
    if (text.starts_with("unnest(") && call.arguments.size() > 1) text.replace(0, 6, "UNNEST");
    return text;
  }
  std::string calls;
  for (const syntax::FunctionTable& each : function.rows_from) {
    absl::StrAppend(&calls, calls.empty() ? "" : ", ", TableCallText(printer, each));
    for (size_t i = 0; i < each.column_types.size(); ++i) {
      absl::StrAppend(&calls, i == 0 ? " AS (" : ", ", QuoteIdentifier(each.column_aliases[i]), " ",
                      CastName(*printer->options.catalog, each.column_types[i].resolved));
    }
    if (!each.column_types.empty()) calls += ")";
  }
  return "ROWS FROM" + Parenthesized(calls);
}

// Prints one query. While it lives, it is the printer's innermost level.
class QueryPrinter {
 public:
  QueryPrinter(Printer* printer, const Select* query, OutputNames names)
      : printer_(printer),
        options_(printer->options),
        query_(*query),
        names_(names),
        indent_(printer->indent),
        ranges_(options_.catalog, query->from, printer->level->ranges),
        level_{.query = query, .outer = printer->level, .ranges = &ranges_} {
    printer_->level = &level_;
  }
  ~QueryPrinter() {
    printer_->level = level_.outer;
    printer_->indent = indent_;
  }
  QueryPrinter(const QueryPrinter&) = delete;
  QueryPrinter& operator=(const QueryPrinter&) = delete;

  std::string Print();
  // The query must be the change's `clauses`.
  std::string Change(const syntax::ResolvedChange& change);

 private:
  std::string Clause(const char* keyword, int blanks) const {
    return absl::StrCat(printer_->Line(-kStep, blanks), " ", keyword, " ");
  }
  // Appends an item to a list, on a new line if it does not fit or if `forced`.
  void AppendWrapped(const std::string& item, bool forced, std::string* text) const;
  std::string OutputName(size_t index, const std::string& own) const;

  std::string With();
  std::string SetOperation(const Select& operation, OutputNames names);
  std::string SetInput(const Select& input, OutputNames names);
  std::string Values();
  std::string PlainSelect();
  void AppendItems(std::string* text);
  std::string Inserted(const syntax::ResolvedChange& change, const Table& table);
  std::string Assignments(const syntax::ResolvedChange& change, const Table& table);
  std::string Limits();
  std::string Locking();
  void AddLockable(const syntax::FromItem& item, std::vector<std::string>* names) const;

  std::string FromItem(const syntax::FromItem& item);
  std::string Join(const syntax::Join& join, const Range& range);
  std::string Function(const syntax::FunctionTable& function);
  std::string RelationName(const Table& relation) const;
  std::string Alias(const syntax::FromItem& item, const Range& range) const;
  // Makes the columns of an item known to the expressions that are printed from now on.
  void Expose(const syntax::FromItem& item, const Range& range);

  Printer* const printer_;
  const PrintOptions& options_;
  const Select& query_;
  const OutputNames names_;
  const int indent_;
  const Ranges ranges_;
  Level level_;
};

std::string QueryPrinter::Print() {
  std::string text = With();
  if (query_.operation != Select::SetOperation::kNone) {
    text += SetOperation(query_, names_);
  } else {
    printer_->indent += kStep;
    text += query_.values.empty() ? PlainSelect() : Values();
  }
  // ORDER BY may use a window that nothing else uses.
  const std::string order = PrintOrder(printer_, query_.order_by);
  if (!level_.windows.empty())
    text += Clause("WINDOW", 1) + absl::StrJoin(level_.windows, ", ", absl::PairFormatter(" AS "));
  if (!order.empty()) text += Clause("ORDER BY", 1) + order;
  return absl::StrCat(text, Limits(), Locking());
}

std::string QueryPrinter::With() {
  if (query_.with.empty()) return "";
  std::string text;
  printer_->indent += kStep;
  for (const syntax::CommonTable& table : query_.with) {
    text += !text.empty() ? ", " : table.recursive ? " WITH RECURSIVE " : " WITH ";
    absl::StrAppend(&text, QuoteIdentifier(table.name),
                    table.column_aliases.empty() ? "" : NameList(table.column_aliases), " AS ",
                    table.not_materialized ? "NOT " : "",
                    table.materialized || table.not_materialized ? "MATERIALIZED (" : "(",
                    printer_->Line(), PrintQuery(printer_, *table.select, {}), printer_->Line(),
                    ")", SearchAndCycleText(printer_, table));
  }
  printer_->indent -= kStep;
  return text + printer_->Line();
}

std::string QueryPrinter::SetInput(const Select& input, OutputNames names) {
  if (!IsBareSetOperation(input)) {
    const std::string text = PrintQuery(printer_, input, names);
    return HasOuterClauses(input) ? Parenthesized(text) : text;
  }
  printer_->indent += kStep;
  const std::string text = printer_->Line() + SetOperation(input, names);
  printer_->indent -= kStep;
  return Parenthesized(text + printer_->Line());
}

std::string QueryPrinter::SetOperation(const Select& operation, OutputNames names) {
  constexpr const char* kWords[] = {"", "UNION ", "INTERSECT ", "EXCEPT "};
  // A chain of equal operations needs no parentheses. It is listed here from its end.
  std::vector<const Select*> chain = {&operation};
  for (const Select* left = operation.left.get();
       IsBareSetOperation(*left) && left->operation == operation.operation &&
       left->all == operation.all;
       left = left->left.get())
    chain.push_back(left);
  const Select& first = *chain.back()->left;
  std::string text = SetInput(first, names);
  for (size_t i = chain.size(); i-- > 0;) {
    const Select& right = *chain[i]->right;
    absl::StrAppend(
        &text, i + 1 == chain.size() && IsBareSetOperation(first) ? " " : printer_->Line(),
        kWords[static_cast<size_t>(operation.operation)], operation.all ? "ALL " : "",
        IsBareSetOperation(right) ? "" : printer_->Line(), SetInput(right, {names.view, false}));
  }
  return text;
}

std::string QueryPrinter::OutputName(size_t index, const std::string& own) const {
  const bool renamed = names_.view != nullptr && index < names_.view->columns.size() &&
                       !names_.view->columns[index].hidden;
  return renamed ? names_.view->columns[index].name : own;
}

std::string QueryPrinter::Values() {
  std::string rows;
  for (const syntax::Expressions& row : query_.values) {
    rows += rows.empty() ? "VALUES (" : ", (";
    for (const syntax::ExpressionPtr& value : row) {
      absl::StrAppend(&rows, &value == row.data() ? "" : ",",
                      printer_->join.Hidden(PrintItem(printer_, *value)).text);
    }
    rows += ")";
  }
  // Only a select list can give the columns other names.
  std::string select = " SELECT ";
  bool renamed = false;
  for (size_t i = 0; i < query_.values[0].size(); ++i) {
    const std::string own = absl::StrCat("column", i + 1);
    const std::string name = OutputName(i, own);
    renamed |= name != own;
    const std::string item =
        absl::StrCat("\"*VALUES*\".", own, name == own ? "" : " AS " + QuoteIdentifier(name));
    if (i == 0) {
      select += item;
    } else {
      AppendWrapped(item, /*forced=*/false, &select);
    }
  }
  if (!renamed) return " " + rows;
  return absl::StrCat(select, Clause("FROM", 2), "(", rows, ") \"*VALUES*\"");
}

void QueryPrinter::AppendWrapped(const std::string& item, bool forced, std::string* text) const {
  *text += ", ";
  const size_t line = text->size() - (LastBreak(*text) + 1);
  if (options_.wrap_column >= 0 && !item.starts_with(kBreak) &&
      (forced || line + item.size() > static_cast<size_t>(options_.wrap_column)))
    *text += printer_->Line(-kStep, 4);
  *text += item;
}

void QueryPrinter::AppendItems(std::string* text) {
  bool after_several_lines = false;
  for (size_t i = 0; i < query_.items.size(); ++i) {
    const syntax::Expression& expression = *query_.items[i].expression;
    std::string item = printer_->join.Shown(PrintItem(printer_, expression)).text;
    const std::string name = QuoteIdentifier(OutputName(i, query_.items[i].alias));
    const auto* const column = std::get_if<syntax::ColumnKey>(&expression.node);
    const bool implied = column != nullptr ? printer_->columns[*column].name == name
                                           : !names_.matter && name == "\"?column?\"";
    if (!implied) absl::StrAppend(&item, " AS ", name);
    if (i == 0) {
      absl::StrAppend(text, " ", item);
    } else {
      AppendWrapped(item, after_several_lines, text);
    }
    after_several_lines = LastBreak(item) + 1 > 1;
  }
}

std::string QueryPrinter::PlainSelect() {
  // FROM goes first, because it decides how the other clauses refer to columns.
  std::string from;
  for (const syntax::FromItemPtr& item : query_.from) {
    if (from.empty()) {
      from = Clause("FROM", 2) + FromItem(*item);
    } else {
      AppendWrapped(FromItem(*item), /*forced=*/false, &from);
    }
  }
  std::string text = query_.distinct ? " SELECT DISTINCT" : " SELECT";
  if (!query_.distinct_on.empty())
    text += " ON " + Parenthesized(PrintKeys(printer_, query_.distinct_on));
  AppendItems(&text);
  text += from;
  if (query_.where != nullptr) text += Clause("WHERE", 1) + WithoutCast(printer_, *query_.where);
  if (query_.has_group_by()) text += Clause("GROUP BY", 1) + GroupByList(printer_, query_);
  if (query_.having != nullptr) text += Clause("HAVING", 0) + WithoutCast(printer_, *query_.having);
  return text;
}

std::string QueryPrinter::Limits() {
  std::string text;
  if (query_.offset != nullptr) text = Clause("OFFSET", 0) + WithoutCast(printer_, *query_.offset);
  if (query_.limit == nullptr) return text;
  if (query_.with_ties) {
    return absl::StrCat(text, Clause("FETCH FIRST", 0),
                        Parenthesized(WithoutCast(printer_, *query_.limit)), " ROWS WITH TIES");
  }
  const auto* const constant = std::get_if<syntax::TypedValue>(&query_.limit->node);
  const bool all = constant != nullptr && constant->value.is_null();
  return absl::StrCat(text, Clause("LIMIT", 0), all ? "ALL" : WithoutCast(printer_, *query_.limit));
}

void QueryPrinter::AddLockable(const syntax::FromItem& item,
                               std::vector<std::string>* names) const {
  if (const auto* const join = std::get_if<syntax::Join>(&item.node)) {
    AddLockable(*join->left, names);
    AddLockable(*join->right, names);
    return;
  }
  const Range& range = ranges_.Of(item);
  const bool lockable = RelationOf(*options_.catalog, item) != nullptr ||
                        std::holds_alternative<syntax::SubqueryTable>(item.node);
  // The clause has the name that a table had when the query was written.
  const auto* const table = std::get_if<syntax::TableName>(&item.node);
  const std::string& name =
      table != nullptr && table->alias.empty() ? table->name.back() : range.written;
  if (query_.locked_names.empty() ? lockable : std::ranges::count(query_.locked_names, name) > 0)
    names->push_back(QuoteIdentifier(range.name));
}

std::string QueryPrinter::Locking() {
  constexpr const char* kStrengths[] = {"", "FOR KEY SHARE", "FOR SHARE", "FOR NO KEY UPDATE",
                                        "FOR UPDATE"};
  constexpr const char* kWaits[] = {"", " SKIP LOCKED", " NOWAIT"};
  if (query_.locking == Select::Locking::kNone) return "";
  std::vector<std::string> names;
  for (const syntax::FromItemPtr& item : query_.from) AddLockable(*item, &names);
  // Several locking clauses are read as one that locks every table, and cannot skip rows.
  if (!query_.locked_names.empty() || query_.lock_wait == Select::LockWait::kSkip)
    names = {absl::StrJoin(names, ", ")};
  std::string text;
  for (const std::string& name : names) {
    absl::StrAppend(&text, printer_->Line(-kStep), " ",
                    kStrengths[static_cast<size_t>(query_.locking)], name.empty() ? "" : " OF ",
                    name, kWaits[static_cast<size_t>(query_.lock_wait)]);
  }
  return text;
}

// --- INSERT, UPDATE and DELETE ---

std::string QueryPrinter::Change(const syntax::ResolvedChange& change) {
  using Kind = syntax::ResolvedChange::Kind;
  const Table& table = *RelationOf(*options_.catalog, *query_.from[0]);
  std::string text = With();
  printer_->indent += kStep;
  const std::string name = (change.table().only ? "ONLY " : "") + RelationName(table);
  const std::string alias = FromItem(*query_.from[0]).substr(name.size());
  std::string others;
  for (size_t i = 1; i < query_.from.size(); ++i) {
    others += i > 1 ? ", " : Clause(change.kind == Kind::kDelete ? "USING" : "FROM", 2);
    others += FromItem(*query_.from[i]);
  }
  if (change.kind == Kind::kInsert) {
    absl::StrAppend(&text, " INSERT INTO ", name, alias.empty() ? "" : " AS", alias,
                    Inserted(change, table));
  } else if (change.kind == Kind::kUpdate) {
    absl::StrAppend(&text, " UPDATE ", name, alias, Assignments(change, table), others);
  } else {
    absl::StrAppend(&text, " DELETE FROM ", name, alias, others);
  }
  if (query_.where != nullptr) text += Clause("WHERE", 1) + WithoutCast(printer_, *query_.where);
  if (query_.items.empty()) return text;
  text += printer_->Line(-kStep, 1) + " RETURNING";
  AppendItems(&text);
  return text;
}

std::string QueryPrinter::Inserted(const syntax::ResolvedChange& change, const Table& table) {
  constexpr const char* kOverridings[] = {"", " OVERRIDING SYSTEM VALUE", " OVERRIDING USER VALUE"};
  const auto names_of = [&table](const std::vector<uint32_t>& ids) {
    std::vector<std::string> names;
    names.reserve(ids.size());
    for (const uint32_t id : ids)
      names.push_back(QuoteIdentifier(FindColumnByNumber(table, id)->name));
    return names;
  };
  const Select* const source = change.source.get();
  std::string text = source == nullptr
                         ? " DEFAULT VALUES"
                         : " " + Parenthesized(absl::StrJoin(names_of(change.columns), ", "));
  text += kOverridings[static_cast<size_t>(change.overriding)];
  if (source != nullptr && source->values.size() == 1 && !HasOuterClauses(*source)) {
    std::vector<std::string> values;
    for (const syntax::ExpressionPtr& value : source->values[0])
      values.push_back(printer_->join.Hidden(PrintItem(printer_, *value)).text);
    text += Clause("VALUES", 1) + Parenthesized(absl::StrJoin(values, ", "));
  } else if (source != nullptr) {
    text += " " + PrintQuery(printer_, *source, {.matter = false});
  }
  if (change.conflict == syntax::ResolvedChange::Conflict::kNone) return text;
  std::vector<std::string> keys = names_of(change.key_columns);
  for (const syntax::ExpressionPtr& key : change.key_expressions)
    keys.push_back(Parenthesized(WithoutCast(printer_, *key)));
  text += " ON CONFLICT" + (keys.empty() ? "" : Parenthesized(absl::StrJoin(keys, ", ")));
  if (change.key_predicate != nullptr)
    text += Clause("WHERE", 1) + WithoutCast(printer_, *change.key_predicate);
  if (!change.constraint.empty()) text += " ON CONSTRAINT " + QuoteIdentifier(change.constraint);
  return text +
         (change.assigned.empty() ? " DO NOTHING" : " DO UPDATE" + Assignments(change, table));
}

std::string QueryPrinter::Assignments(const syntax::ResolvedChange& change, const Table& table) {
  std::string text;
  for (size_t i = 0; i < change.assigned.size(); ++i) {
    absl::StrAppend(&text, i == 0 ? " SET " : ", ",
                    QuoteIdentifier(FindColumnByNumber(table, change.assigned[i])->name), " = ",
                    WithoutCast(printer_, *change.values[i]));
  }
  return text;
}

// --- FROM ---

std::string QueryPrinter::FromItem(const syntax::FromItem& item) {
  const Range& range = ranges_.Of(item);
  std::string text;
  if (const Table* const relation = RelationOf(*options_.catalog, item)) {
    text = (std::get<syntax::TableName>(item.node).only ? "ONLY " : "") + RelationName(*relation);
  } else if (const auto* const with = std::get_if<syntax::TableName>(&item.node)) {
    text = QuoteIdentifier(with->name.back());
  } else if (const auto* const subquery = std::get_if<syntax::SubqueryTable>(&item.node)) {
    text = absl::StrCat(subquery->lateral ? "LATERAL (" : "(",
                        PrintQuery(printer_, *subquery->select, {}), ")");
  } else if (const auto* const function = std::get_if<syntax::FunctionTable>(&item.node)) {
    text = Function(*function);
  } else {
    text = Join(std::get<syntax::Join>(item.node), range);
  }
  Expose(item, range);
  return absl::StrCat(text, Alias(item, range), SampleText(printer_, item.sample.get()));
}

std::string QueryPrinter::RelationName(const Table& relation) const {
  bool visible = !options_.portable && options_.catalog->FindTable("", relation.name) == &relation;
  for (const Level* level = &level_; level->query != nullptr; level = level->outer)
    visible &=
        std::ranges::count(level->query->with, relation.name, &syntax::CommonTable::name) == 0;
  return visible ? QuoteIdentifier(relation.name) : QuoteQualified(relation.schema, relation.name);
}

std::string QueryPrinter::Function(const syntax::FunctionTable& function) {
  const size_t columns_read = level_.columns_read;
  const std::string text = TableCallText(printer_, function);
  const bool lateral = function.lateral || level_.columns_read != columns_read;
  return absl::StrCat(lateral ? "LATERAL " : "", text,
                      function.with_ordinality ? " WITH ORDINALITY" : "");
}

std::string QueryPrinter::Join(const syntax::Join& join, const Range& range) {
  constexpr const char* kWords[] = {"JOIN", "LEFT JOIN", "RIGHT JOIN", "FULL JOIN", "CROSS JOIN"};
  // A NATURAL JOIN without common columns has no condition.
  const bool unconditional = join.on == nullptr && range.using_names.empty();
  const syntax::Join::Kind kind = unconditional && join.kind == syntax::Join::Kind::kInner
                                      ? syntax::Join::Kind::kCross
                                      : join.kind;
  std::string text = FromItem(*join.left);
  const std::string right = FromItem(*join.right);
  const auto* const inner = std::get_if<syntax::Join>(&join.right->node);
  const bool enclosed = options_.pretty && inner != nullptr && inner->alias.empty();
  absl::StrAppend(&text, Clause(kWords[static_cast<size_t>(kind)], 4),
                  enclosed ? Parenthesized(right) : right);
  if (join.on != nullptr) {
    const std::string on = WithoutCast(printer_, *join.on);
    absl::StrAppend(&text, " ON ", options_.pretty ? on : Parenthesized(on));
  } else if (kind != syntax::Join::Kind::kCross) {
    text += unconditional ? " ON TRUE" : " USING " + NameList(range.using_names);
  }
  return options_.pretty && join.alias.empty() ? text : Parenthesized(text);
}

std::string QueryPrinter::Alias(const syntax::FromItem& item, const Range& range) const {
  const auto* const table = std::get_if<syntax::TableName>(&item.node);
  const auto* const function = std::get_if<syntax::FunctionTable>(&item.node);
  const bool lists_columns = range.renames_columns || function != nullptr;
  const bool implied = table != nullptr && table->alias.empty() && range.name == range.written;
  if (range.name.empty() || (implied && !lists_columns)) return "";
  std::vector<std::string> columns;
  for (size_t i = 0; lists_columns && i < range.columns.size(); ++i) {
    columns.push_back(QuoteIdentifier(range.columns[i].name));
    if (function == nullptr || function->column_types.empty()) continue;
    if (i < function->column_types.size()) {
      columns.back() += " " + CastName(*options_.catalog, function->column_types[i].resolved);
    } else {
      columns.pop_back();
    }
  }
  return absl::StrCat(" ", QuoteIdentifier(range.name),
                      columns.empty() ? "" : Parenthesized(absl::StrJoin(columns, ", ")));
}

void QueryPrinter::Expose(const syntax::FromItem& item, const Range& range) {
  const std::string name = range.name.empty() ? "" : QuoteIdentifier(range.name);
  printer_->columns[{item.range, syntax::ColumnKey::kWholeRow}] = {name, "", &level_};
  // A hidden column can be read by its name, but has no place in a list of aliases.
  if (const Table* const relation = RelationOf(*options_.catalog, item)) {
    printer_->columns[{item.range, kTableOidNumber}] = {name, "tableoid", &level_};
    for (const Column& column : relation->columns) {
      if (!column.hidden) continue;
      printer_->columns[{item.range, ColumnNumberOf(*relation, column)}] = {name, column.name,
                                                                            &level_};
    }
  }
  for (const syntax::RangeColumn& column : range.columns) {
    if (!name.empty() || column.key.range == item.range)
      printer_->columns[column.key] = {name, QuoteIdentifier(column.name), &level_};
  }
}

}  // namespace

std::string PrintQuery(Printer* printer, const Select& query, OutputNames names) {
  // On one line, the break takes away the blank between a parenthesis and SELECT.
  const std::string start = printer->one_line ? printer->Line() : "";
  return start + QueryPrinter(printer, &query, names).Print();
}

std::string PrintChange(Printer* printer, const syntax::ResolvedChange& change) {
  return QueryPrinter(printer, &change.clauses, {}).Change(change);
}

// Deep levels are indented less, and start again at the margin, so the text stays short.
std::string Printer::Line(int shift, int blanks) const {
  constexpr int kIndentMax = 40;
  const int wanted = std::max(indent + shift, 0);
  const int width = wanted < kIndentMax ? wanted : (wanted - kIndentMax) / 4 % kIndentMax;
  return kBreak + std::string(static_cast<size_t>(width + blanks), ' ');
}

}  // namespace sql::print
