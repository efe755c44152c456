// The bucket in the keys of an index WITH (buckets = n):
//
//   [table, index, bucket, the rest as in any other index]
//
// The bucket is a hash of the bytes of the index's own columns in the key. Equal values have equal
// bytes (key_datum.h), and so one bucket. It is encoded like an integer column, so that row files
// need not know of it. The hash is part of the format: docs/formats.md, "Rows".
#ifndef SQL_ENGINE_ROWS_BUCKET_KEYS_H_
#define SQL_ENGINE_ROWS_BUCKET_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <optional>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/table.h"
#include "storage/key_range.h"

namespace sql {

inline constexpr size_t kBucketBytes = 9;

void AppendBucket(uint32_t bucket, storage::Key* key);
// Sets the bucket that starts at `at` from the columns that follow it, up to `columns_end`.
void ChooseBucket(uint32_t buckets, size_t at, size_t columns_end, storage::Key* key);
// Consumes the bucket at the front of `*rest`. Returns nullopt if the bytes are none.
std::optional<uint32_t> TakeBucket(absl::string_view* rest);

// Returns a range with all entries of one bucket. Its bounds both start with the bucket, so it does
// not touch the range of the next.
storage::KeyRange BucketRange(TableId table, IndexId index, uint32_t bucket);
// Returns the position of the first column in the keys of an index that is not interleaved.
size_t StartOfColumns(const Table& table, const Index& index);

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_BUCKET_KEYS_H_
