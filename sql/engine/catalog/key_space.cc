#include "sql/engine/catalog/key_space.h"

namespace sql {
namespace {

void AppendBigEndian(uint64_t value, int bytes, storage::Key* key) {
  for (int i = bytes - 1; i >= 0; --i) key->push_back(static_cast<char>(value >> (8 * i)));
}

}  // namespace

storage::Key IndexPrefix(TableId table, IndexId index) {
  storage::Key key = storage::IdPrefix(table.value());
  if (index.value() < 0x80) {
    AppendBigEndian(index.value(), 1, &key);
  } else {
    AppendBigEndian(index.value() | 0x80000000u, 4, &key);
  }
  return key;
}

storage::KeyRange TableRange(TableId table) { return storage::IdRange(table.value()); }

TableId TableOfKey(absl::string_view key) { return TableId(storage::IdOfKey(key)); }

storage::Key SharedMarksOf(absl::string_view key) {
  return IndexPrefix(TableOfKey(key), IndexId(0)) + "r" + storage::Key(key);
}

storage::Key CounterPrefix(TableId sequence, std::optional<TableId> home) {
  const storage::Key own = TableRange(sequence).start;
  // The mark sorts before the table's other keys, so that no range between two of them covers it.
  return home ? IndexPrefix(*home, IndexId(0)) + "#" + own : own;
}

}  // namespace sql
