#include "sql/catalog/key_space.h"

#include "runtime/check.h"
#include "storage/key_encoding.h"

namespace sql {
namespace {

void AppendBigEndian(uint64_t value, int bytes, storage::Key* key) {
  for (int i = bytes - 1; i >= 0; --i) key->push_back(static_cast<char>(value >> (8 * i)));
}

storage::Key TablePrefix(TableId table) {
  storage::Key key;
  AppendBigEndian(table.value(), 4, &key);
  return key;
}

}  // namespace

storage::Key SystemPrefix(SystemRows rows) {
  storage::Key key = TablePrefix(TableId(0));
  key.push_back(static_cast<char>(rows));
  return key;
}

storage::Key SystemKey(SystemRows rows, uint64_t number) {
  storage::Key key = SystemPrefix(rows);
  AppendBigEndian(number, 8, &key);
  return key;
}

storage::Key IndexPrefix(TableId table, IndexId index) {
  storage::Key key = TablePrefix(table);
  if (index.value() < 0x80) {
    AppendBigEndian(index.value(), 1, &key);
  } else {
    AppendBigEndian(index.value() | 0x80000000u, 4, &key);
  }
  return key;
}

storage::KeyRange TableRange(TableId table) { return storage::PrefixRange(TablePrefix(table)); }

TableId TableOfKey(absl::string_view key) {
  uint64_t id = 0;
  for (const char byte : key.substr(0, 4)) id = id << 8 | static_cast<uint8_t>(byte);
  return TableId(id);
}

storage::Key CounterPrefix(TableId sequence, std::optional<TableId> home) {
  const storage::Key own = TableRange(sequence).start;
  // The mark sorts before the table's other keys, so that no range between two of them covers it.
  return home ? IndexPrefix(*home, IndexId(0)) + "#" + own : own;
}

std::vector<storage::KeyRange> FoundingRanges(int shards) {
  CHECK(shards >= 1 && shards <= kFoundingShardsMax) << shards << " shards";
  std::vector<storage::KeyRange> ranges(static_cast<size_t>(shards));
  for (size_t i = 1; i < ranges.size(); ++i) {
    const size_t part = i * kOwnShardsPart / ranges.size();
    ranges[i].start = TablePrefix(TableId(part * kIdsPerPart));
    ranges[i - 1].end = ranges[i].start;
  }
  ranges.back().end = TablePrefix(TableId(uint64_t{kOwnShardsPart} * kIdsPerPart));
  return ranges;
}

}  // namespace sql
