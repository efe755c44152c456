// PostingMerge: finds the rows of an inverted index that satisfy a TermQuery, in the order of their
// keys. It holds one page of each posting list.
//
// The entries of a range of terms are not in that order, so they are read at once and sorted. A
// range with too many entries is not used.
#ifndef SQL_ENGINE_EXEC_SCAN_POSTING_MERGE_H_
#define SQL_ENGINE_EXEC_SCAN_POSTING_MERGE_H_

#include <cstddef>
#include <deque>
#include <map>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/rows/inverted_codec.h"

namespace sql {

class PostingMerge {
 public:
  PostingMerge(InvertedCodec codec, RowAccess* rows, RowLock lock)
      : codec_(std::move(codec)), rows_(*rows), lock_(lock) {}

  // Returns false if the index rules out no row. The merge must then not be used.
  runtime::Task<absl::StatusOr<bool>> Start(TermQuery query);
  bool done() const { return !lowest_; }
  // Appends the next row keys. There may be none although more follow.
  runtime::Task<absl::Status> Next(std::deque<txn::Key>* row_keys);

 private:
  // A part of the query. The root is the first, and each node comes before its parts.
  struct Node {
    size_t parent = 0;
    size_t needed = 0;  // 0 for a posting list.
    std::vector<size_t> parts = {};
    txn::Key prefix = {};
    std::optional<txn::KeyRange> unread = {};
    std::deque<txn::Key> page = {};  // Row keys.
  };

  // Returns nullopt if that would exceed the limit.
  runtime::Task<absl::StatusOr<std::optional<std::deque<txn::Key>>>> ReadRange(txn::KeyRange range);
  void AddNode(const TermQuery& query, size_t parent);
  // Returns a key below which no further row satisfies the node, or nullopt if none does at all.
  std::optional<txn::Key> LowestOf(const Node& node) const;
  // Returns the row key up to which all lists have been read, or nullopt if they are complete.
  std::optional<txn::Key> Horizon() const;
  // Whether a row that is in exactly these lists satisfies the query.
  bool Satisfies(const std::vector<size_t>& lists) const;
  void MergePages(std::deque<txn::Key>* row_keys);

  const InvertedCodec codec_;
  RowAccess& rows_;
  const RowLock lock_;
  size_t range_entries_ = 0;
  std::map<std::pair<txn::Key, txn::Key>, std::deque<txn::Key>> ranges_;  // Until Start() ends.
  std::vector<Node> nodes_;
  std::optional<txn::Key> lowest_;  // LowestOf() the root.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_POSTING_MERGE_H_
