#include "sql/engine/define/tables/row_work.h"

#include <algorithm>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/define/errors.h"
#include "sql/engine/types/type_definition.h"

namespace sql::define {
namespace {

// Whether the rows are known to satisfy the check.
bool WasValid(const Check& check, const Table& old) {
  for (size_t i = 0; i < old.checks.size(); ++i) {
    if (OidOfCheck(old, i) == check.oid) return old.checks[i].validated;
  }
  return false;
}

bool WasValid(const ForeignKey& key, const Table& old) {
  return std::ranges::any_of(old.foreign_keys, [&key](const ForeignKey& each) {
    return each.oid == key.oid && each.validated;
  });
}

void DeriveTableWork(const Table& old, const Table& table, RowWork* work) {
  const bool emptied = !work->rewrite && table.primary().id != old.primary().id;
  if (emptied || work->keeps_values) return;
  std::erase_if(work->new_values,
                [&table](const auto& entry) { return !table.FindColumn(entry.first); });
  for (const Index& index : table.indexes) {
    if (!work->rewrite && old.FindIndex(index.id) == nullptr) work->fill.push_back(index.id);
  }
  for (const Column& column : table.columns) {
    const std::optional<size_t> before = old.FindColumn(column.id);
    const bool known = before ? old.columns[*before].not_null : !column.missing.is_null();
    if (column.not_null && (!known || work->rewrite)) work->not_null.push_back(column.id);
  }
  // A rewrite that only copies the rows tests no valid check again, which may read the clock.
  const auto is_computed = [](const Column& column) {
    return column.generated() && !column.is_index_expression();
  };
  const bool changes_values = work->rewrite && (!work->new_values.empty() ||
                                                std::ranges::any_of(table.columns, is_computed));
  for (const Check& check : table.checks) {
    if (check.validated && (changes_values || !WasValid(check, old))) {
      work->checks.push_back(check.name);
    }
  }
}

bool GetsNewValues(TableId table, const std::vector<ColumnId>& columns, Editor* editor) {
  const auto work = editor->work().find(table);
  return work != editor->work().end() && std::ranges::any_of(columns, [&work](ColumnId column) {
           return work->second.new_values.contains(column);
         });
}

void DeriveForeignKeyWork(const Table& table, Editor* editor) {
  const Table* const old = editor->original().FindTable(table.id);
  for (const ForeignKey& key : table.foreign_keys) {
    if (old == nullptr || !key.validated) continue;
    if (!WasValid(key, *old) || GetsNewValues(table.id, key.columns, editor) ||
        GetsNewValues(key.referenced_table, key.referenced_columns, editor)) {
      editor->WorkOn(table.id).foreign_keys.push_back(key.name);
    }
  }
}

// Whether `type` is the domain, or a domain over it.
bool IsOfDomain(const Type& type, const Table& domain) {
  return IsDomain(type) &&
         (type.definition->oid == OidOf(domain) || IsOfDomain(type.definition->base, domain));
}

// Has every stored column of the domain checked against a condition on VALUE.
absl::Status ValidateDomain(const Table& domain, const Definition& condition, const char* state,
                            const char* offenders, Editor* editor) {
  for (const Table* table : editor->UsersOfType(domain.id)) {
    if (table->kind != Table::Kind::kStored) continue;
    for (const Column& column : table->columns) {
      if (column.hidden || !UsesType(column.type, OidOf(domain))) continue;
      if (!IsOfDomain(column.type, domain)) {
        return Error(sqlstate::kFeatureNotSupported, "cannot alter type ", Quoted(domain.name),
                     " because column ", Quoted(table->name + "." + column.name), " uses it");
      }
      ErrorReport violation{.sqlstate = state,
                            .message = absl::StrCat("column ", Quoted(column.name), " of table ",
                                                    Quoted(table->name), " contains ", offenders),
                            .table = table->name,
                            .column = column.name,
                            .schema = table->schema};
      editor->WorkOn(table->id).conditions.push_back({column.id, condition, std::move(violation)});
    }
  }
  return absl::OkStatus();
}

absl::Status DeriveDomainWork(const Table& old, const Table& domain, Editor* editor) {
  if (domain.columns.front().not_null && !old.columns.front().not_null) {
    RETURN_IF_ERROR(ValidateDomain(domain, {.text = "VALUE IS NOT NULL"},
                                   sqlstate::kNotNullViolation, "null values", editor));
  }
  for (const Check& check : domain.checks) {
    if (!check.validated || WasValid(check, old)) continue;
    RETURN_IF_ERROR(ValidateDomain(domain, check.condition, sqlstate::kCheckViolation,
                                   "values that violate the new constraint", editor));
  }
  return absl::OkStatus();
}

bool IsEmpty(const RowWork& work) {
  return !work.rewrite && work.fill.empty() && work.not_null.empty() && work.checks.empty() &&
         work.foreign_keys.empty() && work.conditions.empty() &&
         work.bound == RowWork::Bound::kValid;
}

}  // namespace

absl::StatusOr<std::vector<RowWork>> DeriveRowWork(Editor* editor) {
  for (const Table* object : editor->Changed()) {
    const Table* const old = editor->original().FindTable(object->id);
    if (old == nullptr) continue;
    if (object->kind == Table::Kind::kStored) {
      DeriveTableWork(*old, *object, &editor->WorkOn(object->id));
    } else if (object->kind == Table::Kind::kDomain) {
      RETURN_IF_ERROR(DeriveDomainWork(*old, *object, editor));
    }
  }
  std::vector<RowWork> all;
  if (editor->work().empty()) return all;
  std::set<TableId> with_keys;  // A key is checked again if either of its tables gets new values.
  for (const auto& [table, work] : editor->work()) {
    with_keys.insert(table);
    for (const Table* user : editor->UsersOf(table)) with_keys.insert(user->id);
  }
  for (const TableId id : with_keys) {
    if (const Table* const table = editor->Find(id)) DeriveForeignKeyWork(*table, editor);
  }
  for (auto& [table, work] : editor->work()) {
    if (IsEmpty(work)) continue;
    // Work on a table's rows counts as a change of the table.
    if (!editor->Edit(table)->partitioning) all.push_back(std::move(work));
  }
  // A foreign key is validated against the rewritten rows of its parent.
  std::ranges::partition(all, &RowWork::rewrite);
  return all;
}

}  // namespace sql::define
