// AlteredTables: decides where a transaction at a weaker level reads the tables that it has altered
// (TX-ALTERED). A table counts as altered with its partitions and the tables interleaved with it.
//
// A schema change works on the newest rows, so the entries that it makes may not fit a snapshot.
// And a migration must not miss a row that is written after it has copied the table.
//
// READ COMMITTED:  reads the newest rows of such a table, with locks.
// REPEATABLE READ: locks all its rows as soon as there is a snapshot, and then compares them with
//                  the snapshot. If others have written some, only the older indexes are read.
// Savepoints:      restore only the work on rows. Locks and the results of comparisons stay.
// Owner:           a QuerySnapshotReader, which does the locking and comparing.
// Concurrency:     one loop.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_READERS_ALTERED_TABLES_H_
#define SQL_ENGINE_FRAME_TRANSACTION_READERS_ALTERED_TABLES_H_

#include <cstdint>
#include <map>
#include <set>
#include <vector>

#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/transaction_part.h"
#include "sql/engine/migration/migration.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "txn/kernel/lock.h"

namespace sql {

class AlteredTables : public TransactionPart {
 public:
  // `catalog` must outlive this object.
  explicit AlteredTables(const TransactionCatalog* catalog) : catalog_(*catalog) {}

  // Where a plain read finds the right rows.
  enum class Source : uint8_t { kEither, kSnapshot, kNewest, kNone };
  // `snapshot` has the definitions of the snapshot at REPEATABLE READ, and is otherwise null.
  Source SourceOf(absl::Span<const txn::Key> keys, const Catalog* snapshot) const;

  // --- Only for REPEATABLE READ ---

  // Whether the secondary indexes of one of these tables may not fit the snapshot.
  bool HasUnfitIndexes(const std::vector<TableId>& tables) const;
  // Whether the step writes entries among the rows of another table.
  bool WritesAmongRows(const SchemaStep& step) const;
  // Records a step that has been applied. A second call for it changes nothing.
  void Note(const SchemaStep& step);

  // These name only committed tables that are not interleaved in another.
  std::vector<TableId> Unlocked();
  void NoteLocked(const std::vector<TableId>& tables);
  std::vector<TableId> Uncompared() const { return {uncompared_.begin(), uncompared_.end()}; }
  // `written` says whether another transaction has written RowsOf() since the snapshot.
  void NoteCompared(TableId table, bool written);
  txn::KeyRange RowsOf(TableId table) const;

  Saved Save() override { return work_; }
  void RollBackTo(const Saved& saved) override { work_ = Unpack<Work>(saved); }

 private:
  // The tables on whose rows the transaction's schema changes have worked.
  struct Work {
    std::set<TableId> checked = {};   // It has validated or indexed the newest rows.
    std::set<TableId> replaced = {};  // It has removed or converted them, so they are its own.
    std::set<TableId> mixed = {};     // New entries of interleaved tables lie among their rows.
  };

  bool IsAltered(const Table& table) const;
  bool WritesAmongRows(const RowWork& work) const;
  Source SourceOfKey(const txn::Key& key, const Catalog* snapshot) const;

  const TransactionCatalog& catalog_;
  Work work_;
  std::set<TableId> unlocked_;
  std::set<TableId> uncompared_;
  std::map<TableId, bool> written_;  // Has every locked table. It is true until the comparison.
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_READERS_ALTERED_TABLES_H_
