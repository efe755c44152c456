#include "sql/engine/plan/bind/scope.h"

#include <algorithm>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/edit_distance.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

absl::Status AmbiguousColumn(std::string_view column, int position) {
  return SqlError(sqlstate::kAmbiguousColumn,
                  absl::StrCat("column reference \"", std::string(column), "\" is ambiguous"),
                  position);
}

const Scope::Column* MarkedAsRead(const Scope::Column* column) {
  if (column != nullptr && column->needed != nullptr) *column->needed = 1;
  return column;
}

}  // namespace

bool CanBeNamed(const Table& table, const Column& column) {
  return !column.is_index_expression() &&
         !(table.partitioning &&
           (column.id == table.partitioning->row_key || column.id == table.partitioning->extras));
}

void Scope::AddColumn(std::string_view name, Attribute attribute, bool in_star,
                      syntax::ColumnKey key) {
  if (key.column == 0) key.column = static_cast<uint32_t>(columns_.size() + 1);
  columns_.push_back({.name = name,
                      .attribute = attribute,
                      .table = static_cast<uint32_t>(tables_.size() - 1),
                      .in_star = in_star,
                      .range = tables_.back().name,
                      .key = key});
}

void Scope::TrackReads(const Table& relation, uint8_t* columns) {
  auto column = columns_.rbegin();
  for (size_t i = relation.columns.size(); i-- > 0;) {
    if (CanBeNamed(relation, relation.columns[i])) (column++)->needed = columns + i;
  }
}

void Scope::SetRange(uint32_t range) {
  for (TableEntry& table : tables_) {
    if (table.range == 0) table.range = range;
  }
  for (Column& column : columns_) {
    if (column.key.range == 0) column.key.range = range;
  }
}

void Scope::KeepOnly(const std::vector<syntax::RangeColumn>& columns) {
  const std::vector<Column> all = std::exchange(columns_, {});
  for (const auto& [key, name] : columns) {
    const auto found = std::ranges::find(all, key, &Column::key);
    if (found != all.end()) columns_.emplace_back(*found).name = name;
  }
}

void Scope::RemoveFromStar(size_t count) {
  for (auto column = columns_.rbegin(); count > 0; ++column) {
    if (std::exchange(column->in_star, false)) --count;
  }
}

void Scope::SetPresence(Attribute presence) {
  for (TableEntry& table : tables_) table.presence = table.presence.value_or(presence);
}

absl::Status Scope::Append(const Scope& other, int position) {
  const uint32_t tables = static_cast<uint32_t>(tables_.size());
  for (const TableEntry& table : other.tables_) {
    const bool taken =
        std::any_of(tables_.begin(), tables_.begin() + tables, [&](const auto& mine) {
          return !mine.name.empty() && mine.name == table.name && mine.schema == table.schema;
        });
    if (taken) {
      return SqlError(
          sqlstate::kDuplicateAlias,
          absl::StrCat("table name \"", std::string(table.name), "\" specified more than once"),
          position);
    }
    tables_.push_back(table);
  }
  for (Column column : other.columns_) {
    if (column.table != kNoTable) column.table += tables;
    columns_.push_back(column);
  }
  return absl::OkStatus();
}

void Scope::AppendQualified(const Scope& other) {
  const uint32_t tables = static_cast<uint32_t>(tables_.size());
  tables_.insert(tables_.end(), other.tables_.begin(), other.tables_.end());
  for (Column column : other.columns_) {
    if (!column.in_star) continue;
    column.table += tables;
    column.alone = false;
    column.in_star = false;
    columns_.push_back(column);
  }
}

void Scope::Merge(const Column& merged, const Column& left, const Column& right, size_t place) {
  for (Column& column : columns_) {
    const auto is = [&column](const Column& side) {
      return column.name == side.name && column.attribute == side.attribute;
    };
    if (is(left) || is(right)) {
      column.alone = false;
      column.in_star = false;
    }
  }
  columns_.insert(columns_.begin() + static_cast<ptrdiff_t>(place), merged);
}

absl::Status Scope::NameMerged(std::string_view alias, size_t count, int position) {
  Scope named;
  named.AddTable({.name = alias});
  for (size_t i = 0; i < count; ++i) {
    named.AddColumn(columns_[i].name, columns_[i].attribute, /*in_star=*/false, columns_[i].key);
    named.columns_.back().alone = false;
  }
  return Append(named, position);
}

absl::StatusOr<const Scope::Column*> Scope::FindHere(std::string_view column, int position) const {
  const Column* found = nullptr;
  for (const Column& candidate : columns_) {
    if (!candidate.alone || candidate.name != column) continue;
    if (found != nullptr) return AmbiguousColumn(column, position);
    found = &candidate;
  }
  return MarkedAsRead(found);
}

bool Scope::HasAnyOf(const AttributeSet& attributes) const {
  return std::any_of(columns_.begin(), columns_.end(),
                     [&](const Column& column) { return attributes.Has(column.attribute); });
}

absl::StatusOr<const Scope::Column*> Scope::Find(const syntax::Name& name, int position) const {
  if (name.size() > 1) return FindQualified(name, position);
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    ASSIGN_OR_RETURN(const Column* const found, scope->FindHere(name[0], position));
    if (found != nullptr) return found;
  }
  return NoSuchColumn(name[0], position);
}

absl::StatusOr<const Scope::Column*> Scope::FindQualified(const syntax::Name& name,
                                                          int position) const {
  const std::string& column = name.back();
  const std::string& table = name[name.size() - 2];
  const std::string_view schema = name.size() > 2 ? name[name.size() - 3] : std::string_view();
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    const std::optional<uint32_t> place = scope->FindTable(schema, table);
    if (!place.has_value()) continue;
    const Column* found = nullptr;
    for (const Column& candidate : scope->columns_) {
      if (candidate.table != *place || candidate.name != column) continue;
      if (found != nullptr) return AmbiguousColumn(column, position);
      found = &candidate;
    }
    if (found != nullptr) return MarkedAsRead(found);
    return SqlError(sqlstate::kUndefinedColumn,
                    absl::StrCat("column ", table, ".", column, " does not exist"), position);
  }
  return NoSuchTable(table, position);
}

const Scope::TableEntry* Scope::FindRange(const syntax::Name& name) const {
  const std::string_view schema = name.size() > 1 ? name[name.size() - 2] : std::string_view();
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    if (const auto place = scope->FindTable(schema, name.back())) return &scope->tables_[*place];
  }
  return nullptr;
}

absl::Status Scope::CheckUnambiguous(absl::Span<const std::string> table, int position) const {
  if (table.size() != 1) return absl::OkStatus();
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    const auto matches = std::ranges::count(scope->tables_, table[0], &TableEntry::name);
    if (matches == 1) break;
    if (matches > 1)
      return SqlError("42P09", absl::StrCat("table reference \"", table[0], "\" is ambiguous"),
                      position);
  }
  return absl::OkStatus();
}

const Scope::Column* Scope::Find(const syntax::ColumnKey& key) const {
  const auto found = std::ranges::find(columns_, key, &Column::key);
  if (found != columns_.end()) return MarkedAsRead(&*found);
  return outer_ == nullptr ? nullptr : outer_->Find(key);
}

const Scope::TableEntry* Scope::FindRange(uint32_t range) const {
  const auto found = std::ranges::find(tables_, range, &TableEntry::range);
  if (found != tables_.end()) return &*found;
  return outer_ == nullptr ? nullptr : outer_->FindRange(range);
}

std::vector<Scope::Column> Scope::ColumnsOf(const TableEntry& table) const {
  std::vector<Column> columns;
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    // table.* includes the table's columns that USING has merged.
    std::ranges::copy_if(scope->columns_, std::back_inserter(columns), [&](const Column& column) {
      return column.table != kNoTable && &scope->tables_[column.table] == &table &&
             (column.in_star || !column.alone);
    });
  }
  for (const Column& column : columns) MarkedAsRead(&column);
  return columns;
}

std::optional<uint32_t> Scope::FindTable(std::string_view schema, std::string_view name) const {
  for (uint32_t i = 0; i < tables_.size(); ++i) {
    if (tables_[i].name == name && (schema.empty() || tables_[i].schema == schema)) return i;
  }
  return std::nullopt;
}

absl::StatusOr<std::vector<Scope::Column>> Scope::Star(const syntax::Name& table,
                                                       int position) const {
  std::vector<Column> columns;
  if (table.empty()) {
    if (tables_.empty()) {
      return SqlError(sqlstate::kSyntaxError, "SELECT * with no tables specified is not valid",
                      position);
    }
    std::copy_if(columns_.begin(), columns_.end(), std::back_inserter(columns),
                 [](const Column& column) { return column.in_star; });
    for (const Column& column : columns) MarkedAsRead(&column);
    return columns;
  }
  if (const TableEntry* const range = FindRange(table)) return ColumnsOf(*range);
  return NoSuchTable(table.back(), position);
}

absl::Status Scope::NoSuchColumn(std::string_view column, int position) const {
  ErrorReport report{.sqlstate = sqlstate::kUndefinedColumn,
                     .message = absl::StrCat("column \"", std::string(column), "\" does not exist"),
                     .position = position};
  // Like PostgreSQL, suggest a column whose name is similar enough and closer than all others.
  const size_t most = std::min<size_t>(3, column.size() / 2);
  size_t nearest = most + 1;
  const Column* meant = nullptr;
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    for (const Column& candidate : scope->columns_) {
      if (candidate.table == kNoTable || (!candidate.in_star && candidate.alone)) continue;
      const size_t distance = runtime::EditDistance(column, candidate.name, most);
      if (distance > most || distance > nearest) continue;
      meant = distance == nearest ? nullptr : &candidate;
      nearest = distance;
      if (meant == nullptr) continue;
      report.hint = absl::StrCat("Perhaps you meant to reference the column \"",
                                 std::string(scope->tables_[candidate.table].name), ".",
                                 std::string(candidate.name), "\".");
    }
  }
  if (meant == nullptr) report.hint.clear();
  return SqlError(std::move(report));
}

absl::Status Scope::NoSuchTable(std::string_view table, int position) const {
  const std::string name(table);
  for (const Scope* scope = this; scope != nullptr; scope = scope->outer_) {
    for (const TableEntry& entry : scope->tables_) {
      if (entry.hidden != table) continue;
      return SqlError({.sqlstate = sqlstate::kUndefinedTable,
                       .message = absl::StrCat(
                           "invalid reference to FROM-clause entry for table \"", name, "\""),
                       .hint = absl::StrCat("Perhaps you meant to reference the table alias \"",
                                            std::string(entry.name), "\"."),
                       .position = position});
    }
  }
  return SqlError(sqlstate::kUndefinedTable,
                  absl::StrCat("missing FROM-clause entry for table \"", name, "\""), position);
}

}  // namespace sql
