// IndexReader: the rows of a table, by what one of its indexes has of them.
//
// Where the index does not have all columns that are wanted, its entries are followed to their rows, many in
// one call. The filter of the scan is applied as early as its columns are known.
#ifndef SQL_EXEC_INDEX_READER_H_
#define SQL_EXEC_INDEX_READER_H_

#include <cstddef>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/task.h"
#include "sql/exec/execute.h"
#include "sql/exec/key_spans.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"

namespace sql {

class IndexReader {
 public:
  // Both outlive it.
  IndexReader(const ScanPlan* plan, ExecutionContext* context);
  IndexReader(const IndexReader&) = delete;
  IndexReader& operator=(const IndexReader&) = delete;

  const KeySpans& spans() const { return spans_; }

  // Rows that pass the filter, each with its key in the index.
  struct Found {
    std::vector<txn::Key> keys;
    std::vector<Row> rows;
  };
  // In the order of `keys`, without those that are not there.
  runtime::Task<absl::StatusOr<Found>> Get(std::vector<txn::Key> keys);

  struct Page {
    Found found;
    std::vector<txn::KeyRange> rest;  // Of the ranges, what was not read.
  };
  // Looks at `rows_max` entries of each range at most.
  runtime::Task<absl::StatusOr<Page>> Scan(std::vector<txn::KeyRange> ranges, bool backward,
                                           size_t rows_max);

  // Small entries can lead to large rows, so Get() and Scan() stop following them at about
  // kBatchBytes. More() gives the next part. All parts must be taken before another read begins.
  bool has_more() const { return !unfollowed_rows_.empty(); }
  runtime::Task<absl::StatusOr<Found>> More();

 private:
  // Adds the entry's row, if the entry has all of it, or else the key to look for.
  absl::Status Add(txn::Key key, std::string value, Found* found,
                   std::vector<txn::Key>* row_keys) const;
  // Replaces what the entries have of the rows by the rows.
  runtime::Task<absl::Status> Follow(std::vector<txn::Key> row_keys, Found* found);

  const ScanPlan& plan_;
  ExecutionContext& context_;
  const IndexCodec codec_;
  const KeySpans spans_;
  const bool covers_;
  std::optional<IndexCodec> rows_codec_;  // Unless it covers.
  bool filters_entries_ = false;          // The filter needs no more than the entries have.
  size_t fetch_rows_;
  // Keys of the entries that More() has yet to follow, and of their rows.
  std::vector<txn::Key> unfollowed_entries_;
  std::vector<txn::Key> unfollowed_rows_;
  txn::RowProgramPtr filter_at_shards_;  // Null: there is none, or it has to be applied here.
};

}  // namespace sql

#endif  // SQL_EXEC_INDEX_READER_H_
