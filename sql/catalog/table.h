// What the catalog says of tables: plain values, which plans and codecs read.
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

// Also what PostgreSQL calls the oid of a relation, so it fits in 32 bits where clients see it.
using TableId = runtime::StrongId<struct TableIdTag, uint64_t>;
// Within a table. Never used again after a DROP.
using ColumnId = runtime::StrongId<struct ColumnIdTag, uint32_t>;
using IndexId = runtime::StrongId<struct IndexIdTag, uint32_t>;

struct Column {
  // GENERATED ... AS IDENTITY. The default of such a column generates its values.
  enum class Identity : uint8_t { kNone, kByDefault, kAlways };

  ColumnId id;
  std::string name;
  Type type;
  bool not_null = false;
  // Not shown by *: the row id of a table without primary key.
  bool hidden = false;
  // DEFAULT, as it was written; empty: NULL.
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
    // Writes keep it up to date, and refuse duplicates if it is unique; reads must not use it yet.
    kFilling,
    kPublic,
  };

  IndexId id;
  std::string name;
  bool unique = false;
  std::vector<IndexColumn> columns;
  // Besides, so that reads of these need no look at the row. (The primary index holds all.)
  std::vector<size_t> include = {};
  State state = State::kPublic;
  // It was made by PRIMARY KEY or UNIQUE, and not by CREATE INDEX.
  bool constraint = false;
  // While a table gets another primary key: this is one of its indexes as they will be. The first of
  // these will have the rows, and the others lead to them there.
  bool next = false;
};

struct Check {
  std::string name;
  std::string text;  // An expression, as it was written.
  bool no_inherit = false;
};

// What a change that has to look at all rows has done so far. Its indexes are those that are being filled.
// When it has seen all rows it is finished, and taken back if it fails.
struct PendingChange {
  // Number of the claim by which others see that somebody is still at it; 0: nothing is pending.
  uint64_t claim = 0;
  // Of these it is not known yet that all rows satisfy them.
  std::vector<std::string> checks = {};
  // Columns that will be NOT NULL. Until then a check says so.
  struct NotNull {
    ColumnId column;
    std::string check;
  };
  std::vector<NotNull> not_null = {};
  // They came with this change.
  std::vector<ColumnId> columns = {};
};

struct Table {
  enum class Kind : uint8_t {
    kStored,
    kSystemView,  // pg_catalog, information_schema and isochron: rows are made when they are read.
  };

  TableId id;
  std::string schema = "public";
  std::string name;
  Kind kind = Kind::kStored;
  // Ascending by id. Those that were dropped are not here.
  std::vector<Column> columns;
  // The first is the primary key's, which a stored table always has.
  std::vector<Index> indexes = {};
  std::vector<Check> checks = {};
  // Whose rows these stand behind: this primary key begins with that table's.
  std::optional<TableId> interleave_in = {};
  // Where its rows are cut into shards of their own, as it was written in WITH (split_at = ...).
  std::string split_at = {};
  PendingChange pending = {};
  // The ids of the next column and index.
  ColumnId next_column = ColumnId(1);
  IndexId next_index = IndexId(1);

  // Not of a system's view, which has none.
  const Index& primary() const { return indexes.front(); }
  // Null, or none: there is no such thing.
  std::optional<size_t> FindColumn(std::string_view column) const;
  const Index* FindIndex(IndexId index) const;
  const Index* FindIndex(std::string_view index) const;
};

}  // namespace sql

#endif  // SQL_CATALOG_TABLE_H_
