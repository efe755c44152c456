#include "sql/engine/exec/scan/partition_reader.h"

#include <algorithm>
#include <deque>
#include <limits>
#include <memory>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/exec/open_partitions.h"
#include "sql/engine/exec/partition_rows.h"
#include "sql/engine/exec/read_ahead.h"
#include "sql/engine/exec/scan/shard_work.h"
#include "sql/engine/exec/spill/sort_rows.h"
#include "sql/engine/expression/batches/column_batch.h"
#include "sql/engine/expression/evaluator.h"
#include "sql/engine/types/internal_error.h"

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
      } else if (whole_.columns[i] == tree.extras_column()) {
        converted[i] = PackExtras(row, leaf_.extra_slots);
      }
    }
    row = std::move(converted);
  }
}

namespace {

// Returns the columns of the whole scan as expressions on the rows of a leaf. None is the row key.
std::vector<ExpressionPtr> ColumnsFromLeaf(const ScanPlan& whole, const LeafScan& leaf) {
  std::vector<ExpressionPtr> values;
  values.reserve(leaf.sources.size());
  for (size_t i = 0; i < leaf.sources.size(); ++i) {
    const Column& column = whole.table->columns[whole.columns[i]];
    const bool is_oid = whole.columns[i] == whole.partitions->tree().table_oid_column();
    values.push_back(
        leaf.sources[i] != PartitionTree::Leaf::kAbsent
            ? MakeColumnRef(column.type, leaf.sources[i], column.name)
            : MakeConstant(column.type, is_oid ? Datum(int64_t{OidOf(*leaf.table)}) : Datum()));
  }
  return values;
}

// Passes on those hints for the whole scan that name only stored columns.
void GiveHintsToLeaf(ScanHints hints, const LeafScan& leaf, Cursor* cursor) {
  constexpr size_t kAbsent = PartitionTree::Leaf::kAbsent;
  for (size_t* const slot : hints.Slots()) *slot = leaf.sources[*slot];
  for (const JoinFilter& join : hints.joins) {
    if (join.slot != kAbsent) cursor->Hint({.matches = &join});
  }
  if (hints.top && std::ranges::count(hints.top->order, kAbsent, &SortColumn::slot) == 0)
    cursor->Hint({.top = &*hints.top});
}

bool SearchesVectors(const LeafScan& leaf) {
  const auto* const scan = std::get_if<ScanPlan>(&leaf.plan->node);
  return scan != nullptr && scan->index != nullptr && scan->index->of_vectors();
}

class PartitionScanCursor final : public Cursor, public WorkParts {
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
      while (chain.rows.empty() && HasMore(&chain)) {
        const bool opens = chain.cursor == nullptr;
        if (opens) CO_RETURN_IF_ERROR(OpenNextLeaf(&chain));
        if (opens && SearchesVectors(*chain.scan)) chain.cursor->Hint({.may_pause = true});
        CO_ASSIGN_OR_RETURN(chain.rows,
                            co_await (opens ? FirstRowsOf(&chain) : chain.cursor->Next()));
        if (chain.rows.empty()) LeaveLeaf(&chain);
      }
      if (chain.rows.empty()) continue;
      CO_RETURN_IF_ERROR(Guarded([&] {
        chain.conversion->Convert(&chain.rows);
        return absl::OkStatus();
      }));
      if (!computed_keys_.empty()) CO_RETURN_IF_ERROR(co_await AppendComputedKeys(&chain.rows));
      CO_RETURN_IF_ERROR(Guarded([&] { return Offer(&chain); }));
    }
    co_return Guarded([&]() -> absl::StatusOr<Batch> { return TakeRows(); });
  }

  Task<absl::StatusOr<ColumnBatch>> NextColumns() override {
    if (!by_column()) co_return co_await Cursor::NextColumns();
    Chain& chain = chains_.front();
    CO_ASSIGN_OR_RETURN(ColumnBatch batch, co_await chain.cursor->NextColumns());
    if (batch.selected.empty()) {
      chain.cursor.reset();
      co_return co_await Cursor::NextColumns();
    }
    const std::vector<ColumnValuesPtr> stored = std::exchange(batch.columns, {});
    for (const ExpressionPtr& value : ColumnsFromLeaf(plan_, *chain.scan)) {
      const auto* const column = As<ColumnRef>(value);
      batch.columns.push_back(column != nullptr ? stored[column->slot]
                                                : ShareColumn(ColumnValues::OfConstant(
                                                      As<Constant>(value)->value, batch.size)));
    }
    co_return batch;
  }
  bool by_column() const override {
    if (chains_.size() != 1 || !ready_.empty() || !passes_leaves_on()) return false;
    return chains_.front().cursor != nullptr && chains_.front().cursor->by_column();
  }

  bool TakeHints(const CursorHints& hints) override {
    expected_ = hints.rows.value_or(expected_);
    // Under a limit, dropping a row would bring another one in.
    if (plan_.limit != nullptr) return false;
    if (hints.matches != nullptr) hints_.joins.push_back(*hints.matches);
    if (hints.top != nullptr) hints_.top = *hints.top;
    return false;
  }

  Task<absl::StatusOr<bool>> Delegate(ShardWork* work) override {
    work->parts = this;
    co_return !begun_ && plan_.keys.empty() && passes_leaves_on() &&
        plan_.partitions->HasLongLeaves(plan_);
  }
  Task<absl::StatusOr<Part>> TakePart() override {
    if (!begun_) CO_RETURN_IF_ERROR(Guarded([&] { return Begin(); }));
    for (; !drained_.empty(); drained_.pop_back()) {
      for (Chain& chain = *drained_.back(); !chain.leaves.empty();) {
        CO_RETURN_IF_ERROR(OpenNextLeaf(&chain));
        Part part{.plan = chain.scan->plan.get(), .may_be_long = chain.scan->is_long};
        // One request has the first pages of all distant leaves, which may be all their rows.
        if (ahead_ != nullptr) {
          CO_ASSIGN_OR_RETURN(part.first_rows, co_await FirstRowsOf(&chain));
          if (part.first_rows.empty()) continue;
        }
        part.cursor = std::move(chain.cursor);
        part.conversion = {PassStep::Kind::kProject, ColumnsFromLeaf(plan_, *chain.scan)};
        co_return part;
      }
    }
    co_return Part();
  }

 private:
  static constexpr uint64_t kNoLimit = std::numeric_limits<uint64_t>::max();

  struct PausedLeaf {
    const LeafScan* scan = nullptr;
    CursorPtr cursor;
  };
  // Leaves that are read one after the other.
  struct Chain {
    std::vector<size_t> leaves;  // Those that are still to be opened, the next one last.
    size_t leaf = 0;             // The one that `cursor` reads.
    const LeafScan* scan = nullptr;
    CursorPtr cursor = {};
    std::optional<LeafRows> conversion = {};
    Batch rows = {};
    size_t next = 0;                      // A position in `rows`.
    size_t bytes = 0;                     // Their share of `memory_`.
    std::vector<PausedLeaf> paused = {};  // They go on after the last of `leaves`.
  };

  // A scan with keys to compute cannot tell its leaves before it begins.
  bool is_pending() const { return open_ != nullptr && !begun_ && plan_.keys.empty(); }

  // Whether the scan returns all rows of its leaves, and need not compute their keys.
  bool passes_leaves_on() const {
    return plan_.limit == nullptr && !plan_.partitions->finds_one_row() &&
           std::ranges::count(plan_.columns, plan_.partitions->tree().row_key_column()) == 0 &&
           std::ranges::count(plan_.columns, plan_.partitions->tree().extras_column()) == 0;
  }

  // Fills `order_` and `computed_keys_`.
  void PrepareMerge() {
    const auto to_slot = [this](const ExpressionPtr& part) -> ExpressionPtr {
      const auto* const column = As<ColumnRef>(part);
      if (column == nullptr) return nullptr;
      const auto slot = std::ranges::find(plan_.columns, column->slot) - plan_.columns.begin();
      return MakeColumnRef(part->type, static_cast<size_t>(slot), column->name);
    };
    for (const SortKey& key : plan_.partitions->sort_keys()) {
      const ExpressionPtr value = Rewrite(key.expression, to_slot);
      const auto* const column = As<ColumnRef>(value);
      const size_t next_slot = plan_.columns.size() + computed_keys_.size();
      order_.push_back({column != nullptr ? column->slot : next_slot, value->type, key.order});
      if (column == nullptr) computed_keys_.push_back(value);
    }
  }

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
    if (chains_.size() > 1) PrepareMerge();
    // Exclusive locks are taken in the order of the leaves, so that two writers do not deadlock.
    if (plan_.lock == RowLock::kPlain && !chains_.empty()) PrepareToAskAtOnce(distant);
    return absl::OkStatus();
  }

  // Moves the leaves of other regions to the end, and returns their number.
  size_t PutHomeFirst(std::vector<size_t>* leaves) const {
    std::vector<size_t> distant;
    for (const size_t leaf : std::exchange(*leaves, {})) {
      const Table& table = *plan_.partitions->tree().leaves()[leaf].table;
      (context_.rows->locator().IsDistant(table) ? distant : *leaves).push_back(leaf);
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

  // Returns whether the chain has a cursor, or a leaf to open. It resumes a leaf if it has neither.
  bool HasMore(Chain* chain) const {
    if (chain->cursor != nullptr || !chain->leaves.empty()) return true;
    if (chain->paused.empty()) return false;
    chain->scan = chain->paused.back().scan;
    chain->cursor = std::move(chain->paused.back().cursor);
    chain->conversion.emplace(&plan_, chain->scan, context_.catalog);
    chain->paused.pop_back();
    return true;
  }

  static void LeaveLeaf(Chain* chain) {
    CursorPtr cursor = std::move(chain->cursor);
    if (SearchesVectors(*chain->scan) && !cursor->ended())
      chain->paused.push_back({chain->scan, std::move(cursor)});
  }

  absl::Status OpenNextLeaf(Chain* chain) {
    chain->leaf = chain->leaves.back();
    ASSIGN_OR_RETURN(const LeafScan* const leaf, plan_.partitions->PlanOf(plan_, chain->leaf));
    chain->leaves.pop_back();
    chain->conversion.emplace(&plan_, leaf, context_.catalog);
    chain->scan = leaf;
    chain->cursor = OpenLeaf(*leaf, &context_);
    GiveHintsToLeaf(hints_, *leaf, chain->cursor.get());
    return absl::OkStatus();
  }

  CursorPtr OpenLeaf(const LeafScan& leaf, ExecutionContext* context) const {
    CursorPtr cursor = OpenPlan(*leaf.plan, context);
    // The chains of a merge share one batch, because each may have few of the first rows.
    constexpr size_t kFirstPageRowsMin = 16;
    const size_t share = std::max(kFirstPageRowsMin, kBatchRows / chains_.size());
    cursor->Hint({.rows = std::min<uint64_t>({share, expected_, left_})});
    return cursor;
  }

  auto ComesLater() const {
    return [this](const Chain* a, const Chain* b) {
      return CompareRows(order_, a->rows[a->next], b->rows[b->next]) > 0;
    };
  }

  // A key waits if it calls a routine that is not inlined.
  Task<absl::Status> AppendComputedKeys(Batch* rows) {
    for (const ExpressionPtr& key : computed_keys_) {  // Only Begin() changes them.
      for (Row& row : *rows) {
        Evaluator evaluator(*key, On(&context_, &row));
        if (!evaluator.Run()) co_await evaluator.Finish();
        CO_ASSIGN_OR_RETURN(Datum value, evaluator.TakeValue());
        row.push_back(std::move(value));
      }
    }
    co_return absl::OkStatus();
  }

  // Enters a chain's new rows into the merge.
  absl::Status Offer(Chain* chain) {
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
      if (!computed_keys_.empty()) batch.back().resize(plan_.columns.size());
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
  ScanHints hints_;
  std::vector<SortColumn> order_;
  std::vector<ExpressionPtr> computed_keys_;  // The rows in a merge end with their values.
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
