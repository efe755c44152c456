#include "sql/engine/exec/scan/posting_merge.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "txn/gateway/snapshots/unread_ranges.h"

namespace sql {

using runtime::Task;

namespace {

constexpr size_t kPostingPageRowsMin = 32;
constexpr size_t kRangeEntriesMax = 100'000;  // For all ranges of terms in one query.

void CollectTermRanges(TermQuery* query, std::vector<TermQuery*>* ranges) {
  if (query->terms && query->terms->last) ranges->push_back(query);
  for (TermQuery& part : query->parts) CollectTermRanges(&part, ranges);
}

}  // namespace

Task<absl::StatusOr<bool>> PostingMerge::Start(TermQuery query) {
  query = Simplified(std::move(query));
  std::vector<TermQuery*> ranges;
  CollectTermRanges(&query, &ranges);
  for (TermQuery* const part : ranges) {
    const txn::KeyRange range = codec_.RangeOf(*part->terms);
    CO_ASSIGN_OR_RETURN(std::optional<std::deque<txn::Key>> keys, co_await ReadRange(range));
    if (keys) {
      ranges_[{range.start, range.end}] = *std::move(keys);
    } else {
      *part = TermQuery();
    }
  }
  query = Simplified(std::move(query));
  if (query.holds_always()) co_return false;
  AddNode(query, 0);
  ranges_.clear();
  lowest_ = LowestOf(nodes_.front());
  co_return true;
}

Task<absl::StatusOr<std::optional<std::deque<txn::Key>>>> PostingMerge::ReadRange(
    txn::KeyRange range) {
  std::deque<txn::Key> keys;
  for (txn::UnreadRanges unread({std::move(range)}); !unread.done();) {
    if (range_entries_ >= kRangeEntriesMax) co_return std::nullopt;
    std::vector<txn::ScanQuery> queries = unread.NextQueries(1, 4 * kBatchRows);
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                        co_await rows_.ScanEach(std::move(queries), lock_, nullptr));
    for (const txn::ScannedRow& entry : pages.front().rows) {
      CO_ASSIGN_OR_RETURN(keys.emplace_back(), codec_.RowKeyOf(entry.key));
    }
    range_entries_ += pages.front().rows.size();
    unread.Advance(&pages.front());
  }
  std::ranges::sort(keys);
  keys.erase(std::unique(keys.begin(), keys.end()), keys.end());
  co_return keys;
}

void PostingMerge::AddNode(const TermQuery& query, size_t parent) {
  const size_t own = nodes_.size();
  Node& node = nodes_.emplace_back(Node{.parent = parent, .needed = query.needed});
  if (own > 0) nodes_[parent].parts.push_back(own);
  if (query.terms) {
    txn::KeyRange range = codec_.RangeOf(*query.terms);
    if (query.terms->last) {
      node.page = ranges_[{range.start, range.end}];
    } else {
      node.prefix = range.start;
      node.unread = std::move(range);
    }
  }
  for (const TermQuery& part : query.parts) AddNode(part, own);
}

// Each list skips the keys that the others have already ruled out, so a rare term spares the merge
// most of a frequent one.
Task<absl::Status> PostingMerge::Next(std::deque<txn::Key>* row_keys) {
  CO_RETURN_IF_ERROR(runtime::CheckInterrupt());
  const size_t rows = std::max(kPostingPageRowsMin, kBatchRows / nodes_.size());
  std::vector<Node*> drained;
  std::vector<txn::ScanQuery> queries;
  for (Node& list : nodes_) {
    while (!list.page.empty() && list.page.front() < *lowest_) list.page.pop_front();
    if (!list.page.empty() || !list.unread) continue;
    list.unread->start = std::max(list.unread->start, list.prefix + *lowest_);
    drained.push_back(&list);
    queries.push_back({.range = *list.unread, .rows_max = rows});
  }
  std::vector<txn::ScanPage> pages;
  if (!queries.empty()) {
    CO_ASSIGN_OR_RETURN(pages, co_await rows_.ScanEach(std::move(queries), lock_, nullptr));
  }
  for (size_t i = 0; i < pages.size(); ++i) {
    Node& list = *drained[i];
    list.unread = std::move(pages[i].rest);
    for (const txn::ScannedRow& entry : pages[i].rows)
      list.page.push_back(entry.key.substr(list.prefix.size()));
  }
  MergePages(row_keys);
  lowest_ = LowestOf(nodes_.front());
  co_return absl::OkStatus();
}

void PostingMerge::MergePages(std::deque<txn::Key>* row_keys) {
  const std::optional<txn::Key> horizon = Horizon();
  std::map<txn::Key, std::vector<size_t>> lists_of_rows;
  for (size_t i = 0; i < nodes_.size(); ++i) {
    std::deque<txn::Key>& page = nodes_[i].page;
    for (; !page.empty() && (!horizon || page.front() <= *horizon); page.pop_front())
      lists_of_rows[std::move(page.front())].push_back(i);
  }
  for (const auto& [key, lists] : lists_of_rows) {
    if (Satisfies(lists)) row_keys->push_back(key);
  }
}

bool PostingMerge::Satisfies(const std::vector<size_t>& lists) const {
  std::map<size_t, size_t> satisfied_parts;
  for (size_t node : lists) {
    while (node != 0) {
      const size_t parent = nodes_[node].parent;
      if (++satisfied_parts[parent] != nodes_[parent].needed) break;
      node = parent;
    }
    if (node == 0) return true;
  }
  return false;
}

std::optional<txn::Key> PostingMerge::LowestOf(const Node& node) const {
  if (!node.page.empty()) return node.page.front();
  if (node.unread) return node.unread->start.substr(node.prefix.size());
  std::vector<txn::Key> lowest;
  for (const size_t part : node.parts) {
    if (std::optional<txn::Key> key = LowestOf(nodes_[part])) lowest.push_back(*std::move(key));
  }
  if (lowest.empty() || lowest.size() < node.needed) return std::nullopt;
  std::ranges::sort(lowest);
  return lowest[node.needed - 1];
}

std::optional<txn::Key> PostingMerge::Horizon() const {
  std::optional<txn::Key> horizon;
  for (const Node& list : nodes_) {
    if (!list.unread) continue;
    if (list.page.empty()) return txn::Key();
    if (!horizon || list.page.back() < *horizon) horizon = list.page.back();
  }
  return horizon;
}

}  // namespace sql
