// OutcomeRecords: how a shard's outcomes lie in the store (TX-ONCE).
//
// Place:       part of ShardState. Outcomes (kernel/outcomes.h) decides what is kept.
// Pages:       a checkpoint stores most new outcomes in *pages*: records with many outcomes, under
//              the highest of their ids. An outcome has a record of its own if a group still waits
//              for it, or if an earlier checkpoint has stored a higher id. So pages do not overlap,
//              and never change.
// Forgetting:  an outcome in a page counts as removed once the sweep has passed it. The page is
//              deleted with its last outcome.
// Determinism: replicas cut their pages at different slots, and no result depends on that.
// Concurrency: one loop. The methods that take a view read the disk.
// Format:      docs/formats.md, "A shard".
#ifndef TXN_SHARD_OUTCOME_RECORDS_H_
#define TXN_SHARD_OUTCOME_RECORDS_H_

#include <cstddef>
#include <functional>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "storage/store/apply_batch.h"
#include "storage/store/view.h"
#include "txn/kernel/outcomes.h"

namespace txn {

// The outcomes of one page, by ascending id.
using OutcomePage = std::vector<std::pair<TransactionId, Outcome>>;

// Returns DATA_LOSS if the bytes are malformed.
absl::StatusOr<OutcomePage> DecodeOutcomePage(absl::string_view bytes);
// Returns nullopt if the encoded page has no outcome of `id`.
absl::StatusOr<std::optional<Outcome>> FindInPage(absl::string_view bytes, const TransactionId& id);

class OutcomeRecords {
 public:
  explicit OutcomeRecords(GroupId group) : group_(group) {}

  // Checkpoints write pages while `may_page` returns true. All pages are read regardless.
  void PageIf(std::function<bool()> may_page) { may_page_ = std::move(may_page); }
  // Continues from the checkpoint that has stored `marks`.
  void Restore(const OutcomeMarks& marks);

  // Returns the stored outcome of `id`, if there is one.
  static absl::StatusOr<std::optional<Outcome>> Find(storage::View* view, const OutcomeMarks& marks,
                                                     const TransactionId& id);
  // Returns the first `count_max` stored ids that the sweep has yet to examine, ascending.
  absl::StatusOr<std::vector<TransactionId>> ListForSweep(storage::View* view,
                                                          const OutcomeMarks& marks,
                                                          size_t count_max);
  // Adds the outcomes that were added or removed since the last checkpoint to `batch`.
  void Checkpoint(const Outcomes& outcomes, storage::ApplyBatch* batch);

 private:
  // Appends the paged ids in [from, before) to `ids`: all of them, or at least `count`.
  absl::Status ListPaged(storage::View* view, const TransactionId& from,
                         const TransactionId& before, size_t count,
                         std::vector<TransactionId>* ids);
  void Delete(const TransactionId& id, storage::ApplyBatch* batch) const;

  const GroupId group_;
  std::function<bool()> may_page_;
  TransactionId newest_stored_;  // No stored id is above it.
  // The paged ids that sweeps have listed since the last checkpoint, and whether each ends a page.
  std::map<TransactionId, bool> listed_;
};

}  // namespace txn

#endif  // TXN_SHARD_OUTCOME_RECORDS_H_
