// Scope: which names mean what at one place of a statement.
#ifndef SQL_PLAN_SCOPE_H_
#define SQL_PLAN_SCOPE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/catalog/table.h"
#include "sql/plan/attribute.h"
#include "sql/syntax/statement.h"

namespace sql {

class Scope;

// What a recursive query of WITH calls by its own name while it is bound.
struct WorkingTable {
  struct Column {
    std::string_view name;
    Type type;
  };
  std::string_view name;
  std::vector<Column> columns = {};
  size_t number = 0;  // Binding::AddWorkingTable()
  size_t uses = 0;
};

// WITH: queries that have names. Each sees those that were written before it.
struct CommonTables {
  const std::vector<syntax::CommonTable>* tables = nullptr;
  size_t visible = 0;            // The first so many.
  const Scope* scope = nullptr;  // Around the WITH.
  const CommonTables* outer = nullptr;
  WorkingTable* working = nullptr;  // Null: no recursive query is being bound here.
  // The query of WITH RECURSIVE that is being defined here; null: none.
  const syntax::CommonTable* defining = nullptr;
  // Not null: this is "a subquery" or another place where no recursive query around it may refer
  // to itself.
  const char* no_recursion_within = nullptr;
};

class Scope {
 public:
  struct Column {
    std::string_view name;
    Attribute attribute = 0;
    uint32_t table = kNoTable;  // In tables().
    // Found by its name alone. Not so the two that JOIN ... USING has made into one.
    bool alone = true;
    bool in_star = true;
  };
  // A table of FROM, by its alias if it has one.
  struct TableEntry {
    std::string_view name;
    std::string_view schema = {};  // Of a table without alias.
    std::string_view hidden = {};  // Its own name, where an alias hides it.
    bool working_table = false;
  };
  static constexpr uint32_t kNoTable = UINT32_MAX;

  // `outer`: of the query around this one, whose names are seen where there is none here.
  explicit Scope(const Scope* outer = nullptr, const CommonTables* with = nullptr)
      : outer_(outer), with_(with) {}

  void AddTable(TableEntry entry) { tables_.push_back(entry); }
  // Of the table that was added last.
  void AddColumn(std::string_view name, Attribute attribute, bool in_star = true);
  // What is in `other`, behind what is here. 42712 if a name of a table is in both.
  absl::Status Append(const Scope& other, int position);
  // The same, but its columns are found with the name of their table only.
  void AppendQualified(const Scope& other);
  // USING: `attribute` stands for `left` and `right` from now on, in front of all others made so.
  void Merge(std::string_view name, Attribute attribute, Attribute left, Attribute right,
             size_t place);

  const std::vector<Column>& columns() const { return columns_; }
  const std::vector<TableEntry>& tables() const { return tables_; }
  const Scope* outer() const { return outer_; }
  const CommonTables* with() const { return with_; }

  bool HasAnyOf(const AttributeSet& attributes) const;

  // What a name means. 42703, 42702, 42P01 with PostgreSQL's hints.
  absl::StatusOr<Attribute> Find(const syntax::Name& name, int position) const;
  // Here, by its name alone. None: there is no such column. 42702.
  absl::StatusOr<std::optional<Attribute>> FindHere(std::string_view column, int position) const;
  // The columns that * stands for, or table.*.
  absl::StatusOr<std::vector<Column>> Star(const syntax::Name& table, int position) const;

 private:
  std::optional<uint32_t> FindTable(std::string_view schema, std::string_view name) const;
  absl::Status NoSuchColumn(std::string_view column, int position) const;
  absl::Status NoSuchTable(std::string_view table, int position) const;
  absl::StatusOr<Attribute> FindQualified(const syntax::Name& name, int position) const;

  const Scope* outer_;
  const CommonTables* with_;
  std::vector<TableEntry> tables_;
  std::vector<Column> columns_;
};

}  // namespace sql

#endif  // SQL_PLAN_SCOPE_H_
