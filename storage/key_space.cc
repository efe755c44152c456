#include "storage/key_space.h"

#include "runtime/base/check.h"
#include "storage/key_encoding.h"

namespace storage {
namespace {

constexpr int kKeyIdBytes = 4;

void AppendKeyNumber(uint64_t number, int bytes, Key* key) {
  for (int i = bytes - 1; i >= 0; --i) key->push_back(static_cast<char>(number >> (8 * i)));
}

}  // namespace

Key IdPrefix(uint64_t id) {
  Key key;
  AppendKeyNumber(id, kKeyIdBytes, &key);
  return key;
}

KeyRange IdRange(uint64_t id) { return PrefixRange(IdPrefix(id)); }

uint64_t IdOfKey(absl::string_view key) {
  uint64_t id = 0;
  for (const char byte : key.substr(0, kKeyIdBytes)) id = id << 8 | static_cast<uint8_t>(byte);
  return id;
}

Key SystemPrefix(SystemRows rows) {
  Key key = IdPrefix(0);
  key.push_back(static_cast<char>(rows));
  return key;
}

Key SystemKey(SystemRows rows, uint64_t number) {
  Key key = SystemPrefix(rows);
  AppendKeyNumber(number, 8, &key);
  return key;
}

KeyRange SystemRange() { return IdRange(0); }

std::vector<KeyRange> FoundingRanges(int shards) {
  CHECK(shards >= 1 && shards <= kFoundingShardsMax) << shards << " shards";
  std::vector<KeyRange> ranges(static_cast<size_t>(shards));
  for (size_t i = 1; i < ranges.size(); ++i) {
    const size_t part = i * kOwnShardsPart / ranges.size();
    ranges[i].start = IdPrefix(part * kIdsPerPart);
    ranges[i - 1].end = ranges[i].start;
  }
  ranges.back().end = IdPrefix(kOwnShardsId);
  return ranges;
}

}  // namespace storage
