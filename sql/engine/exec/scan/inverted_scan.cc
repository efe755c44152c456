#include "sql/engine/exec/scan/inverted_scan.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/posting_merge.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/expression/terms/inverted_index.h"
#include "sql/engine/types/internal_error.h"

namespace sql {

using runtime::Task;

namespace {

absl::StatusOr<TermQuery> TermQueryOf(const KeySpan::Search& search, const InvertedIndex& index,
                                      const Row& values, const Evaluation& in) {
  std::vector<TermQuery> parts;
  for (const KeySpan::Search& part : search.parts) {
    ASSIGN_OR_RETURN(parts.emplace_back(), TermQueryOf(part, index, values, in));
  }
  if (search.test == nullptr)
    return search.any ? TermQuery::AnyOf(std::move(parts)) : TermQuery::AllOf(std::move(parts));
  const Datum& operand = values[search.value];
  const Type type = index.TypeOf(search.column);
  for (const Datum& value : search.any && !operand.is_null()
                                ? absl::MakeConstSpan(operand.array().elements)
                                : absl::MakeConstSpan(&operand, 1)) {
    if (value.is_null()) continue;
    ASSIGN_OR_RETURN(parts.emplace_back(),
                     search.query({*search.test, search.column, type, value, in}));
  }
  return TermQuery::AnyOf(std::move(parts));
}

class InvertedCursor final : public Cursor {
 public:
  InvertedCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        table_plan_(OnWholeTable(*plan)),
        context_(*context),
        reader_(&table_plan_, context, /*counted=*/plan) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!merge_) {
      if (!plan_.keys.empty()) CO_RETURN_IF_ERROR(co_await ComputeKeys(&plan_, &context_));
      TermQuery query;
      CO_RETURN_IF_ERROR(Guarded([&] { return Begin(&query); }));
      CO_ASSIGN_OR_RETURN(const bool helps, co_await merge_->Start(std::move(query)));
      CountScans(context_.links.usage, plan_, 1);
      if (!helps) table_scan_ = OpenScan(table_plan_, &context_);
    }
    if (table_scan_ != nullptr) co_return co_await table_scan_->Next();
    while (left_ > 0 && (reader_.has_more() || !candidates_.empty() || !merge_->done())) {
      if (!reader_.has_more() && candidates_.empty()) {
        CO_RETURN_IF_ERROR(co_await merge_->Next(&candidates_));
        continue;
      }
      CO_ASSIGN_OR_RETURN(
          IndexReader::Found found,
          co_await (reader_.has_more() ? reader_.More() : reader_.Get(TakeCandidates())));
      if (found.rows.size() > left_) found.rows.resize(left_);
      left_ -= found.rows.size();
      if (!found.rows.empty()) co_return std::move(found.rows);
    }
    co_return Batch();
  }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.rows) fetch_rows_ = std::clamp<size_t>(*hints.rows, 1, kFetchRowsMax);
    return false;
  }

 private:
  static constexpr size_t kFetchRowsMax = 256;

  absl::Status Begin(TermQuery* query) {
    ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    left_ = limit.value_or(std::numeric_limits<uint64_t>::max());
    fetch_rows_ = std::clamp<uint64_t>(left_, 1, fetch_rows_);
    const KeySpan& span = plan_.spans.front();
    const Evaluation in = On(&context_, nullptr);
    Row values;
    for (const ExpressionPtr& value : span.prefix) {
      ASSIGN_OR_RETURN(values.emplace_back(), Evaluate(*value, in));
    }
    const InvertedIndex index(*plan_.table, *plan_.index);
    ASSIGN_OR_RETURN(*query, TermQueryOf(*span.search, index, values, in));
    // Writers of different rows that share a term need not exclude each other.
    merge_.emplace(index.codec(), context_.rows,
                   IsExclusive(plan_.lock) ? RowLock::kShared : plan_.lock);
    return absl::OkStatus();
  }

  std::vector<txn::Key> TakeCandidates() {
    std::vector<txn::Key> keys;
    for (; !candidates_.empty() && keys.size() < fetch_rows_; candidates_.pop_front()) {
      keys.push_back(std::move(candidates_.front()));
    }
    fetch_rows_ = std::min(4 * fetch_rows_, kFetchRowsMax);
    return keys;
  }

  const ScanPlan& plan_;
  const ScanPlan table_plan_;
  ExecutionContext& context_;
  IndexReader reader_;
  std::optional<PostingMerge> merge_;
  CursorPtr table_scan_;  // Set if the index rules out no row.
  std::deque<txn::Key> candidates_;
  uint64_t left_ = 0;
  size_t fetch_rows_ = kFetchRowsMax;
};

}  // namespace

ScanPlan OnWholeTable(ScanPlan plan) {
  plan.index = &plan.table->primary();
  plan.spans.clear();
  plan.keys.clear();
  plan.nearest = nullptr;
  return plan;
}

CursorPtr OpenInvertedScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<InvertedCursor>(&node, context);
}

}  // namespace sql
