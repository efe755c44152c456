// Markers: the keys that LOCK TABLE locks so that its modes conflict as in PostgreSQL. They lie
// under index 0 of the table, and never have a value.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TABLE_MARKERS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TABLE_MARKERS_H_

#include <string>

#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "txn/kernel/lock.h"
#include "txn/kernel/transaction_id.h"

namespace sql {

// ROW SHARE locks this marker shared, and the modes that exclude it lock it exclusively.
inline constexpr char kRowShareMarker[] = "b";
// ROW EXCLUSIVE locks this marker shared. The modes above SHARE lock it exclusively.
inline constexpr char kSoleWriterMarker[] = "c";
// SHARE and the stronger modes lock all markers that begin with this name, shared.
inline constexpr char kWritersMarker[] = "d";

// ROW EXCLUSIVE locks this marker exclusively. The mode does not exclude itself, so each
// transaction has its own.
inline std::string RowExclusiveMarker(const txn::TransactionId& id) {
  return kWritersMarker + ("r" + txn::ToText(id)) + ";";
}

// Returns the keys of the markers that begin with `name`.
inline txn::KeyRange MarkerRange(TableId table, const std::string& name) {
  return storage::PrefixRange(IndexPrefix(table, IndexId(0)) + name);
}

inline bool IsMarker(const txn::Key& key) {
  return key.starts_with(IndexPrefix(TableOfKey(key), IndexId(0)));
}

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TABLE_MARKERS_H_
