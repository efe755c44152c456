#include "sql/exec/scan/inverted_scan.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <map>
#include <optional>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/scan/index_reader.h"
#include "sql/rows/inverted_codec.h"
#include "sql/types/internal_error.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

// Computes the union or intersection of posting lists, with one page of each in memory.
class PostingMerge {
 public:
  PostingMerge(InvertedCodec::Search search, RowAccess* rows, RowLock lock)
      : intersect_(search.intersect), rows_(*rows), lock_(lock) {
    // Further lists would cost more reads than they save. The filter tests their terms.
    constexpr size_t kIntersectedMax = 16;
    if (intersect_ && search.prefixes.size() > kIntersectedMax)
      search.prefixes.resize(kIntersectedMax);
    for (const txn::Key& prefix : search.prefixes) {
      lists_.push_back({.prefix = prefix, .unread = storage::PrefixRange(prefix)});
    }
  }

  bool done() const { return lists_.empty(); }

  // Appends the next row keys in ascending order. There may be none although more follow.
  Task<absl::Status> Next(std::deque<txn::Key>* row_keys) {
    CO_RETURN_IF_ERROR(co_await Refill());
    const std::optional<txn::Key> horizon = Horizon();
    std::map<txn::Key, size_t> counts;
    for (List& list : lists_) {
      for (; !list.page.empty() && (!horizon || list.page.front() <= *horizon);
           list.page.pop_front()) {
        ++counts[std::move(list.page.front())];
      }
    }
    for (const auto& [key, count] : counts) {
      if (!intersect_ || count == lists_.size()) row_keys->push_back(key);
    }
    const size_t ended =
        std::erase_if(lists_, [](const List& list) { return list.page.empty() && !list.unread; });
    if (intersect_ && ended > 0) lists_.clear();
    co_return absl::OkStatus();
  }

 private:
  struct List {
    txn::Key prefix;
    std::optional<txn::KeyRange> unread;
    std::deque<txn::Key> page = {};  // Row keys.
  };

  // Reads a page of each list that has none. An intersection skips the keys that another list has
  // already ruled out, so a rare term spares it most of a frequent one.
  Task<absl::Status> Refill() {
    constexpr size_t kPageRowsMin = 32;
    txn::Key lowest;
    for (const List& list : lists_) {
      if (intersect_ && !list.page.empty()) lowest = std::max(lowest, list.page.front());
    }
    std::vector<List*> drained;
    std::vector<txn::ScanQuery> queries;
    for (List& list : lists_) {
      if (!list.page.empty() || !list.unread) continue;
      list.unread->start = std::max(list.unread->start, list.prefix + lowest);
      drained.push_back(&list);
      queries.push_back(
          {.range = *list.unread, .rows_max = std::max(kPageRowsMin, kBatchRows / lists_.size())});
    }
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                        co_await rows_.ScanEach(std::move(queries), lock_, nullptr));
    for (size_t i = 0; i < pages.size(); ++i) {
      List& list = *drained[i];
      list.unread = std::move(pages[i].rest);
      for (const txn::ScannedRow& entry : pages[i].rows)
        list.page.push_back(entry.key.substr(list.prefix.size()));
    }
    co_return absl::OkStatus();
  }

  // Returns the row key up to which all lists have been read, or nullopt if they are complete.
  std::optional<txn::Key> Horizon() const {
    std::optional<txn::Key> horizon;
    for (const List& list : lists_) {
      if (!list.unread) continue;
      if (list.page.empty()) return txn::Key();
      if (!horizon || list.page.back() < *horizon) horizon = list.page.back();
    }
    return horizon;
  }

  const bool intersect_;
  RowAccess& rows_;
  const RowLock lock_;
  std::vector<List> lists_;
};

ScanPlan OnWholeTable(ScanPlan plan) {
  plan.index = &plan.table->primary();
  plan.spans.clear();
  plan.keys.clear();
  return plan;
}

class InvertedCursor final : public Cursor {
 public:
  InvertedCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        table_plan_(OnWholeTable(*plan)),
        context_(*context),
        reader_(&table_plan_, context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!merge_ && table_scan_ == nullptr) {
      if (!plan_.keys.empty()) CO_RETURN_IF_ERROR(co_await ComputeKeys(&plan_, &context_));
      CO_RETURN_IF_ERROR(Guarded([&] { return Begin(); }));
    }
    if (!merge_) co_return co_await table_scan_->Next();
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
  void Expect(size_t rows) override { fetch_rows_ = std::clamp<size_t>(rows, 1, kFetchRowsMax); }

 private:
  static constexpr size_t kFetchRowsMax = 256;

  absl::Status Begin() {
    ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    left_ = limit.value_or(std::numeric_limits<uint64_t>::max());
    fetch_rows_ = std::clamp<uint64_t>(left_, 1, fetch_rows_);
    const KeySpan& span = plan_.spans.front();
    ASSIGN_OR_RETURN(const Datum value, Evaluate(*span.prefix.front(), On(&context_, nullptr)));
    const InvertedCodec codec(*plan_.table, *plan_.index);
    if (auto search = codec.SearchFor(span.search->column, span.search->operator_name, value)) {
      // Writers of different rows that share a term need not exclude each other.
      merge_.emplace(*std::move(search), context_.rows,
                     plan_.lock == RowLock::kExclusive ? RowLock::kShared : plan_.lock);
    } else {
      table_scan_ = OpenScan(table_plan_, &context_);
    }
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
  // Begin() sets one of these two.
  std::optional<PostingMerge> merge_;
  CursorPtr table_scan_;
  std::deque<txn::Key> candidates_;
  uint64_t left_ = 0;
  size_t fetch_rows_ = kFetchRowsMax;
};

}  // namespace

CursorPtr OpenInvertedScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<InvertedCursor>(&node, context);
}

}  // namespace sql
