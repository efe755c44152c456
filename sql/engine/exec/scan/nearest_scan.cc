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
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/scan/entry_bounds.h"
#include "sql/engine/exec/scan/index_reader.h"
#include "sql/engine/exec/scan/inverted_scan.h"
#include "sql/engine/exec/scan/near_candidates.h"
#include "sql/engine/exec/usage_tally.h"
#include "sql/engine/exec/vector_upkeep.h"
#include "sql/engine/expression/vectors/recall.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "sql/engine/types/internal_error.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

// A search holds about this number of keys at most. For a higher LIMIT it reads the whole table.
constexpr size_t kNearestCandidatesMax = 64 << 10;

// What the session's settings ask a search to read.
struct SearchEffort {
  static SearchEffort Of(const Index& index, const SessionFacts& session) {
    constexpr double kDefaultEfSearch = 40;
    constexpr double kDefaultLists = 100;
    const bool is_hnsw = index.method == IndexMethod::kHnsw;
    double effort = 0;
    if (!absl::SimpleAtod(
            session.Setting(is_hnsw ? "hnsw.ef_search" : "ivfflat.probes").value_or(""), &effort))
      return {};
    if (is_hnsw) return {.of_measure = effort / kDefaultEfSearch};
    return {.of_all = effort /
                      (index.parameters.empty() ? kDefaultLists : index.parameters.front().second)};
  }
  size_t Leaves(size_t measured, size_t all) const {
    return static_cast<size_t>(std::max(
        {1.0, of_measure * static_cast<double>(measured), of_all * static_cast<double>(all)}));
  }

  double of_measure = 1;
  double of_all = 0;
};

class NearestScanCursor final : public Cursor {
 public:
  NearestScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan),
        table_plan_(OnWholeTable(*plan)),
        context_(*context),
        reader_(&table_plan_, context, /*counted=*/plan),
        index_(*plan->table, *plan->index),
        takes_hints_(plan->lock == RowLock::kPlain &&
                     context->rows->isolation() == Isolation::kSerializable) {}

  Task<absl::StatusOr<Batch>> Next() override {
    if (!target_ && table_scan_ == nullptr) CO_RETURN_IF_ERROR(Guarded([&] { Begin(); }));
    if (table_scan_ != nullptr) {
      CO_ASSIGN_OR_RETURN(Batch rows, co_await table_scan_->Next());
      ended_ = rows.empty();
      co_return rows;
    }
    while (true) {
      if (walk_.grown == nullptr) CO_RETURN_IF_ERROR(co_await RankLeaves());
      std::vector<txn::Key> keys;
      if (!reader_.has_more()) {
        while (ChooseLeaves()) CO_RETURN_IF_ERROR(co_await ReadEntries());
        if (walk_.candidates.empty()) {
          if (!NeedsLocks()) break;
          if (std::exchange(may_pause_, false)) co_return Batch();
          takes_hints_ = false;
          walk_ = {};
        }
        keys = TakeCandidates();
        if (keys.empty()) continue;
      }
      CO_ASSIGN_OR_RETURN(
          IndexReader::Found found,
          co_await (reader_.has_more() ? reader_.More() : reader_.Get(std::move(keys))));
      passed_ += found.rows.size();
      if (!found.rows.empty()) co_return std::move(found.rows);
    }
    ReportImbalance();
    ended_ = true;
    co_return Batch();
  }
  bool ended() const override { return ended_; }
  bool TakeHints(const CursorHints& hints) override {
    if (hints.may_pause) may_pause_ = shares_cutoff_ = true;
    return false;
  }

 private:
  static constexpr size_t kFetchRowsMax = 256;
  // A search that needs many rows must look further. These entries cost about as much as one row.
  static constexpr size_t kEntriesPerFetch = 32;
  static constexpr size_t kLeavesPerScan = 32;
  static constexpr double kNoCutoff = std::numeric_limits<double>::infinity();

  // A leaf, or what is left of it.
  struct Unread {
    size_t leaf = 0;
    txn::KeyRange range;
  };
  // One walk through the leaves.
  struct Walk {
    std::optional<runtime::Timestamp> hints_at;  // Set if it reads entries without locks.
    GrownLeavesPtr grown;
    RecallMeasure measure;
    std::map<size_t, uint64_t> leaves;  // Those that were chosen so far, with their entries.
    std::vector<Unread> unread;         // They ascend.
    bool has_rests = false;             // Whether an earlier scan has left them.
    bool has_read_nulls = false;
    NearCandidates candidates;
    uint64_t entries = 0;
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
    effort_ = SearchEffort::Of(*plan_.index, *context_.session);
  }

  RowRead ReadOfIndex(RowRead::Kind kind, RowLock lock) {
    return {.kind = kind, .lock = lock, .hints_at = takes_hints_ ? &walk_.hints_at : nullptr};
  }

  Task<absl::Status> RankLeaves() {
    const RowLock lock = plan_.lock == RowLock::kPlain ? RowLock::kPlain : RowLock::kShared;
    CO_ASSIGN_OR_RETURN(walk_.grown, co_await ReadGrownLeaves(
                                         context_.rows, ReadOfIndex(RowRead::Kind::kKeys, lock),
                                         &index_, context_.session->vector_upkeep()));
    CO_ASSIGN_OR_RETURN(walk_.measure, RecallMeasure::Of(index_.tree(), *walk_.grown));
    target_->RankLeaves(*walk_.grown);
    co_return absl::OkStatus();
  }

  // SC-VECTORS: a search may miss a row, but one that ends below its LIMIT says that there are no
  // more rows. Only locks keep that true.
  bool NeedsLocks() const { return walk_.hints_at && cutoff() == kNoCutoff; }

  double cutoff() const {
    const Datum& value = context_.variables[plan_.nearest->cutoff];
    return value.is_null() ? kNoCutoff : value.real();
  }

  // Conditions that reject rows, and leaves that have lost rows, make the wanted ones lie as far
  // away as a larger number of the nearest did when the index was measured.
  size_t RequiredLeaves() const {
    const RecallMeasure& measure = walk_.measure;
    // The second term covers the rows that a step above rejects, such as a join.
    auto nearest = static_cast<double>(std::max(wanted_rows_ * (fetched_ + 1) / (passed_ + 1),
                                                std::min(fetched_ / 2, fetched_for_limit_)));
    if (measure.leaves > 0 && !walk_.leaves.empty()) {
      const uint64_t expected =
          std::min<uint64_t>(walk_.leaves.size(), measure.for_ten) * measure.rows / measure.leaves;
      nearest *=
          std::max(1.0, static_cast<double>(expected) / static_cast<double>(walk_.entries + 1));
    }
    const size_t all = RecallMeasure::LeavesOf(index_.tree(), *walk_.grown);
    return effort_.Leaves(measure.LeavesFor(nearest, all), all);
  }

  // Returns whether entries must be read before the next fetch. They are then in `unread`.
  bool ChooseLeaves() {
    const double farthest = cutoff();
    walk_.candidates.DropBeyond(farthest);
    if (walk_.candidates.size() >= kNearestCandidatesMax) return false;
    if (!walk_.unread.empty()) return true;
    const bool starves = walk_.candidates.empty() && farthest == kNoCutoff;
    const uint64_t wanted = std::max<uint64_t>(kEntriesPerFetch * std::max(wanted_rows_, fetched_),
                                               starves ? 2 * walk_.entries : 0);
    // If the leaves so far were nearly empty, the next ones are taken to be so too.
    const uint64_t each =
        std::max<uint64_t>(1, walk_.leaves.empty() ? index_.PlannedRows() / index_.leaves()
                                                   : walk_.entries / walk_.leaves.size());
    // A read with locks brings the entries themselves, and not only their bounds.
    const size_t at_once = context_.bounds_entries && plan_.lock == RowLock::kPlain ? 128 : 32;
    const size_t required = RequiredLeaves();
    std::vector<size_t> chosen;
    while (target_->HasLeaves() && chosen.size() < at_once &&
           (target_->HasLeaves(required) || walk_.entries + each * chosen.size() < wanted)) {
      chosen.push_back(walk_.leaves.emplace(target_->TakeLeaf(required), 0).first->first);
    }
    if (chosen.empty() && starves && !std::exchange(walk_.has_read_nulls, true))
      chosen.push_back(VectorIndex::kNoDistanceLeaf);
    std::ranges::sort(chosen);
    for (const size_t leaf : chosen)
      walk_.unread.push_back({leaf, storage::PrefixRange(index_.PrefixOf(leaf))});
    return !chosen.empty();
  }

  static txn::ScanQuery QueryFor(absl::Span<const Unread> leaves, size_t leaves_at_once) {
    constexpr size_t kLeafBytes = 256 << 10;
    constexpr size_t kBytesAtOnceMin = 4 << 20;
    constexpr size_t kLeafRows = 1024;
    return {.range = {leaves.front().range.start, leaves.back().range.end},
            .rows_max = kLeafRows * std::max<size_t>(leaves.size(), 4),
            .bytes_max = leaves.size() * std::max(kLeafBytes, kBytesAtOnceMin / leaves_at_once)};
  }

  txn::RowProgramPtr BoundsIn(absl::Span<const Unread> leaves) {
    std::vector<txn::Key> prefixes;
    std::vector<LeafTarget> targets;
    // In an index without a tree, all entries of the grown leaves have the home 0.
    if (leaves.front().leaf != 0 && leaves.back().leaf >= GrownLeaves::kFirstNumber)
      targets.push_back(target_->From(0));
    for (const Unread& one : leaves) {
      prefixes.push_back(index_.PrefixOf(one.leaf));
      if (one.leaf < GrownLeaves::kFirstNumber) targets.push_back(target_->From(one.leaf));
    }
    return std::make_shared<const EntryBounds>(std::move(prefixes), std::move(targets), cutoff());
  }

  // Returns what the leaves have within the ranges, which ascend.
  static std::vector<Unread> Within(const std::vector<Unread>& leaves,
                                    absl::Span<const txn::KeyRange> ranges) {
    std::vector<Unread> within;
    auto first = leaves.begin();
    for (const txn::KeyRange& range : ranges) {
      while (first != leaves.end() && first->range.end <= range.start) ++first;
      for (auto one = first; one != leaves.end() && one->range.start < range.end; ++one)
        within.push_back({one->leaf, txn::Intersection(one->range, range)});
    }
    return within;
  }

  // Offers a snapshot scans of several leaves each, because a call costs more than a leaf.
  void OfferBounds(const std::vector<Unread>& asked, size_t together, RowRead* read) {
    const txn::KeyRange all{asked.front().range.start, asked.back().range.end};
    for (const txn::KeyRange& shard : context_.rows->locator().CutAtShards({all})) {
      const std::vector<Unread> within = Within(asked, {&shard, 1});
      for (absl::Span<const Unread> left = within; !left.empty();) {
        const absl::Span<const Unread> some = left.subspan(0, together);
        read->offered.emplace_back(QueryFor(some, asked.size()), BoundsIn(some));
        left.remove_prefix(some.size());
      }
    }
  }

  Task<absl::Status> ReadEntries() {
    const std::vector<Unread> asked = std::exchange(walk_.unread, {});
    // Writers of different rows of one leaf need not exclude each other.
    RowRead read =
        ReadOfIndex(RowRead::Kind::kScans, IsExclusive(plan_.lock) ? RowLock::kShared : plan_.lock);
    for (size_t first = 0, end = 1; first < asked.size(); ++end) {
      if (end < asked.size() && asked[end - 1].range.end == asked[end].range.start) continue;
      read.scans.push_back(QueryFor({&asked[first], end - first}, asked.size()));
      first = end;
    }
    // What a scan has left is read leaf by leaf, so that no leaf waits for the pages of another.
    if (context_.bounds_entries) OfferBounds(asked, walk_.has_rests ? 1 : kLeavesPerScan, &read);
    CO_ASSIGN_OR_RETURN(txn::ReadResult result, co_await context_.rows->Read(std::move(read)));
    std::vector<txn::KeyRange> rests;
    for (txn::ScanPage& page : result.pages) {
      CO_RETURN_IF_ERROR(AddCandidates(page.rows));
      if (page.rest) rests.push_back(*std::move(page.rest));
    }
    walk_.unread = Within(asked, rests);
    walk_.has_rests = !walk_.unread.empty();
    co_return runtime::CheckInterrupt();
  }

  absl::Status AddCandidates(const std::vector<txn::ScannedRow>& page) {
    const double farthest = cutoff();
    const auto add = [&](double least, absl::string_view row) {
      if (least > farthest) return;
      walk_.candidates.Add(least, row);
    };
    for (const auto& [key, value] : page) {
      const size_t leaf = index_.LeafOfKey(key);
      uint64_t entries = 1;
      if (index_.DescribesLeaves(key)) {
        ASSIGN_OR_RETURN(entries, EntryBounds::Unpack(value, add));
      } else {
        const VectorIndex::HomeEntry home = VectorIndex::AtHome(leaf, value);
        add(target_->From(home.leaf).LeastDistance(home.value), index_.RowKeyOf(key));
      }
      CountFigure(context_, &StepFigures::read, entries);
      if (leaf == VectorIndex::kNoDistanceLeaf) continue;
      walk_.entries += entries;
      walk_.leaves[leaf] += entries;
    }
    return absl::OkStatus();
  }

  // Returns the keys of the next rows to fetch.
  std::vector<txn::Key> TakeCandidates() {
    std::vector<txn::Key> keys =
        walk_.candidates.TakeNearest(std::min(std::max(wanted_rows_, fetched_), kFetchRowsMax));
    fetched_ += keys.size();
    if (shares_cutoff_ || cutoff() == kNoCutoff) fetched_for_limit_ = fetched_;
    std::erase_if(keys, [this](const txn::Key& key) { return IsRepeated(key); });
    return keys;
  }

  // SC-VECTORS: if an entry has moved since the snapshot, and the transaction has then changed its
  // row, the snapshot still shows the old entry beside the new one. A second walk repeats rows too.
  bool IsRepeated(const txn::Key& row) {
    if (walk_.hints_at || context_.rows->isolation() != Isolation::kSerializable)
      return !taken_.insert(row).second;
    return taken_.contains(row);
  }

  void ReportImbalance() const {
    const GrownLeaves& all = *walk_.grown;
    const uint64_t grown_max = all.LeafRowsMax();
    VectorUpkeep::Changes changes;
    for (const auto& [leaf, entries] : walk_.leaves) {
      const GrownLeaves::Leaf* const grown = all.Find(leaf);
      if (grown != nullptr ? entries > grown_max || grown->IsDepleted(entries)
                           : entries > index_.HomeRowsMax(leaf, all))
        changes[leaf] = VectorUpkeep::kChangesPerLook;
    }
    if (walk_.measure.IsOutdated(index_.tree(), all))
      changes[VectorUpkeep::kMeasure] = VectorUpkeep::kChangesPerLook;
    ReportLeaves(*context_.session, index_, changes);
  }

  const ScanPlan& plan_;
  const ScanPlan table_plan_;
  ExecutionContext& context_;
  IndexReader reader_;
  const VectorIndex index_;
  bool takes_hints_;
  bool may_pause_ = false;
  bool shares_cutoff_ = false;  // The rows of other partitions set it too.
  bool ended_ = false;
  // Begin() sets one of these two.
  std::optional<VectorTarget> target_;
  CursorPtr table_scan_;

  size_t wanted_rows_ = 0;
  SearchEffort effort_;
  Walk walk_;
  absl::flat_hash_set<txn::Key> taken_;
  size_t fetched_ = 0;
  size_t passed_ = 0;             // Those that have met the scan's own conditions.
  size_t fetched_for_limit_ = 0;  // The later ones are fetched because their bounds are loose.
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
