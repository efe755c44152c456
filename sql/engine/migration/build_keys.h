// The working rows of an online build. They lie under index 0 of the table, so that they are in its
// first shard. See docs/formats.md, "Catalog".
//
// The change log has one row for each row of the table that a transaction has written. The ledger
// of a rewrite lists the entries that were made from each old row.
#ifndef SQL_ENGINE_MIGRATION_BUILD_KEYS_H_
#define SQL_ENGINE_MIGRATION_BUILD_KEYS_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"
#include "txn/kernel/transaction_id.h"

namespace sql {

// Returns the outermost table in which `table` is interleaved, or `table` itself.
const Table& RootOf(const Catalog& catalog, const Table& table);

// The range of all working rows.
storage::KeyRange BuildRange(TableId root, uint64_t claim);

storage::KeyRange ChangeLogRange(TableId root, uint64_t claim);
// The keys for one row are adjacent. Each has one writer, so writers do not conflict in the log.
storage::Key ChangeLogKey(uint64_t claim, absl::string_view row, const txn::TransactionId& writer);
absl::StatusOr<storage::Key> ChangedRow(absl::string_view log_key);

// The key of an old row follows this prefix. `primary` is the index that the rewrite fills.
storage::Key LedgerPrefix(TableId table, uint64_t claim, IndexId primary);

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_BUILD_KEYS_H_
