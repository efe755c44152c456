// KeySpans: from the spans of a scan to keys of the store.
//
// Spans that name all columns of the primary key, or of a unique index, are keys; others are ranges.
#ifndef SQL_EXEC_KEY_SPANS_H_
#define SQL_EXEC_KEY_SPANS_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/catalog/table.h"
#include "sql/expression/evaluate.h"
#include "sql/plan/plan.h"
#include "sql/rows/row_codec.h"
#include "txn/gateway/transaction.h"

namespace sql {

class KeySpans {
 public:
  // All outlive it.
  KeySpans(const ScanPlan* plan, const IndexCodec* codec);

  // Whether each span is one key at most.
  bool are_points() const { return points_; }

  // Adds what the spans come to. A span with a null, or with nothing between its bounds, adds nothing.
  absl::Status AddPoints(const Evaluation& in, std::vector<txn::Key>* keys) const;
  absl::Status AddRanges(const Evaluation& in, std::vector<txn::KeyRange>* ranges) const;

 private:
  bool IsPoint(const KeySpan& span) const;
  // One, but for each element of arrays; none where there is a null.
  absl::StatusOr<std::vector<Row>> PrefixesOf(const KeySpan& span, const Evaluation& in) const;

  const Table& table_;
  const Index& index_;
  const std::vector<KeySpan>& spans_;
  const IndexCodec& codec_;
  bool points_ = false;
};

// Sorts them and makes one of those that touch each other.
void Unite(std::vector<txn::KeyRange>* ranges);

}  // namespace sql

#endif  // SQL_EXEC_KEY_SPANS_H_
