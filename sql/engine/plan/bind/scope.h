// Scope: the table and column names that are visible at one point in a statement.
#ifndef SQL_ENGINE_PLAN_BIND_SCOPE_H_
#define SQL_ENGINE_PLAN_BIND_SCOPE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/plan/attribute.h"
#include "sql/engine/syntax/trees/statement.h"

namespace sql {

class Scope;
struct DependentQueries;  // Defined in query_binder.h.

// The table that a recursive WITH query's own name refers to while the query is bound.
struct WorkingTable {
  struct Column {
    std::string_view name;
    Type type;
    bool in_star = true;      // False for the columns of SEARCH and CYCLE.
    Attribute attribute = 0;  // Set by the reference to the table.
  };
  std::string_view name;
  std::vector<Column> columns = {};
  size_t number = 0;  // Allocated by Binding::AddWorkingTable().
  size_t uses = 0;
};

// The queries of one WITH clause. Each can refer to those before it.
struct CommonTables {
  const std::vector<syntax::CommonTable>* tables = nullptr;
  size_t visible = 0;            // The number of leading `tables` that are visible.
  const Scope* scope = nullptr;  // The scope that encloses the WITH clause.
  const CommonTables* outer = nullptr;
  DependentQueries* dependent = nullptr;  // Null if nothing encloses the WITH clause.
  WorkingTable* working = nullptr;        // Null unless a recursive term is being bound here.
  // The WITH RECURSIVE query that is being defined here, or null.
  const syntax::CommonTable* defining = nullptr;
  // If set, recursive references are forbidden here. The text names the place for the error
  // message, for example "a subquery".
  const char* no_recursion_within = nullptr;
};

// Whether a query can name the column. Only such columns enter a scope.
bool CanBeNamed(const Table& table, const Column& column);

class Scope {
 public:
  struct Column {
    std::string_view name;
    Attribute attribute = 0;
    uint32_t table = kNoTable;  // An index into tables().
    // Whether an unqualified name finds the column. False for the inputs that JOIN ... USING
    // merged.
    bool alone = true;
    bool in_star = true;
    std::string_view range = {};  // The name of `table`.
    syntax::ColumnKey key = {};   // How a resolved tree refers to it.
    // If not null, its place in Need::columns, which each lookup that finds the column marks.
    uint8_t* needed = nullptr;
  };
  // A table of FROM, by its alias if it has one.
  struct TableEntry {
    std::string_view name;
    std::string_view schema = {};  // Set only for a table without an alias.
    std::string_view hidden = {};  // The table's real name, if an alias hides it.
    bool working_table = false;
    const Table* relation = nullptr;  // Set for a table or view of the catalog.
    Attribute first = 0;              // For a stored table, the attribute of its first column.
    bool scalar = false;  // A function of one column, whose whole row is that column's value.
    // In an outer join, an attribute that is null exactly if the table's row is missing.
    std::optional<Attribute> presence = {};
    uint32_t range = 0;  // See syntax::FromItem::range.
  };
  static constexpr uint32_t kNoTable = UINT32_MAX;

  // `outer` is the enclosing query's scope, which is searched for names that are not found here.
  explicit Scope(const Scope* outer = nullptr, const CommonTables* with = nullptr)
      : outer_(outer), with_(with) {}

  void AddTable(TableEntry entry) { tables_.push_back(entry); }
  // Adds a column to the most recently added table.
  // Without a `key`, the column is known by its position.
  void AddColumn(std::string_view name, Attribute attribute, bool in_star = true,
                 syntax::ColumnKey key = {});
  // Lets lookups mark the columns of `relation`, which was added last, in `columns`.
  void TrackReads(const Table& relation, uint8_t* columns);
  void set_needed(size_t column, uint8_t* needed) { columns_[column].needed = needed; }
  // Gives this number to the tables and keys that have no range yet.
  void SetRange(uint32_t range);
  // Keeps those of `columns` that still exist, with their names there, and removes all others.
  void KeepOnly(const std::vector<syntax::RangeColumn>& columns);
  // Removes the last `count` columns from the expansion of a star. A query can still name them.
  void RemoveFromStar(size_t count);
  // Sets TableEntry::presence for the tables that have none yet.
  void SetPresence(Attribute presence);
  // Appends the tables and columns of `other`. Fails with 42712 on a duplicate table name.
  absl::Status Append(const Scope& other, int position);
  // Like Append(), but only qualified names find the new columns.
  void AppendQualified(const Scope& other);
  // For JOIN ... USING, inserts the merged column at `place`. It hides `left` and `right` from
  // unqualified names.
  void Merge(const Column& merged, const Column& left, const Column& right, size_t place);
  // Lets `alias` qualify the first `count` columns. Fails with 42712 if a table has that name.
  absl::Status NameMerged(std::string_view alias, size_t count, int position);

  const std::vector<Column>& columns() const { return columns_; }
  const std::vector<TableEntry>& tables() const { return tables_; }
  const Scope* outer() const { return outer_; }
  const CommonTables* with() const { return with_; }

  bool HasAnyOf(const AttributeSet& attributes) const;

  // Resolves a column name. Fails with 42703, 42702 or 42P01, with PostgreSQL's hints.
  absl::StatusOr<const Column*> Find(const syntax::Name& name, int position) const;
  // Resolves the name of a FROM item. Returns null if it is unknown.
  const TableEntry* FindRange(const syntax::Name& name) const;
  // Fails with 42P09 if `table` fits two FROM items, like `t` in FROM a.t, b.t.
  absl::Status CheckUnambiguous(absl::Span<const std::string> table, int position) const;
  // These two follow a reference of a resolved tree. They return null if it leads nowhere.
  const Column* Find(const syntax::ColumnKey& key) const;
  const TableEntry* FindRange(uint32_t range) const;
  // Returns the columns of table.*, for a result of FindRange().
  std::vector<Column> ColumnsOf(const TableEntry& table) const;
  // Resolves an unqualified name in this scope only. Returns null if it is unknown, and fails
  // with 42702 if it is ambiguous.
  absl::StatusOr<const Column*> FindHere(std::string_view column, int position) const;
  // Expands * or table.* into columns.
  absl::StatusOr<std::vector<Column>> Star(const syntax::Name& table, int position) const;

 private:
  std::optional<uint32_t> FindTable(std::string_view schema, std::string_view name) const;
  absl::Status NoSuchColumn(std::string_view column, int position) const;
  absl::Status NoSuchTable(std::string_view table, int position) const;
  absl::StatusOr<const Column*> FindQualified(const syntax::Name& name, int position) const;

  const Scope* outer_;
  const CommonTables* with_;
  std::vector<TableEntry> tables_;
  std::vector<Column> columns_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_BIND_SCOPE_H_
