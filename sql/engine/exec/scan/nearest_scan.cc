#include "sql/engine/exec/scan/nearest_scan.h"

#include <algorithm>
#include <cmath>
#include <cstddef>
#include <cstdint>
#include <limits>
#include <map>
#include <memory>
#include <optional>
#include <queue>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/strings/numbers.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/inverted_scan.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/types/internal_error.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

// A search holds about this number of keys at most. For a higher LIMIT it reads the whole table.
constexpr size_t kNearestCandidatesMax = 64 << 10;

// Returns the number of leaves that the session's settings ask a search to read at least.
size_t LeavesToSearch(const Index& index, size_t leaves, const SessionFacts& session) {
  constexpr size_t kDefaultLeaves = 16;
  constexpr size_t kDefaultEfSearch = 40;
  constexpr size_t kDefaultLists = 100;
  const bool is_hnsw = index.method == IndexMethod::kHnsw;
  size_t effort = 0;
  if (!absl::SimpleAtoi(session.Setting(is_hnsw ? "hnsw.ef_search" : "ivfflat.probes").value_or(""),
                        &effort))
    return kDefaultLeaves;
  if (is_hnsw) return std::max<size_t>(1, effort * kDefaultLeaves / kDefaultEfSearch);
  const size_t lists = index.parameters.empty() ? kDefaultLists : index.parameters.front().second;
  return std::max(kDefaultLeaves, leaves * effort / lists);
}

class NearestScanCursor final : public Cursor {
 public:
  NearestScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        table_plan_(OnWholeTable(*plan)),
        context_(*context),
        reader_(&table_plan_, context, /*counted=*/plan),
        index_(*plan->table, *plan->index) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!target_ && table_scan_ == nullptr) CO_RETURN_IF_ERROR(Guarded([&] { Begin(); }));
    if (table_scan_ != nullptr) co_return co_await table_scan_->Next();
    if (grown_ == nullptr) CO_RETURN_IF_ERROR(co_await RankLeaves());
    while (true) {
      std::vector<txn::Key> keys;
      if (!reader_.has_more()) {
        while (ChooseLeaves()) CO_RETURN_IF_ERROR(co_await ReadEntries());
        if (candidates_.empty()) break;
        keys = TakeCandidates();
        if (keys.empty()) continue;
      }
      CO_ASSIGN_OR_RETURN(
          IndexReader::Found found,
          co_await (reader_.has_more() ? reader_.More() : reader_.Get(std::move(keys))));
      if (!found.rows.empty()) co_return std::move(found.rows);
    }
    ReportImbalance();
    co_return Batch();
  }

 private:
  static constexpr size_t kFetchRowsMax = 256;
  static constexpr size_t kLeavesAtOnce = 32;
  // A search that needs many rows must look further. These entries cost about as much as one row.
  static constexpr size_t kEntriesPerFetch = 32;
  static constexpr double kNoCutoff = std::numeric_limits<double>::infinity();

  struct Unread {
    size_t leaf = 0;
    txn::KeyRange range;
  };
  struct Candidate {
    double least_distance = 0;
    txn::Key entry;

    friend auto operator<=>(const Candidate&, const Candidate&) = default;
  };

  void Begin() {
    CountScans(context_.links.usage, plan_, 1);
    const Datum& count = context_.variables[plan_.nearest->count];
    if (!count.is_null() && context_.session->Setting("enable_indexscan") != "off")
      target_ = VectorTarget::Of(&index_, context_.variables[plan_.nearest->target]);
    if (!target_) {
      table_scan_ = OpenScan(table_plan_, &context_);
      return;
    }
    wanted_rows_ = static_cast<size_t>(count.integer());
  }

  Task<absl::Status> RankLeaves() {
    const SessionFacts& session = *context_.session;
    const RowLock lock = plan_.lock == RowLock::kPlain ? RowLock::kPlain : RowLock::kShared;
    CO_ASSIGN_OR_RETURN(
        grown_, co_await ReadGrownLeaves(context_.rows, lock, &index_, session.vector_upkeep()));
    target_->RankLeaves(*grown_, LeavesToSearch(*plan_.index, index_.leaves(), session),
                        LeavesToSearch(*plan_.index, grown_->leaves.size(), session));
    co_return absl::OkStatus();
  }

  double cutoff() const {
    const Datum& value = context_.variables[plan_.nearest->cutoff];
    return value.is_null() ? kNoCutoff : value.real();
  }

  // Returns whether entries must be read before the next fetch. They are then in `unread_`.
  bool ChooseLeaves() {
    const double farthest = cutoff();
    std::erase_if(candidates_, [&](const Candidate& one) { return one.least_distance > farthest; });
    if (candidates_.size() >= kNearestCandidatesMax) return false;
    if (!unread_.empty()) return true;
    const bool starves = candidates_.empty() && farthest == kNoCutoff;
    const uint64_t wanted = std::max<uint64_t>(kEntriesPerFetch * std::max(wanted_rows_, fetched_),
                                               starves ? 2 * entries_ : 0);
    // If the leaves so far were nearly empty, the next ones are taken to be so too.
    const uint64_t each = std::max<uint64_t>(
        1, leaves_.empty() ? index_.PlannedRows() / index_.leaves() : entries_ / leaves_.size());
    while (target_->has_leaves() && unread_.size() < kLeavesAtOnce &&
           (target_->has_required_leaves() || entries_ + each * unread_.size() < wanted)) {
      AddLeaf(leaves_.emplace(target_->TakeLeaf(), 0).first->first);
    }
    if (unread_.empty() && starves && !std::exchange(has_read_nulls_, true))
      AddLeaf(VectorIndex::kNoDistanceLeaf);
    return !unread_.empty();
  }
  void AddLeaf(size_t leaf) {
    unread_.push_back({leaf, storage::PrefixRange(index_.PrefixOf(leaf))});
  }

  Task<absl::Status> ReadEntries() {
    constexpr size_t kBytesAtOnce = 8 << 20;
    std::vector<Unread> asked = std::exchange(unread_, {});
    std::vector<txn::ScanQuery> queries;
    queries.reserve(asked.size());
    for (Unread& one : asked)
      queries.push_back({.range = std::move(one.range), .bytes_max = kBytesAtOnce / kLeavesAtOnce});
    // Writers of different rows of one leaf need not exclude each other.
    const RowLock lock = IsExclusive(plan_.lock) ? RowLock::kShared : plan_.lock;
    CO_ASSIGN_OR_RETURN(std::vector<txn::ScanPage> pages,
                        co_await context_.rows->ScanEach(std::move(queries), lock, nullptr));
    size_t total = candidates_.size();
    for (const txn::ScanPage& page : pages) total += page.rows.size();
    candidates_.reserve(total);
    for (size_t i = 0; i < pages.size(); ++i) {
      AddCandidates(asked[i].leaf, &pages[i].rows);
      if (pages[i].rest) unread_.push_back({asked[i].leaf, *std::move(pages[i].rest)});
    }
    co_return runtime::CheckInterrupt();
  }

  void AddCandidates(size_t leaf, std::vector<txn::ScannedRow>* entries) {
    CountFigure(context_, &StepFigures::read, entries->size());
    if (leaf != VectorIndex::kNoDistanceLeaf) {
      entries_ += entries->size();
      leaves_[leaf] += entries->size();
    }
    const double farthest = cutoff();
    for (txn::ScannedRow& entry : *entries) {
      const VectorIndex::HomeEntry home = VectorIndex::AtHome(leaf, entry.value);
      target_->Enter(home.leaf);
      const double least = target_->LeastDistance(home.value);
      if (least > farthest) continue;
      candidates_.push_back({least, std::move(entry.key)});
    }
  }

  // Returns the keys of the next rows to fetch.
  std::vector<txn::Key> TakeCandidates() {
    const size_t count =
        std::min({std::max(wanted_rows_, fetched_), kFetchRowsMax, candidates_.size()});
    // Only these are sorted, because the cutoff that they give drops most of the others.
    std::partial_sort(candidates_.rbegin(), candidates_.rbegin() + static_cast<ptrdiff_t>(count),
                      candidates_.rend());
    std::vector<txn::Key> keys;
    for (size_t i = 0; i < count; ++i) {
      txn::Key key(index_.RowKeyOf(candidates_.back().entry));
      candidates_.pop_back();
      if (!IsRepeated(key)) keys.push_back(std::move(key));
    }
    fetched_ += count;
    return keys;
  }

  // SC-VECTORS: if an entry has moved since the snapshot, and the transaction has then changed its
  // row, the snapshot still shows the old entry beside the new one.
  bool IsRepeated(const txn::Key& row) {
    return context_.rows->isolation() != Isolation::kSerializable && !taken_.insert(row).second;
  }

  void ReportImbalance() const {
    const uint64_t grown_max = grown_->LeafRowsMax();
    VectorUpkeep::Changes changes;
    for (const auto& [leaf, entries] : leaves_) {
      const GrownLeaves::Leaf* const grown = grown_->Find(leaf);
      if (grown != nullptr ? entries > grown_max || grown->IsDepleted(entries)
                           : entries > index_.HomeRowsMax(leaf, *grown_))
        changes[leaf] = VectorUpkeep::kChangesPerLook;
    }
    ReportLeaves(*context_.session, index_, changes);
  }

  const ScanPlan& plan_;
  const ScanPlan table_plan_;
  ExecutionContext& context_;
  IndexReader reader_;
  const VectorIndex index_;
  // Begin() sets one of these two.
  std::optional<VectorTarget> target_;
  CursorPtr table_scan_;

  size_t wanted_rows_ = 0;
  GrownLeavesPtr grown_;
  std::map<size_t, uint64_t> leaves_;  // Those that were chosen so far, with their entries.
  absl::flat_hash_set<txn::Key> taken_;
  std::vector<Unread> unread_;
  bool has_read_nulls_ = false;
  std::vector<Candidate> candidates_;  // In no order.
  uint64_t entries_ = 0;
  size_t fetched_ = 0;
};

class NearestInputCursor final : public Cursor {
 public:
  NearestInputCursor(const SortPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (run_.input == nullptr) CO_RETURN_IF_ERROR(co_await Begin());
    CO_ASSIGN_OR_RETURN(Batch rows, co_await run_.input->Next());
    if (run_.count > 0) CO_RETURN_IF_ERROR(Guarded([&] { return LowerCutoff(rows); }));
    co_return rows;
  }
  bool Rewind() override {
    run_ = {};
    return true;
  }

 private:
  Task<absl::Status> Begin() {
    CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    run_.count = limit && *limit <= kNearestCandidatesMax ? *limit : 0;
    const CursorPtr source = OpenPlan(*plan_.target, &context_);
    CO_ASSIGN_OR_RETURN(Batch target, co_await source->Next());
    const NearestSearch& search = *plan_.nearest;
    context_.variables[search.target] = std::move(target.front().front());
    context_.variables[search.count] =
        run_.count > 0 ? Datum(static_cast<int64_t>(run_.count)) : Datum();
    context_.variables[search.cutoff] = Datum();
    co_return Guarded([&] { run_.input = OpenPlan(*plan_.input, &context_); });
  }

  absl::Status LowerCutoff(const Batch& rows) {
    for (const Row& row : rows) {
      ASSIGN_OR_RETURN(const Datum distance,
                       Evaluate(*plan_.keys.front().expression, On(&context_, &row)));
      if (distance.is_null() || std::isnan(distance.real())) continue;
      run_.distances.push(distance.real());
      if (run_.distances.size() > run_.count) run_.distances.pop();
    }
    if (run_.distances.size() == run_.count)
      context_.variables[plan_.nearest->cutoff] = Datum(run_.distances.top());
    return absl::OkStatus();
  }

  const SortPlan& plan_;
  ExecutionContext& context_;

  struct RunState {
    CursorPtr input;
    size_t count = 0;                       // 0 if the sort gets all rows.
    std::priority_queue<double> distances;  // The lowest so far.
  } run_;
};

}  // namespace

CursorPtr OpenNearestScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<NearestScanCursor>(&node, context);
}

CursorPtr OpenNearestInput(const SortPlan& node, ExecutionContext* context) {
  return std::make_unique<NearestInputCursor>(&node, context);
}

}  // namespace sql
