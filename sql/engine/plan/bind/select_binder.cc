#include "sql/engine/plan/bind/select_binder.h"

#include <algorithm>
#include <iterator>
#include <numeric>
#include <string>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/resolver/collations.h"
#include "sql/engine/plan/bind/operator_binder.h"
#include "sql/engine/plan/bind/row_identity.h"
#include "sql/engine/plan/placement.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

using logical::RelationPtr;

// Collects the tables of FROM, including those in its subqueries.
void CollectScans(RelationPtr* relation, std::vector<logical::Scan*>* scans) {
  if (auto* scan = logical::As<logical::Scan>(*relation)) {
    if (scan->table.table->kind == Table::Kind::kStored) scans->push_back(scan);
  } else if (auto* apply = logical::As<logical::Apply>(*relation)) {
    CollectScans(&apply->input, scans);
  } else if (auto* join = logical::As<logical::Join>(*relation)) {
    for (RelationPtr& input : join->inputs) CollectScans(&input, scans);
  } else if (auto* pair = logical::As<logical::PairJoin>(*relation)) {
    CollectScans(&pair->left, scans);
    CollectScans(&pair->right, scans);
  } else if (auto* extend = logical::As<logical::Extend>(*relation)) {
    CollectScans(&extend->input, scans);
  } else if (auto* sort = logical::As<logical::Sort>(*relation)) {
    CollectScans(&sort->input, scans);
  } else if (auto* limit = logical::As<logical::Limit>(*relation)) {
    CollectScans(&limit->input, scans);
  } else if (auto* with = logical::As<logical::With>(*relation)) {
    CollectScans(&with->input, scans);
  } else if (auto* locks = logical::As<logical::LockRows>(*relation)) {
    if (locks->wait != LockRowsPlan::Wait::kSkip) CollectScans(&locks->input, scans);
  }
}

// Leaves out the tables of inlined functions, which no locking clause or cursor reaches.
std::vector<logical::Scan*> ScansOfFrom(const Binding& binding, RelationPtr* relation) {
  std::vector<logical::Scan*> scans;
  CollectScans(relation, &scans);
  std::erase_if(scans, [&binding](const logical::Scan* scan) {
    return binding.Info(scan->table.first).in_function;
  });
  return scans;
}

// Returns the lock of the locking clause. SERIALIZABLE reads no row under less than a shared one.
RowLock LockOfClause(const syntax::Select& select, Isolation isolation) {
  using Locking = syntax::Select::Locking;
  if (select.locking == Locking::kUpdate) return RowLock::kDelete;
  if (select.locking == Locking::kNoKeyUpdate) return RowLock::kExclusive;
  return select.locking == Locking::kKeyShare && isolation != Isolation::kSerializable
             ? RowLock::kExistence
             : RowLock::kShared;
}

RowLock WithoutWaiting(RowLock lock) {
  return lock == RowLock::kExclusive ? RowLock::kExclusiveNoWait : RowLock::kSharedNoWait;
}

// Whether the scans take the locks of the locking clause as they read.
bool LocksInScans(const syntax::Select& select, Isolation isolation) {
  return isolation == Isolation::kSerializable &&
         select.lock_wait != syntax::Select::LockWait::kSkip;
}

// Returns the lock that the LockRows step of the locking clause takes on each row. Scans take no
// delete locks, because those would keep new children from rows that the query does not return.
RowLock RowLockOf(const syntax::Select& select, Isolation isolation) {
  const RowLock lock = LockOfClause(select, isolation);
  return LocksInScans(select, isolation) && lock != RowLock::kDelete ? RowLock::kNone : lock;
}

LockRowsPlan::Wait LockWaitOf(const syntax::Select& select) {
  if (select.lock_wait == syntax::Select::LockWait::kWait) return LockRowsPlan::Wait::kWait;
  return select.lock_wait == syntax::Select::LockWait::kSkip ? LockRowsPlan::Wait::kSkip
                                                             : LockRowsPlan::Wait::kError;
}

// Whether the locking clause may return a newer version of a row than the scan has found.
bool TakesNewerVersions(const syntax::Select& select, Isolation isolation) {
  return isolation == Isolation::kReadCommitted &&
         select.locking != syntax::Select::Locking::kNone &&
         select.locking != syntax::Select::Locking::kKeyShare;
}

// Makes xmin describe that version.
void LockForXmin(const syntax::Select& select, const Scope& scope, Binding* binding) {
  if (!TakesNewerVersions(select, binding->isolation())) return;
  for (const Scope::TableEntry& range : scope.tables()) {
    if (HasStoredRows(range) &&
        (select.locked_names.empty() || std::ranges::count(select.locked_names, range.name) > 0))
      binding->row_versions().locked[range.first] = LockOfClause(select, binding->isolation());
  }
}

absl::Status CheckXminIsLocked(const syntax::Select& select,
                               const std::vector<TableColumns>& tables, Binding* binding) {
  for (const TableColumns& table : tables) {
    if (TakesNewerVersions(select, binding->isolation()) &&
        binding->row_versions().read_plainly.Has(table.first))
      return NotSupported("xmin in this part of a query that locks rows at READ COMMITTED");
  }
  return absl::OkStatus();
}

}  // namespace

absl::StatusOr<Query> SelectBinder::Bind() {
  const std::vector<std::string> all;
  const std::vector<std::string>* const locked =
      std::exchange(binding_.access().locks_next_query, false) ? &all
      : select_.locking != syntax::Select::Locking::kNone      ? &select_.locked_names
                                                               : nullptr;
  ASSIGN_OR_RETURN(From from, BindFrom(&binding_, select_.from, outer_, with_, locked,
                                       /*for_grouping_sets=*/!select_.grouping.empty()));
  found_.share_subqueries =
      select_.distinct || !select_.distinct_on.empty() || select_.has_group_by();
  scope_ = std::move(from.scope);
  relation_ = std::move(from.relation);
  LockForXmin(select_, scope_, &binding_);
  ASSIGN_OR_RETURN(
      columns_,
      BindItems(&binding_, scope_, select_.items,
                {.name = "SELECT", .aggregates = true, .windows = true, .row_functions = true},
                &found_));
  std::vector<TableColumns> tables = LockTables();
  if (select_.where != nullptr) {
    ASSIGN_OR_RETURN(relation_,
                     BindWhere(&binding_, scope_, *select_.where, kWhere, std::move(relation_)));
  }
  RETURN_IF_ERROR(BindKeys());
  RETURN_IF_ERROR(CheckXminIsLocked(select_, tables, &binding_));
  if (binding_.cursor().query == &select_) AddCursorKeys();
  RETURN_IF_ERROR(Group());
  RETURN_IF_ERROR(CheckDistinct());
  AddWindows();
  if (!SortsBeforeRowFunctions()) RETURN_IF_ERROR(AddRowFunctions());
  if (OnlyDistinctRows()) {
    RETURN_IF_ERROR(ResolveUnknown(&binding_, &columns_));
    for (const Query::Column& column : columns_)
      RETURN_IF_ERROR(CheckComparable(*column.value, "equality"));
    Deduplicate();
  }
  if (!order_.empty() || !distinct_on_.empty()) Sort();
  if (!tables.empty()) {
    relation_ =
        logical::Make(logical::LockRows{.input = std::move(relation_),
                                        .tables = std::move(tables),
                                        .lock = RowLockOf(select_, binding_.isolation()),
                                        .wait = LockWaitOf(select_),
                                        .skips_own_changes = binding_.cursor().query != nullptr});
  }
  RETURN_IF_ERROR(AddRowFunctions());
  if (select_.offset != nullptr) ComputeEffects();
  std::vector<ExpressionPtr> ties;
  for (size_t i = 0; select_.with_ties && i < order_.size(); ++i)
    ties.push_back(ValueOf(order_[i]));
  ASSIGN_OR_RETURN(relation_,
                   BindLimit(&binding_, select_, scope_, std::move(relation_), std::move(ties)));
  // Subqueries of the select list run only for the rows that remain after LIMIT.
  relation_ = ApplySubqueries(std::move(relation_), std::move(found_.subqueries));
  return Query{.relation = std::move(relation_), .columns = std::move(columns_)};
}

std::vector<TableColumns> SelectBinder::LockTables() {
  using Wait = syntax::Select::LockWait;
  if (select_.locking == syntax::Select::Locking::kNone) return {};
  binding_.LocksRows();
  const RowLock of_clause = LockOfClause(select_, binding_.isolation());
  const RowLock lock = of_clause == RowLock::kDelete ? RowLock::kExclusive : of_clause;
  std::vector<TableColumns> tables;
  for (logical::Scan* const scan : ScansOfFrom(binding_, &relation_)) {
    // A table that OF does not name is read as in any other query.
    const auto left_out = [&](const Scope::Column& column) {
      return scan->table.Has(column.attribute) && column.table != Scope::kNoTable &&
             std::ranges::count(select_.locked_names, column.range) == 0;
    };
    if (!select_.locked_names.empty() && std::ranges::any_of(scope_.columns(), left_out)) continue;
    if (!relation_->attributes.Has(scan->table.first)) continue;
    // A condition on xmin would wait for the row.
    if (select_.lock_wait != Wait::kWait) binding_.row_versions().locked.erase(scan->table.first);
    const bool in_scan = LocksInScans(select_, binding_.isolation());
    if (!in_scan || lock != of_clause || binding_.cursor().query != nullptr)
      tables.push_back(scan->table);
    if (!in_scan) {
      if (binding_.isolation() == Isolation::kSerializable) scan->lock = RowLock::kNone;
      binding_.CountVolatileCall();  // A second run would find other rows.
    } else {
      scan->lock = select_.lock_wait == Wait::kError ? WithoutWaiting(lock) : lock;
    }
  }
  return tables;
}

// --- Keys: output columns by position, name or expression ---

absl::Status SelectBinder::BindKeys() {
  if (select_.having != nullptr) {
    ExpressionBinder binder(&binding_, &scope_, {.name = "HAVING", .aggregates = true}, &found_);
    ASSIGN_OR_RETURN(having_, binder.BindCondition(*select_.having));
  }
  for (const syntax::OrderBy& order : select_.order_by) {
    ASSIGN_OR_RETURN(Key key, BindKey(*order.expression, "ORDER BY"));
    key.order = {.descending = order.descending,
                 .nulls_first = order.nulls_first.value_or(order.descending)};
    RETURN_IF_ERROR(CheckComparable(*ValueOf(key), "ordering"));
    RETURN_IF_ERROR(CheckOrderOperator(&binding_, order, ValueOf(key)));
    order_.push_back(std::move(key));
  }
  for (const syntax::ExpressionPtr& expression : select_.distinct_on) {
    ASSIGN_OR_RETURN(Key key, BindKey(*expression, "DISTINCT ON"));
    RETURN_IF_ERROR(CheckComparable(*ValueOf(key), "equality"));
    distinct_on_.push_back(std::move(key));
  }
  return absl::OkStatus();
}

// As in PostgreSQL, only FOR UPDATE or FOR SHARE makes a join updatable.
void SelectBinder::AddCursorKeys() {
  if (select_.distinct || select_.has_group_by() || having_ != nullptr ||
      !found_.aggregates.empty() ||
      (scope_.tables().size() > 1 && select_.locking == syntax::Select::Locking::kNone)) {
    return;
  }
  std::vector<Scope::TableEntry> ranges = scope_.tables();
  std::vector<logical::Scan*> scans = ScansOfFrom(binding_, &relation_);
  std::erase_if(scans, [this](const logical::Scan* scan) {
    return !relation_->attributes.Has(scan->table.first);
  });
  if (scans.size() > 1 && select_.locking == syntax::Select::Locking::kNone) scans.clear();
  // The tables behind views and subqueries count too, unless FROM itself names them.
  for (const logical::Scan* const scan : scans) {
    const TableColumns& read = scan->table;
    if (std::ranges::count(scope_.tables(), read.table, &Scope::TableEntry::relation) == 0)
      ranges.push_back({.name = {}, .relation = read.table, .first = read.first});
  }
  for (const Scope::TableEntry& range : ranges) {
    if (!HasStoredRows(range)) continue;
    const std::vector<ExpressionPtr> key = IdentityOfRow(binding_, range);
    for (const ExpressionPtr& value : key) columns_.push_back({"ctid", value});
    binding_.cursor().keys.emplace_back(range.relation, key.size());
  }
}

absl::StatusOr<SelectBinder::Key> SelectBinder::BindKey(const syntax::Expression& expression,
                                                        const char* clause) {
  ASSIGN_OR_RETURN(const std::optional<size_t> column,
                   FindOutputColumn(columns_, expression, clause));
  if (column.has_value()) return Key{.expression = nullptr, .column = *column};
  ExpressionBinder binder(&binding_, &scope_,
                          {.name = clause,
                           .aggregates = true,
                           .windows = true,
                           .row_functions = true,
                           .may_repeat_output = true},
                          &found_);
  ASSIGN_OR_RETURN(ExpressionPtr bound, binder.Bind(expression));
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (Alike(*columns_[i].value, *bound)) return Key{.expression = nullptr, .column = i};
  }
  return Key{.expression = std::move(bound)};
}

// --- Groups ---

absl::StatusOr<ExpressionPtr> SelectBinder::BindGroup(const syntax::Expression& expression) {
  // Unlike ORDER BY, GROUP BY prefers an input column to an output column of the same name.
  const auto* const name = std::get_if<syntax::ColumnName>(&expression.node);
  bool of_from = false;
  if (name != nullptr && name->name.size() == 1) {
    ASSIGN_OR_RETURN(const Scope::Column* const here,
                     scope_.FindHere(name->name[0], expression.position));
    of_from = here != nullptr;
  }
  if (!of_from) {
    ASSIGN_OR_RETURN(const std::optional<size_t> column,
                     FindOutputColumn(columns_, expression, "GROUP BY"));
    if (column.has_value()) return GroupOfOutput(*column);
  }
  ExpressionBinder binder(&binding_, &scope_, {.name = "GROUP BY", .row_functions = true}, &found_);
  return binder.Bind(expression);
}

// Grouping sets tell two outputs apart even if they have the same expression.
ExpressionPtr SelectBinder::GroupOfOutput(size_t column) {
  ExpressionPtr& value = columns_[column].value;
  const auto is_twin = [&](size_t other) {
    return other != column && Alike(*columns_[other].value, *value);
  };
  if (!select_.grouping.empty() && std::ranges::any_of(grouped_outputs_, is_twin) &&
      relation_->attributes.HasAll(AttributesOf(*value))) {
    const Attribute copy = binding_.Add(columns_[column].name, value->type);
    relation_ =
        logical::Make(logical::Extend{.input = std::move(relation_), .columns = {{copy, value}}});
    value = binding_.Ref(copy);
  }
  grouped_outputs_.push_back(column);
  return value;
}

absl::Status SelectBinder::CheckGroup(const Expression& group, int position) const {
  const AttributeSet used = DependenciesOf(found_, AttributesOf(group));
  const auto is_used = [&](const auto& call) { return used.Has(call.result); };
  if (std::any_of(found_.aggregates.begin(), found_.aggregates.end(), is_used))
    return SqlError(sqlstate::kGroupingError, "aggregate functions are not allowed in GROUP BY",
                    position);
  if (std::any_of(found_.windows.begin(), found_.windows.end(), is_used))
    return SqlError("42P20", "window functions are not allowed in GROUP BY", position);
  return absl::OkStatus();
}

absl::StatusOr<std::vector<ExpressionPtr>> SelectBinder::BindGroups() {
  std::vector<ExpressionPtr> groups;
  for (const syntax::ExpressionPtr& expression : select_.group_by) {
    ASSIGN_OR_RETURN(ExpressionPtr group, BindGroup(*expression));
    RETURN_IF_ERROR(CheckGroup(*group, expression->position));
    RETURN_IF_ERROR(CheckComparable(*group, "equality"));
    groups.push_back(std::move(group));
  }
  return groups;
}

absl::Status SelectBinder::Group() {
  if (!select_.has_group_by() && having_ == nullptr && found_.aggregates.empty())
    return absl::OkStatus();
  for (const Scope::TableEntry& table : scope_.tables()) {
    if (!table.working_table || found_.aggregates.empty()) continue;
    return SqlError("42P19",
                    "aggregate functions are not allowed in a recursive query's recursive term",
                    select_.position);
  }
  ASSIGN_OR_RETURN(const std::vector<ExpressionPtr> groups, BindGroups());
  const AttributeSet below = DependenciesOf(found_, AttributesOf(groups));
  Grouping::Derived derived;
  for (const logical::Subquery& subquery : found_.subqueries) {
    if (below.Has(subquery.result)) derived.emplace(subquery.result, OuterAttributesOf(subquery));
  }
  ASSIGN_OR_RETURN(relation_, PlaceRowFunctions(&binding_, std::move(relation_), below, &found_));
  relation_ = PlaceSubqueries(std::move(relation_), below, &found_);
  Grouping grouping(&binding_, relation_.get(), std::move(derived));
  RETURN_IF_ERROR(grouping.AddKeys(select_, groups));
  RETURN_IF_ERROR(grouping.TakeCalls(std::exchange(found_.aggregates, {})));
  RETURN_IF_ERROR(RegroupAll(&grouping));
  relation_ = std::move(grouping).Apply(
      ApplySubqueries(std::move(relation_), std::move(found_.below_aggregates)));
  if (having_ != nullptr) {
    relation_ = PlaceSubqueries(std::move(relation_), AttributesOf(*having_), &found_);
    relation_ = Filter(std::move(relation_), {std::move(having_)});
  }
  return absl::OkStatus();
}

absl::Status SelectBinder::RegroupAll(Grouping* grouping) {
  for (Query::Column& column : columns_) RETURN_IF_ERROR(grouping->Regroup(&column.value));
  RETURN_IF_ERROR(grouping->Regroup(&having_));
  for (std::vector<Key>* keys : {&order_, &distinct_on_}) {
    for (Key& key : *keys) RETURN_IF_ERROR(grouping->Regroup(&key.expression));
  }
  for (logical::Window::Call& call : found_.windows) {
    RETURN_IF_ERROR(grouping->Regroup(&call.plan.arguments));
    RETURN_IF_ERROR(grouping->Regroup(&call.plan.partition_by));
    RETURN_IF_ERROR(grouping->Regroup(&call.plan.order_by));
    RETURN_IF_ERROR(grouping->Regroup(&call.plan.bounds));
    RETURN_IF_ERROR(grouping->Regroup(&call.plan.filter));
  }
  for (logical::FunctionScan& function : found_.row_functions)
    RETURN_IF_ERROR(grouping->Regroup(&function.arguments));
  for (const logical::Subquery& subquery : found_.subqueries)
    RETURN_IF_ERROR(grouping->Check(OuterAttributesOf(subquery)));
  return absl::OkStatus();
}

// --- Windows and set-returning functions ---

void SelectBinder::AddWindows() {
  if (found_.windows.empty()) return;
  AttributeSet used;
  for (const logical::Window::Call& call : found_.windows) {
    used.AddAll(AttributesOf(call.plan.arguments));
    used.AddAll(AttributesOf(call.plan.partition_by));
    used.AddAll(AttributesOf(call.plan.bounds));
    if (call.plan.filter != nullptr) AddAttributes(*call.plan.filter, &used);
    for (const SortKey& key : call.plan.order_by) AddAttributes(*key.expression, &used);
  }
  relation_ = PlaceSubqueries(std::move(relation_), used, &found_);
  relation_ = logical::Make(
      logical::Window{.input = std::move(relation_), .calls = std::move(found_.windows)});
}

absl::Status SelectBinder::AddRowFunctions() {
  if (found_.row_functions.empty()) return absl::OkStatus();
  ASSIGN_OR_RETURN(relation_, PlaceRowFunctions(&binding_, std::move(relation_),
                                                RowFunctionColumns(found_), &found_));
  return absl::OkStatus();
}

// As in PostgreSQL, ORDER BY and DISTINCT ON run before set-returning functions unless a key
// depends on one.
bool SelectBinder::SortsBeforeRowFunctions() const {
  return !order_.empty() && !OnlyDistinctRows() &&
         !DependenciesOf(found_, KeyAttributes()).HasAnyOf(RowFunctionColumns(found_));
}

AttributeSet SelectBinder::KeyAttributes() const {
  AttributeSet used;
  for (const std::vector<Key>* keys : {&order_, &distinct_on_}) {
    for (const Key& key : *keys) AddAttributes(*ValueOf(key), &used);
  }
  return used;
}

// --- DISTINCT and ORDER BY ---

absl::Status SelectBinder::CheckDistinct() const {
  if (OnlyDistinctRows()) {
    for (size_t i = 0; i < order_.size(); ++i) {
      if (order_[i].expression == nullptr) continue;
      return SqlError(sqlstate::kInvalidColumnReference,
                      "for SELECT DISTINCT, ORDER BY expressions must appear in select list",
                      select_.order_by[i].expression->position);
    }
  }
  std::vector<Key> unsorted = distinct_on_;
  for (size_t i = 0; i < order_.size() && !unsorted.empty(); ++i) {
    const auto is_key = [&](const Key& on) { return Alike(*ValueOf(on), *ValueOf(order_[i])); };
    std::erase_if(unsorted, is_key);
    if (std::any_of(distinct_on_.begin(), distinct_on_.end(), is_key)) continue;
    return SqlError(sqlstate::kInvalidColumnReference,
                    "SELECT DISTINCT ON expressions must match initial ORDER BY expressions",
                    select_.order_by[i].expression->position);
  }
  return CheckLocking();
}

absl::Status SelectBinder::CheckLocking() const {
  if (select_.locking == syntax::Select::Locking::kNone) return absl::OkStatus();
  const char* const with = select_.distinct || !distinct_on_.empty() ? "DISTINCT clause"
                           : select_.has_group_by()                  ? "GROUP BY clause"
                           : select_.having != nullptr               ? "HAVING clause"
                           : logical::As<logical::Aggregation>(relation_) != nullptr
                               ? "aggregate functions"
                               : nullptr;
  if (with == nullptr) return absl::OkStatus();
  const bool updates = select_.locking >= syntax::Select::Locking::kNoKeyUpdate;
  return SqlError(sqlstate::kFeatureNotSupported, absl::StrCat(updates ? "FOR UPDATE" : "FOR SHARE",
                                                               " is not allowed with ", with));
}

void SelectBinder::Compute(const std::vector<size_t>& columns) {
  AttributeSet used;
  std::vector<logical::Computed> computed;
  for (const size_t i : columns) {
    ExpressionPtr& value = columns_[i].value;
    AddAttributes(*value, &used);
    if (As<ColumnRef>(value) != nullptr || IsConstant(value)) continue;
    const Attribute attribute = binding_.Add(columns_[i].name, value->type);
    computed.push_back({.attribute = attribute, .value = std::move(value)});
    value = binding_.Ref(attribute);
  }
  relation_ = PlaceSubqueries(std::move(relation_), used, &found_);
  if (computed.empty()) return;
  relation_ =
      logical::Make(logical::Extend{.input = std::move(relation_), .columns = std::move(computed)});
}

// As in PostgreSQL, calls such as nextval() also run for the rows that OFFSET skips.
void SelectBinder::ComputeEffects() {
  std::vector<size_t> columns;
  for (size_t i = 0; i < columns_.size(); ++i) {
    if (HasEffects(columns_[i].value)) columns.push_back(i);
  }
  Compute(columns);
}

void SelectBinder::Deduplicate() {
  std::vector<size_t> all(columns_.size());
  std::iota(all.begin(), all.end(), size_t{0});
  Compute(all);
  logical::Distinct distinct{.input = std::move(relation_), .keys = {}};
  for (const Query::Column& column : columns_) {
    if (!IsConstant(column.value)) distinct.keys.push_back(column.value);
  }
  // If all columns are constant, all rows are duplicates.
  if (distinct.keys.empty()) distinct.keys.push_back(MakeConstant(kBooleanType, Datum(true)));
  relation_ = logical::Make(std::move(distinct));
}

// DISTINCT ON and WITH TIES must see the value of a key that ORDER BY has seen.
void SelectBinder::ComputeVolatileKeys() {
  std::vector<logical::Computed> computed;
  for (std::vector<Key>* keys : {&order_, &distinct_on_}) {
    for (Key& key : *keys) {
      if (key.expression == nullptr || !IsVolatile(key.expression)) continue;
      auto same = std::ranges::find_if(computed, [&](const logical::Computed& other) {
        return Alike(*other.value, *key.expression);
      });
      if (same == computed.end())
        same = computed.insert(same, {binding_.Add("key", key.expression->type), key.expression});
      key.expression = binding_.Ref(same->attribute);
    }
  }
  if (computed.empty()) return;
  relation_ =
      logical::Make(logical::Extend{.input = std::move(relation_), .columns = std::move(computed)});
}

void SelectBinder::Sort() {
  relation_ = PlaceSubqueries(std::move(relation_), KeyAttributes(), &found_);
  std::vector<size_t> named;
  for (const std::vector<Key>* keys : {&order_, &distinct_on_}) {
    for (const Key& key : *keys) {
      if (key.expression == nullptr) named.push_back(key.column);
    }
  }
  Compute(named);
  // Without ORDER BY, PostgreSQL computes the whole select list before DISTINCT ON.
  if (order_.empty()) ComputeEffects();
  if (!distinct_on_.empty() || select_.with_ties) ComputeVolatileKeys();
  logical::Sort sort;
  for (const Key& key : order_) {
    if (IsConstant(ValueOf(key))) continue;
    sort.keys.push_back({InDefaultOrder(binding_.catalog(), ValueOf(key)), key.order});
  }
  if (!sort.keys.empty()) {
    sort.input = std::move(relation_);
    relation_ = logical::Make(std::move(sort));
  }
  if (distinct_on_.empty()) return;
  logical::Distinct distinct{.input = std::move(relation_), .keys = {}};
  for (const Key& key : distinct_on_) distinct.keys.push_back(ValueOf(key));
  relation_ = logical::Make(std::move(distinct));
}

absl::StatusOr<RelationPtr> BindLimit(Binding* binding, const syntax::Select& select,
                                      const Scope& scope, RelationPtr relation,
                                      std::vector<ExpressionPtr> ties) {
  if (select.limit == nullptr && select.offset == nullptr) return relation;
  Found found;
  const auto to_count = [&](const syntax::ExpressionPtr& expression,
                            const char* name) -> absl::StatusOr<ExpressionPtr> {
    if (expression == nullptr) return ExpressionPtr();
    ExpressionBinder binder(binding, &scope, {.name = name}, &found);
    ASSIGN_OR_RETURN(ExpressionPtr bound, binder.Bind(*expression));
    if (scope.HasAnyOf(DependenciesOf(found, AttributesOf(*bound)))) {
      return SqlError(sqlstate::kInvalidColumnReference,
                      absl::StrCat("argument of ", name, " must not contain variables"),
                      expression->position);
    }
    return binding->resolver().Cast(std::move(bound), kBigintType, CastContext::kAssignment,
                                    expression->position);
  };
  ASSIGN_OR_RETURN(ExpressionPtr count, to_count(select.limit, "LIMIT"));
  ASSIGN_OR_RETURN(ExpressionPtr offset, to_count(select.offset, "OFFSET"));
  relation = logical::Make(logical::Limit{.input = std::move(relation),
                                          .count = std::move(count),
                                          .offset = std::move(offset),
                                          .ties = std::move(ties)});
  if (found.subqueries.empty()) return relation;
  return logical::Make(
      logical::PairJoin{.kind = JoinKind::kInner,
                        .left = ApplySubqueries(logical::OneRow(), std::move(found.subqueries)),
                        .right = std::move(relation),
                        .conditions = {}});
}

}  // namespace sql
