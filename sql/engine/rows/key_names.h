// Formats keys for people, as a table name and column values instead of bytes.
//
// Examples:
//   accounts (7)                          a row and the rows interleaved in it
//   index accounts_name_idx ('ada')       an index entry
//   accounts from (10) to before (20)     a range
#ifndef SQL_ENGINE_ROWS_KEY_NAMES_H_
#define SQL_ENGINE_ROWS_KEY_NAMES_H_

#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "storage/key_range.h"

namespace sql {

// A table that is not in the catalog is shown by its id.
std::string NameKey(const Catalog& catalog, absl::string_view key);
std::string NameKeys(const Catalog& catalog, const storage::KeyRange& range);

// Names a range that may cover several tables or none, as a shard's does.
std::string NameTablesIn(const Catalog& catalog, const storage::KeyRange& range);

// Replaces the raw keys that txn::PrintKeys() wrote into a message with readable names. The
// transaction layer cannot do this, because it does not know tables. Without `with_values`, only
// the tables are named.
std::string NameKeysIn(const Catalog& catalog, absl::string_view sentence, bool with_values = true);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_KEY_NAMES_H_
