#include "sql/engine/rows/row_family.h"

#include "absl/strings/match.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/rows/bucket_keys.h"
#include "sql/engine/rows/key_datum.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

constexpr size_t kIdBytes = 4;

const Table* FindTable(const Catalog& catalog, const storage::Key& key) {
  if (key.size() < kIdBytes) return nullptr;
  uint32_t id = 0;
  for (size_t i = 0; i < kIdBytes; ++i) id = id << 8 | static_cast<uint8_t>(key[i]);
  return catalog.FindTable(TableId(id));
}

}  // namespace

storage::Key FamilyStart(const Catalog& catalog, const storage::Key& key) {
  const Table* const table = FindTable(catalog, key);
  if (table == nullptr || table->indexes.empty()) return key;  // A sequence has no index.
  const storage::Key prefix = IndexPrefix(table->id, table->primary().id);
  if (!absl::StartsWith(key, prefix)) return key;
  storage::KeyReader reader(absl::ClippedSubstr(key, StartOfColumns(*table, table->primary())));
  for (const IndexColumn& column : table->primary().columns) {
    // An incomplete primary key sorts before a row, so it lies between families.
    if (!TakeFromKey(table->columns[column.column].type, column.order, &reader).ok()) return key;
  }
  return key.substr(0, key.size() - reader.rest().size());
}

}  // namespace sql
