#include "sql/engine/rows/bucket_keys.h"

#include <xxhash.h>

#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/layout/buckets.h"

namespace sql {
namespace {

// An ascending integer from 0 to 255, without its last byte.
constexpr absl::string_view kBucketLead("\x02\x80\0\0\0\0\0\0", kBucketBytes - 1);
static_assert(kBucketsMax <= 256);
// Each column of a key starts with a lower byte.
constexpr char kAfterAllColumns = 4;

}  // namespace

void AppendBucket(uint32_t bucket, storage::Key* key) {
  key->append(kBucketLead.data(), kBucketLead.size());
  key->push_back(static_cast<char>(bucket));
}

void ChooseBucket(uint32_t buckets, size_t at, size_t columns_end, storage::Key* key) {
  const size_t columns = at + kBucketBytes;
  const uint64_t hash = XXH3_64bits(key->data() + columns, columns_end - columns);
  (*key)[columns - 1] = static_cast<char>(hash % buckets);
}

std::optional<uint32_t> TakeBucket(absl::string_view* rest) {
  if (rest->size() < kBucketBytes || rest->substr(0, kBucketLead.size()) != kBucketLead)
    return std::nullopt;
  const auto bucket = static_cast<uint8_t>((*rest)[kBucketLead.size()]);
  rest->remove_prefix(kBucketBytes);
  return bucket;
}

storage::KeyRange BucketRange(TableId table, IndexId index, uint32_t bucket) {
  storage::Key start = IndexPrefix(table, index);
  AppendBucket(bucket, &start);
  return {start, start + kAfterAllColumns};
}

size_t StartOfColumns(const Table& table, const Index& index) {
  return IndexPrefix(table.id, index.id).size() + (BucketsOf(index) > 0 ? kBucketBytes : 0);
}

}  // namespace sql
