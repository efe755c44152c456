// Encodes each table row and each index entry as one key and value in the store.
//
//   row:    key [table, index, primary key]                  value: the other columns, by id
//   entry:  key [table, index, index columns, primary key]   value: the included columns
//
// A unique index moves the primary key into the value, unless a null makes the key distinct. The
// rows of an interleaved table follow their parent row, and so do the entries of an interleaved
// index:
//
//   [parent, index, parent's primary key, table, index, rest of the key]
//
// An index with buckets has a hash of its columns before them (bucket_keys.h).
//
// If the key encoding loses information (key_datum.h), the column is stored in the value too. An
// entry can therefore change while its key stays the same.
//
// A Row has a value for each of Table::columns, in their order. Format: docs/formats.md, "Rows".
#ifndef SQL_ENGINE_ROWS_ROW_CODEC_H_
#define SQL_ENGINE_ROWS_ROW_CODEC_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/rows/extent.h"
#include "sql/engine/types/datum.h"
#include "storage/key_range.h"

namespace sql {

// One row of the store.
struct StoredRow {
  storage::Key key;
  std::string value;

  friend bool operator==(const StoredRow&, const StoredRow&) = default;
};

// Encodes and decodes the entries of one index. The primary index's entries are the table's rows. A
// codec is cheap enough to build per statement. `table` must be in the catalog, `index` must belong
// to it, and both must outlive the codec.
class IndexCodec {
 public:
  IndexCodec(const Catalog& catalog, const Table& table, const Index& index);

  // Returns the key and value for `row`. Extra values after the table's columns (UPDATE ... FROM)
  // are ignored.
  StoredRow Encode(const Row& row) const;
  // Like Encode(), but reuses the memory of `*stored`.
  void EncodeInto(const Row& row, StoredRow* stored) const;
  // For the primary index: like Encode(), but the columns in `copied`, which ascend, keep the bytes
  // that they have in the value `stored`. They must not be in the key.
  absl::StatusOr<StoredRow> Rewrite(const Row& row, absl::Span<const size_t> copied,
                                    absl::string_view stored) const;
  storage::Key KeyOf(const Row& row) const;
  // Like KeyOf() for a row that has `values` in these `columns`, and is otherwise null.
  storage::Key KeyOf(absl::Span<const size_t> columns, const Row& values) const;
  // For a primary or unique index. `values` are those of Index::columns, and none may be null.
  storage::Key UniqueKeyOf(absl::Span<const Datum> values) const;

  // Returns the columns in `wanted` (distinct positions in Table::columns), in that order. Columns
  // that the index lacks are null. Returns nullopt if the key belongs to another index that shares
  // the range through interleaving. Fails with DATA_LOSS for malformed bytes.
  absl::StatusOr<std::optional<Row>> Decode(absl::string_view key, absl::string_view value,
                                            absl::Span<const size_t> wanted) const;
  // Whether the key is one of the index, and not of another that shares the range.
  bool Has(absl::string_view key) const;
  // Like Has(), but for bytes from a user: it is false for a malformed key.
  bool IsKey(absl::string_view bytes) const;
  // Sets this column of a whole row to its value in `key`, which must belong to the index.
  absl::Status ReadKeyColumn(absl::string_view key, size_t column, Row* row) const;
  // Whether the keys give this column's value. An entry's value may still override it.
  bool IsInKey(size_t column) const { return places_[column].in_key != Place::kNotInKey; }
  // Whether the index's entries contain all columns in `wanted`.
  bool Covers(absl::Span<const size_t> wanted) const;
  // Returns the key of the table row that a secondary index entry points to. Has() must hold.
  absl::StatusOr<storage::Key> RowKey(absl::string_view key, absl::string_view value) const;

  // The range of all entries. It may also hold those of other indexes, like the ranges below.
  storage::KeyRange All() const;
  // Returns the range of entries whose leading columns equal `prefix`. Null matches null. If at
  // most one entry can match, the range contains only its key. If the entries lie in several
  // buckets (BucketsToSearch()), the range has those of `bucket`, which is otherwise ignored.
  storage::KeyRange WithPrefix(absl::Span<const Datum> prefix, uint32_t bucket = 0) const;
  // Between() narrows WithPrefix() to entries whose next column is between `low` and `high`. A
  // missing bound leaves that side open. Bounds are in index order, so the caller swaps them for a
  // descending column. Nulls are excluded, and a null bound gives an empty range.
  struct Bound {
    Datum value;
    bool inclusive = true;
  };
  storage::KeyRange Between(absl::Span<const Datum> prefix, const std::optional<Bound>& low,
                            const std::optional<Bound>& high, uint32_t bucket = 0) const;
  // Narrows WithPrefix() by the next column, which is sorted by extent. See OverlappingKeys().
  std::vector<storage::KeyRange> Overlapping(absl::Span<const Datum> prefix, const Type& type,
                                             const Datum& value) const;

 private:
  friend class BlockDecoder;
  friend class RowDecoder;

  struct KeyColumn {
    size_t column = 0;
    SortOrder order;
    bool by_extent = false;
    bool is_integer = false;  // It is held as one, and not in an array.
  };
  // Where the index keeps a column of the table.
  struct Place {
    static constexpr uint16_t kNotInKey = UINT16_MAX;
    uint16_t in_key = kNotInKey;  // A position in `key_`.
    bool held = false;            // The key or the value contains the column.
  };
  // The point in a key where the prefix of an interleaved table or index is inserted.
  struct Mark {
    size_t columns = 0;  // The number of key columns before the mark.
    storage::Key bytes;
  };
  using Values = absl::FunctionRef<const Datum&(size_t)>;

  // `depth` is as Index::interleave_depth.
  void Interleave(const Catalog& catalog, uint32_t depth);
  // The key of the first `count` columns. It reuses the memory of `begin`. `bucket` counts only if
  // those columns are too few to decide it.
  storage::Key MakeKey(size_t count, Values values, storage::Key&& begin = {},
                       uint32_t bucket = 0) const;
  // Returns the number of columns in a key that starts with the `given` values.
  size_t ColumnsInKey(size_t given, Values values) const;
  // Decodes the key columns that `slots` selects. Returns false if the key belongs to another
  // table.
  absl::StatusOr<bool> DecodeKey(absl::string_view key, absl::Span<const size_t> slots,
                                 Row* row) const;
  // If `buffer` is set, it holds `value`, and the row may take its memory.
  absl::Status DecodeValue(absl::string_view value, absl::Span<const size_t> slots, Row* row,
                           std::string* buffer = nullptr) const;
  // Whether the value of an entry has this column, if its key has `columns_in_key` columns.
  bool IsInValue(size_t column, const Datum& value, size_t columns_in_key) const;

  const Table& table_;
  const Index& index_;
  storage::Key prefix_;
  absl::InlinedVector<KeyColumn, 4> key_;
  // The number of columns in the key of a unique index, when none of them is null.
  size_t unique_columns_ = 0;
  uint32_t buckets_ = 0;
  size_t hashed_columns_ = 0;  // The number of columns that decide the bucket. 0 without buckets.
  std::vector<Mark> marks_;
  absl::InlinedVector<Place, 24> places_;  // One for each table column.
  // For a secondary index, the codec of the primary index that it points to.
  std::shared_ptr<const IndexCodec> rows_;
};

// Decodes the same columns of many entries. It is faster than IndexCodec::Decode(), because it
// skips the keys and values that hold none of these columns.
class RowDecoder {
 public:
  // `codec` must outlive the decoder. `wanted` is as for IndexCodec::Decode().
  RowDecoder(const IndexCodec* codec, const std::vector<size_t>& wanted);

  // Leaves these columns of the table null from now on. They must not be in the key.
  void Omit(absl::Span<const size_t> columns);

  // Overwrites `row`. Returns false if the key belongs to another table. If `buffer` is set, it
  // holds `value`, and a string that fills most of it may take its memory.
  absl::StatusOr<bool> Decode(absl::string_view key, absl::string_view value, Row* row,
                              std::string* buffer = nullptr) const;
  // Whether the keys hold a wanted column. If not, DecodeValue() does the work of Decode() for an
  // entry that is known to belong to the index.
  bool needs_keys() const { return needs_keys_; }
  absl::Status DecodeValue(absl::string_view value, Row* row, std::string* buffer = nullptr) const;

 private:
  // Gives the row the values of the columns that an entry does not mention.
  void Reset(Row* row) const;

  const IndexCodec& codec_;
  const size_t width_;
  // For each table column, its position in the row, if it is wanted.
  absl::InlinedVector<size_t, 24> slots_;
  size_t columns_used_ = 0;  // Table columns from this position on are not wanted.
  // The wanted columns for which Column::missing is not null.
  std::vector<size_t> with_defaults_;
  bool needs_keys_ = false;
  // A key of this size belongs to the index and need not be decoded. 0 if there is no such size.
  size_t plain_key_bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_ROWS_ROW_CODEC_H_
