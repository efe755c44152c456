// TableChanges: how many rows were changed in each table. They tell when statistics are outdated.
#ifndef SQL_ENGINE_FRAME_SHARED_TABLE_CHANGES_H_
#define SQL_ENGINE_FRAME_SHARED_TABLE_CHANGES_H_

#include <utility>

#include "absl/container/inlined_vector.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

struct ChangedRows {
  double rows = 0;
  double growth = 0;  // The inserted rows minus the deleted ones.

  void Add(const ChangedRows& more) {
    rows += more.rows;
    growth += more.growth;
  }
};

struct TableChanges {
  absl::InlinedVector<std::pair<TableId, ChangedRows>, 4> tables;

  void Add(TableId table, const ChangedRows& more) {
    for (auto& [id, changed] : tables) {
      if (id == table) return changed.Add(more);
    }
    tables.emplace_back(table, more);
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_TABLE_CHANGES_H_
