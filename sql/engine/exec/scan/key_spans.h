// KeySpans: converts the spans of a scan to keys of the store.
//
// A span that fixes all columns of the primary key or of a unique index becomes a single key. Other
// spans become key ranges, one in each bucket that may have their entries.
#ifndef SQL_ENGINE_EXEC_SCAN_KEY_SPANS_H_
#define SQL_ENGINE_EXEC_SCAN_KEY_SPANS_H_

#include <optional>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/plan/trees/plan.h"
#include "sql/engine/rows/row_codec.h"
#include "txn/gateway/transaction.h"

namespace sql {

class KeySpans {
 public:
  // Both arguments must outlive this object.
  KeySpans(const ScanPlan* plan, const IndexCodec* codec);

  // Whether each span is one key at most.
  bool are_points() const { return points_; }

  // These evaluate the spans and append their keys or ranges. Spans that are empty or contain a
  // null are skipped.
  absl::Status AddPoints(const Evaluation& in, std::vector<txn::Key>* keys) const;
  absl::Status AddRanges(const Evaluation& in, std::vector<txn::KeyRange>* ranges) const;

 private:
  using Prefix = absl::InlinedVector<Datum, 3>;
  using Prefixes = absl::InlinedVector<Prefix, 1>;

  bool IsPoint(const KeySpan& span) const;
  // Evaluates the span's prefix, once for each combination of array elements. Skips prefixes that
  // contain a null. `prefixes` must be empty.
  static absl::Status EvaluatePrefixes(const KeySpan& span, const Evaluation& in,
                                       Prefixes* prefixes);
  void AddWholeKey(const Datum& key, std::vector<txn::Key>* keys) const;
  void AddOverlapping(const Prefixes& prefixes, const Type& type, const Datum& value,
                      std::vector<txn::KeyRange>* ranges) const;

  const Table& table_;
  const Index& index_;
  const std::vector<KeySpan>& spans_;
  const IndexCodec& codec_;
  const bool merges_buckets_;
  bool points_ = false;
};

// Sorts the ranges and merges those that overlap or touch.
void Unite(std::vector<txn::KeyRange>* ranges);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_KEY_SPANS_H_
