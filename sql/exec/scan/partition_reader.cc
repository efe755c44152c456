#include "sql/exec/scan/partition_reader.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/catalog/oids.h"
#include "sql/exec/memory_hold.h"
#include "sql/exec/open_partitions.h"
#include "sql/exec/read_ahead.h"
#include "sql/exec/spill/sort_rows.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

LeafRows::LeafRows(const ScanPlan* whole, const LeafScan* leaf, const Catalog* catalog)
    : whole_(*whole), leaf_(*leaf) {
  if (!leaf->key_slots.empty()) codec_.emplace(*catalog, *leaf->table, leaf->table->primary());
  for (size_t i = 0; i < leaf->sources.size(); ++i) in_place_ &= leaf->sources[i] == i;
}

void LeafRows::Convert(Batch* rows) const {
  if (in_place_) {
    for (Row& row : *rows) row.resize(leaf_.sources.size());
    return;
  }
  const PartitionTree& tree = whole_.partitions->tree();
  Row stored(codec_ ? leaf_.table->columns.size() : 0);  // It has only the primary key.
  for (Row& row : *rows) {
    for (size_t i = 0; i < leaf_.key_slots.size(); ++i)
      stored[leaf_.table->primary().columns[i].column] = row[leaf_.key_slots[i]];
    Row converted(leaf_.sources.size());
    for (size_t i = 0; i < converted.size(); ++i) {
      if (leaf_.sources[i] != PartitionTree::Leaf::kAbsent) {
        converted[i] = std::move(row[leaf_.sources[i]]);
      } else if (whole_.columns[i] == tree.table_oid_column()) {
        converted[i] = Datum(int64_t{OidOf(*leaf_.table)});
      } else if (whole_.columns[i] == tree.row_key_column()) {
        converted[i] = Datum(codec_->KeyOf(stored));
      }
    }
    row = std::move(converted);
  }
}

namespace {

class PartitionScanCursor final : public Cursor {
 public:
  PartitionScanCursor(const ScanPlan* plan, ExecutionContext* context)
      : plan_(*plan), context_(*context), memory_(context), open_(context->partitions) {
    if (is_pending()) open_->AddPending(plan_.partitions.get());
  }
  ~PartitionScanCursor() override {
    if (is_pending()) open_->RemovePending(plan_.partitions.get());
  }

  Task<absl::StatusOr<Batch>> Next() override {
    if (!begun_ && !plan_.keys.empty()) CO_RETURN_IF_ERROR(co_await ComputeKeys(&plan_, &context_));
    if (!begun_) CO_RETURN_IF_ERROR(Guarded([&] { return Begin(); }));
    for (; left_ > 0 && !drained_.empty(); drained_.pop_back()) {
      Chain& chain = *drained_.back();
      while (chain.rows.empty() && (chain.cursor != nullptr || !chain.leaves.empty())) {
        const bool opens = chain.cursor == nullptr;
        if (opens) CO_RETURN_IF_ERROR(OpenNextLeaf(&chain));
        CO_ASSIGN_OR_RETURN(chain.rows,
                            co_await (opens ? FirstRowsOf(&chain) : chain.cursor->Next()));
        if (chain.rows.empty()) chain.cursor.reset();
      }
      if (!chain.rows.empty()) CO_RETURN_IF_ERROR(Guarded([&] { return Offer(&chain); }));
    }
    co_return Guarded([&]() -> absl::StatusOr<Batch> { return TakeRows(); });
  }

  void Expect(size_t rows) override { expected_ = rows; }

 private:
  static constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

  // Leaves that are read one after the other.
  struct Chain {
    std::vector<size_t> leaves;  // Those that are still to be opened, the next one last.
    size_t leaf = 0;             // The one that `cursor` reads.
    CursorPtr cursor = {};
    std::optional<LeafRows> conversion = {};
    Batch rows = {};
    size_t next = 0;   // A position in `rows`.
    size_t bytes = 0;  // Their share of `memory_`.
  };

  // A scan with keys to compute cannot tell its leaves before it begins.
  bool is_pending() const { return open_ != nullptr && !begun_ && plan_.keys.empty(); }

  absl::Status Begin() {
    if (is_pending()) open_->RemovePending(plan_.partitions.get());
    begun_ = true;
    ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
    left_ = limit.value_or(left_);
    const PartitionScan& partitions = *plan_.partitions;
    std::vector<size_t> read = partitions.Leaves(On(&context_, nullptr));
    if (const auto& batch = context_.batch; batch && batch->target == plan_.table->id) {
      std::erase_if(read, [&](size_t leaf) {
        return partitions.tree().leaves()[leaf].table->id != batch->stored;
      });
    }
    for (size_t i = 0; open_ != nullptr && i < read.size(); ++i)
      RETURN_IF_ERROR(open_->AddToRead(*partitions.tree().leaves()[read[i]].table));
    const size_t distant = partitions.finds_one_row() ? PutHomeFirst(&read) : 0;
    if (partitions.finds_one_row()) left_ = std::min<uint64_t>(left_, 1);
    for (std::vector<size_t>& leaves : partitions.Chains(std::move(read))) {
      std::ranges::reverse(leaves);
      drained_.push_back(&chains_.emplace_back(Chain{std::move(leaves)}));
    }
    for (const OrderColumn& column : partitions.order()) {
      const auto slot = std::ranges::find(plan_.columns, column.attribute) - plan_.columns.begin();
      order_.push_back(
          {static_cast<size_t>(slot), plan_.table->columns[column.attribute].type, column.order});
    }
    // Exclusive locks are taken in the order of the leaves, so that two writers do not deadlock.
    if (plan_.lock == RowLock::kPlain && !chains_.empty()) PrepareToAskAtOnce(distant);
    return absl::OkStatus();
  }

  // Moves the leaves of other regions to the end, and returns their number.
  size_t PutHomeFirst(std::vector<size_t>* leaves) const {
    std::vector<size_t> distant;
    for (const size_t leaf : std::exchange(*leaves, {})) {
      const Table& table = *plan_.partitions->tree().leaves()[leaf].table;
      (context_.rows->IsDistant(table) ? distant : *leaves).push_back(leaf);
    }
    leaves->insert(leaves->end(), distant.begin(), distant.end());
    return distant.size();
  }

  // A leaf that the scan may never reach is not asked. It could fail, or hold locks for nothing.
  // Only a search for one row asks the last `distant` leaves together, once it gets to them.
  void PrepareToAskAtOnce(size_t distant) {
    if (plan_.partitions->finds_one_row()) {
      certain_ = chains_.front().leaves;
      certain_.resize(distant);
    } else if (chains_.size() > 1) {
      for (const Chain& chain : chains_) certain_.push_back(chain.leaves.back());
    } else if (left_ == kNoLimit && expected_ >= kBatchRows) {
      certain_ = chains_.front().leaves;
    }
    std::ranges::reverse(certain_);
    std::vector<const Table*> tables;
    tables.reserve(certain_.size());
    for (const size_t leaf : certain_)
      tables.push_back(plan_.partitions->tree().leaves()[leaf].table);
    ahead_ = ReadAhead::OfPartitions(
        &context_, plan_.table, tables,
        [this](size_t item, ExecutionContext* in) { return Rehearse(certain_[item], in); });
  }

  Task<absl::Status> Rehearse(size_t leaf, ExecutionContext* context) const {
    CO_ASSIGN_OR_RETURN(const LeafScan* const scan, plan_.partitions->PlanOf(plan_, leaf));
    const CursorPtr cursor = OpenLeaf(*scan, context);
    co_return (co_await cursor->Next()).status();
  }

  Task<absl::StatusOr<Batch>> FirstRowsOf(Chain* chain) {
    if (ahead_ == nullptr || asked_ == certain_.size() || certain_[asked_] != chain->leaf)
      return chain->cursor->Next();
    return ahead_->Run(asked_++, certain_.size(), chain->cursor->Next());
  }

  absl::Status OpenNextLeaf(Chain* chain) {
    chain->leaf = chain->leaves.back();
    ASSIGN_OR_RETURN(const LeafScan* const leaf, plan_.partitions->PlanOf(plan_, chain->leaf));
    chain->leaves.pop_back();
    chain->conversion.emplace(&plan_, leaf, context_.catalog);
    chain->cursor = OpenLeaf(*leaf, &context_);
    return absl::OkStatus();
  }

  CursorPtr OpenLeaf(const LeafScan& leaf, ExecutionContext* context) const {
    CursorPtr cursor = OpenPlan(*leaf.plan, context);
    // The chains of a merge share one batch, because each may have few of the first rows.
    constexpr size_t kFirstPageRowsMin = 16;
    const size_t share = std::max(kFirstPageRowsMin, kBatchRows / chains_.size());
    cursor->Expect(std::min<uint64_t>({share, expected_, left_}));
    return cursor;
  }

  auto ComesLater() const {
    return [this](const Chain* a, const Chain* b) {
      return CompareRows(order_, a->rows[a->next], b->rows[b->next]) > 0;
    };
  }

  // Enters a chain's new rows into the merge.
  absl::Status Offer(Chain* chain) {
    chain->conversion->Convert(&chain->rows);
    ready_.push_back(chain);
    std::ranges::push_heap(ready_, ComesLater());
    if (chains_.size() == 1) return absl::OkStatus();
    size_t bytes = 0;
    for (const Row& row : chain->rows) bytes += BytesOf(row);
    RETURN_IF_ERROR(memory_.Take(bytes));
    chain->bytes = bytes;
    return absl::OkStatus();
  }

  // Takes rows in order until a chain needs another read.
  Batch TakeRows() {
    Batch batch;
    for (BatchMeter meter; left_ > 0 && !ready_.empty() && !meter.IsFull(batch);) {
      std::ranges::pop_heap(ready_, ComesLater());
      Chain& chain = *ready_.back();
      batch.push_back(std::move(chain.rows[chain.next++]));
      --left_;
      if (chain.next < chain.rows.size()) {
        std::ranges::push_heap(ready_, ComesLater());
        continue;
      }
      chain.rows.clear();
      chain.next = 0;
      memory_.Give(std::exchange(chain.bytes, 0));
      ready_.pop_back();
      drained_.push_back(&chain);
      break;
    }
    return batch;
  }

  const ScanPlan& plan_;
  ExecutionContext& context_;
  MemoryHold memory_;
  OpenPartitions* const open_;  // May be null.
  bool begun_ = false;
  uint64_t left_ = kNoLimit;
  size_t expected_ = kBatchRows;
  std::vector<SortColumn> order_;
  std::deque<Chain> chains_;
  std::vector<Chain*> drained_;  // They must be read before the next row is known.
  std::vector<Chain*> ready_;    // A heap by their next rows.
  // The leaves that are asked at once, in the order of their opening, and how many have been.
  std::vector<size_t> certain_;
  size_t asked_ = 0;
  std::unique_ptr<ReadAhead> ahead_;  // Null unless they are asked at once.
};

}  // namespace

CursorPtr OpenPartitionScan(const ScanPlan& node, ExecutionContext* context) {
  return std::make_unique<PartitionScanCursor>(&node, context);
}

}  // namespace sql
