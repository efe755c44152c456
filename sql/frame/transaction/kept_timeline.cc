#include "sql/frame/transaction/kept_timeline.h"

#include <memory>
#include <vector>

#include "sql/frame/shared/statement_counts.h"
#include "sql/rows/key_names.h"

namespace sql {

void KeepTimeline(const txn::Timeline& timeline, const Catalog* catalog,
                  const SqlTransactionOptions& options) {
  const auto steps = std::make_shared<std::vector<txn::TimelineStep>>(timeline.steps());
  for (txn::TimelineStep& step : *steps) {
    if (catalog != nullptr) step.detail = NameKeysIn(*catalog, step.detail);
  }
  if (options.timeline != nullptr) *options.timeline = *steps;
  constexpr size_t kSampledStepsMax = 500;
  if (options.tally == nullptr || steps->size() > kSampledStepsMax) return;
  for (const auto& kind : options.tally->in_transaction) kind->timeline = steps;
}

}  // namespace sql
