// IndexReader: reads a table's rows through one of its indexes.
//
// If the index does not cover the needed columns, the rows are fetched from the primary index in
// batches. The scan's filter is applied as soon as its columns are available.
#ifndef SQL_ENGINE_EXEC_SCAN_INDEX_READER_H_
#define SQL_ENGINE_EXEC_SCAN_INDEX_READER_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/scan/fetch_size.h"
#include "sql/engine/exec/scan/key_spans.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/rows/row_codec.h"
#include "txn/gateway/snapshots/unread_ranges.h"

namespace sql {

class BucketMerge;  // Defined in bucket_merge.h.

// Returns the columns that a scan locks in the entries of `index` (TX-COLUMNS). A plain read locks
// those that it decodes, so no other part of a row can reach the statement.
txn::ColumnMask ColumnsLockedBy(const ScanPlan& plan, const Index& index,
                                const ExecutionContext& context);

class IndexReader {
 public:
  // The arguments must outlive this object. If `counted` is set, the reads count as that scan's.
  IndexReader(const ScanPlan* plan, ExecutionContext* context, const ScanPlan* counted = nullptr);
  IndexReader(const IndexReader&) = delete;
  IndexReader& operator=(const IndexReader&) = delete;

  const KeySpans& spans() const { return spans_; }
  // Whether the index has all the columns that the scan needs.
  bool covers() const { return covers_; }

  // Rows that pass the filter, each with its key in the index.
  struct Found {
    std::vector<txn::Key> keys;
    std::vector<Row> rows;
  };
  // Says that the caller does not use Found::keys, which may then stay empty.
  void OmitKeys() { omits_keys_ = covers_; }
  // See CursorHints::omitted. It applies to the rows that come from the primary index.
  void Omit(const std::vector<size_t>& columns, bool appends_stored);
  // Returns the rows in the order of `keys`, skipping keys that do not exist.
  runtime::Task<absl::StatusOr<Found>> Get(std::vector<txn::Key> keys);
  // The two halves of Get() if covers(), for a caller that saves its coroutine frame. `kept` takes
  // the keys from the first to the second. Only Get() itself needs `row_keys`.
  ReadTask ReadEntries(std::vector<txn::Key> keys, std::vector<txn::Key>* kept);
  absl::Status AddEntries(std::vector<txn::Key>* kept, txn::Values* values, Found* found,
                          std::vector<txn::Key>* row_keys = nullptr);

  // Reads at most `rows_max` index entries from each of the first `ranges_max` unread ranges, and
  // advances their position.
  runtime::Task<absl::StatusOr<Found>> Scan(txn::UnreadRanges* unread, size_t ranges_max,
                                            size_t rows_max, bool backward = false);
  // Takes at most `rows_max` entries from the merge, after one read of its ranges if it needs that.
  runtime::Task<absl::StatusOr<Found>> Scan(BucketMerge* merge, size_t rows_max);

  // Keys and small entries can lead to large rows, so Get() and Scan() stop at about kBatchBytes.
  // More() gives the next part. All parts must be taken before another read begins.
  bool has_more() const { return !unfollowed_rows_.empty() || !unread_keys_.empty(); }
  runtime::Task<absl::StatusOr<Found>> More();

  // Forgets its reads, for another run (Cursor::Rewind()).
  void Rewind();

 private:
  absl::Status BeginScanning();
  runtime::Task<absl::Status> ReadBuckets(BucketMerge* merge, size_t rows_max);
  // Returns the number of entries that were read for the page, and removes its tallies.
  uint64_t CountPage(txn::ScanPage* page) const;
  // Adds the entry's row to `found`. If the index is not covering, also adds the row's primary key
  // to `row_keys`. `key` is null if the entry is known to be one of the index, and none needs it.
  // It may move from `key` and `value`.
  absl::Status Add(txn::Key* key, std::string* value, Found* found,
                   std::vector<txn::Key>* row_keys) const;
  // Returns false if `key`, which may be null as above, is not one of the decoder's index.
  absl::StatusOr<bool> DecodeRow(const RowDecoder& decoder, const txn::Key* key, std::string* value,
                                 Row* row) const;
  // Fetches rows by primary key to replace the partial rows in `found`.
  runtime::Task<absl::Status> Follow(std::vector<txn::Key> row_keys, Found* found);

  const ScanPlan& plan_;
  const ScanPlan& counted_;
  ExecutionContext& context_;
  const IndexCodec codec_;
  const KeySpans spans_;
  const bool covers_;
  RowDecoder decoder_;
  bool omits_keys_ = false;
  bool appends_stored_ = false;
  // These two are set only if the index is not covering.
  std::optional<IndexCodec> rows_codec_;
  std::optional<RowDecoder> rows_decoder_;
  bool filters_entries_ = false;  // The index has all columns that the filter uses.
  FetchSize entry_fetch_;
  FetchSize row_fetch_;

  // Rewind() empties these, and keeps their memory for the next run.
  std::vector<txn::Key> unread_keys_;  // The keys that Get() has left for More().
  // Keys of the entries that More() has yet to follow, and of their rows.
  std::vector<txn::Key> unfollowed_entries_;
  std::vector<txn::Key> unfollowed_rows_;

  struct RunState {
    // The first Scan() of a run makes it, because it has the values of the parameters. It is null
    // if there is no filter or it must run locally.
    txn::RowProgramPtr filter_at_shards;
    bool has_scanned = false;
  } run_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_INDEX_READER_H_
