// Table definitions in the catalog: plain values that plans and codecs read.
#ifndef SQL_CATALOG_TABLE_H_
#define SQL_CATALOG_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

#include "runtime/strong_id.h"
#include "sql/types/datum.h"
#include "sql/types/type.h"

namespace sql {

// A table's id is also its PostgreSQL OID, so it must fit in 32 bits for clients.
using TableId = runtime::StrongId<struct TableIdTag, uint64_t>;
// Column and index ids are unique within a table, and are never reused after a DROP.
using ColumnId = runtime::StrongId<struct ColumnIdTag, uint32_t>;
using IndexId = runtime::StrongId<struct IndexIdTag, uint32_t>;

struct Column {
  // GENERATED ... AS IDENTITY. The default of such a column generates its values.
  enum class Identity : uint8_t { kNone, kByDefault, kAlways };

  ColumnId id;
  std::string name;
  Type type;
  bool not_null = false;
  // SELECT * omits hidden columns, such as the row id of a table without a primary key.
  bool hidden = false;
  // The SQL text of the DEFAULT expression. If empty, the default is NULL.
  std::string default_text = {};
  // Its value in rows that were written before the column was added.
  Datum missing = {};
  Identity identity = Identity::kNone;
};

struct IndexColumn {
  size_t column = 0;  // Its position in Table::columns.
  SortOrder order = {};
};

struct Index {
  enum class State : uint8_t {
    // Writes maintain the index and enforce its uniqueness, but reads must not use it yet.
    kFilling,
    kPublic,
  };

  IndexId id;
  std::string name;
  bool unique = false;
  std::vector<IndexColumn> columns;
  // The INCLUDE columns, which can be read without fetching the row. The primary index holds all
  // columns anyway.
  std::vector<size_t> include = {};
  State state = State::kPublic;
  // True if PRIMARY KEY or UNIQUE created the index, false for CREATE INDEX.
  bool constraint = false;
  // Marks the replacement indexes while a table gets a new primary key. The first of them will be
  // the primary index, and the others point to its rows.
  bool next = false;
};

struct Check {
  std::string name;
  std::string text;  // The SQL text of the condition.
  bool no_inherit = false;
};

// The state of a schema change that must scan all rows. The table's indexes in state kFilling also
// belong to it. The change is finalized after the scan, or rolled back if it fails.
struct PendingChange {
  // Identifies the claim that shows a node is still working on the change; 0 if nothing is pending.
  uint64_t claim = 0;
  // The names of checks that have not been validated against existing rows yet.
  std::vector<std::string> checks = {};
  // Columns that will become NOT NULL. Until then, a temporary check rejects nulls.
  struct NotNull {
    ColumnId column;
    std::string check;
  };
  std::vector<NotNull> not_null = {};
  // The columns that this change added.
  std::vector<ColumnId> columns = {};
};

struct Table {
  enum class Kind : uint8_t {
    kStored,
    kSystemView,  // In pg_catalog, information_schema or isochron. Rows are computed on each read.
  };

  TableId id;
  std::string schema = "public";
  std::string name;
  Kind kind = Kind::kStored;
  // Sorted by id. Dropped columns are omitted.
  std::vector<Column> columns;
  // The primary index comes first. Every stored table has one.
  std::vector<Index> indexes = {};
  std::vector<Check> checks = {};
  // The parent table. This table's primary key starts with the parent's, and each row is stored
  // after its parent row.
  std::optional<TableId> interleave_in = {};
  // The split points of the table's dedicated shards, as written in WITH (split_at = ...).
  std::string split_at = {};
  PendingChange pending = {};
  // The ids of the next column and index.
  ColumnId next_column = ColumnId(1);
  IndexId next_index = IndexId(1);

  // Must not be called on a system view, which has no indexes.
  const Index& primary() const { return indexes.front(); }
  // These return nullopt or null if there is no such column or index.
  std::optional<size_t> FindColumn(std::string_view column) const;
  const Index* FindIndex(IndexId index) const;
  const Index* FindIndex(std::string_view index) const;
};

}  // namespace sql

#endif  // SQL_CATALOG_TABLE_H_
