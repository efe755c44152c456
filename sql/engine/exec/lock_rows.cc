// The cursor that locks rows after they were read (TX-ROW-LOCKS). It serves SKIP LOCKED, and at the
// weaker isolation levels also UPDATE, DELETE and the other locking clauses. In the query of a
// cursor, another cursor drops the rows that the transaction has changed meanwhile.
#include <algorithm>
#include <deque>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/moved_rows.h"
#include "sql/engine/exec/partition_rows.h"
#include "sql/engine/exec/spill/kept_buffer.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/plan/definitions/key_libraries.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"

namespace sql {

using runtime::Task;

namespace {

// Encodes and decodes whole rows of a table, which may be partitioned.
class LockedRowCodec {
 public:
  LockedRowCodec(const Catalog* catalog, const Table* table, const PartitionTree* tree)
      : table_(*table), tree_(tree), codec_(*catalog, *table, table->primary()) {
    if (tree != nullptr) partitions_.emplace(catalog, tree);
  }

  absl::StatusOr<StoredRow> Encode(const Row& row) {
    const Table& table = partitions_ ? *tree_->leaves()[tree_->SourceOf(row)].table : table_;
    RETURN_IF_ERROR(CheckKeysAreCurrent(table, table.primary()));
    if (!partitions_) return codec_.Encode(row);
    ASSIGN_OR_RETURN(const Row stored, partitions_->AsStored(row));
    return partitions_->CodecOf(tree_->SourceOf(row)).Encode(stored);
  }

  // Decodes another version of the row `old`. `stored_in` is its table if it has moved.
  absl::StatusOr<std::optional<Row>> Decode(const txn::Key& key, const std::string& value, Row old,
                                            std::optional<TableId> stored_in = std::nullopt) {
    size_t leaf = 0;
    if (partitions_) leaf = stored_in ? *LeafOf(*stored_in) : tree_->SourceOf(old);
    std::vector<size_t> all((partitions_ ? *tree_->leaves()[leaf].table : table_).columns.size());
    std::iota(all.begin(), all.end(), 0);
    if (!partitions_) return codec_.Decode(key, value, all);
    ASSIGN_OR_RETURN(std::optional<Row> stored, partitions_->CodecOf(leaf).Decode(key, value, all));
    if (!stored) return stored;
    partitions_->Take(leaf, *std::move(stored), &old);
    return old;
  }

  // Whether `value` stores the row that Encode() has turned into `known`. The bytes may differ if
  // they predate a change of the table's columns.
  absl::StatusOr<bool> IsSame(const StoredRow& known, const std::optional<std::string>& value,
                              const Row& row) {
    if (!value || *value == known.value) return value.has_value();
    ASSIGN_OR_RETURN(const std::optional<Row> other, Decode(known.key, *value, row));
    return other && Encode(*other).value_or(StoredRow()) == known;
  }

  // Whether the rows that `table` stores are rows of this table.
  bool Contains(TableId table) const {
    return partitions_ ? LeafOf(table).has_value() : table == table_.id;
  }

 private:
  std::optional<size_t> LeafOf(TableId table) const {
    for (size_t leaf = 0; leaf < tree_->leaves().size(); ++leaf) {
      if (tree_->leaves()[leaf].table->id == table) return leaf;
    }
    return std::nullopt;
  }

  const Table& table_;
  const PartitionTree* const tree_;
  const IndexCodec codec_;
  std::optional<PartitionRows> partitions_;
};

bool IsMissingInOuterJoin(const Table& table, const Row& row) {
  return row[table.primary().columns[0].column].is_null();
}

class LockRowsCursor final : public Cursor {
 public:
  LockRowsCursor(const LockRowsPlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  // Locks no more rows than a LIMIT above will take, so that the rest stay free for others.
  Task<absl::StatusOr<Batch>> Next() override {
    if (!std::exchange(run_.begun, true)) {
      CO_ASSIGN_OR_RETURN(const std::optional<uint64_t> limit, LimitOf(plan_.limit, &context_));
      run_.wanted = std::min<uint64_t>(run_.wanted, limit.value_or(SIZE_MAX));
    }
    for (;;) {
      rows_ = std::exchange(rest_, {});
      if (rows_.empty()) {
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        if (rows_.empty()) co_return Batch();
      }
      rest_ = SplitBatch(&rows_, std::clamp<size_t>(run_.wanted, 1, rows_.size()));
      states_.assign(rows_.size(), State::kUnchanged);
      ptrdiff_t first = 0;
      for (size_t i = 0; i < plan_.tables.size(); ++i) {
        const PartitionTree* const tree =
            i < plan_.partitions.size() ? plan_.partitions[i] : nullptr;
        CO_RETURN_IF_ERROR(co_await Lock(plan_.tables[i], tree, first));
        first += std::ssize(plan_.tables[i]->columns);
      }
      CO_ASSIGN_OR_RETURN(Batch kept, co_await TakeQualifying());
      run_.wanted -= std::min(run_.wanted, kept.size());
      if (!kept.empty()) co_return kept;
    }
  }
  bool TakeHints(const CursorHints& hints) override {
    constexpr size_t kLikelySkipped = 16;
    run_.wanted = hints.rows.value_or(run_.wanted);
    CursorHints passed = hints.Pace();
    if (passed.rows && !OnlyStrengthens()) *passed.rows += kLikelySkipped;
    return input_->Hint(passed);
  }
  bool Rewind() override {
    run_ = {};
    ClearBuffer(&rows_);
    ClearBuffer(&states_);
    ClearBuffer(&rest_);
    return input_->Rewind();
  }

 private:
  enum class State : uint8_t { kUnchanged, kChanged, kDropped };
  // One table's row within an input row, as it was read.
  struct Seen {
    size_t position = 0;  // In `rows_`.
    StoredRow stored;
  };

  // Whether the scans have locked the rows already, so that none of them can have changed.
  bool OnlyStrengthens() const {
    return context_.rows->isolation() == Isolation::kSerializable &&
           plan_.wait != LockRowsPlan::Wait::kSkip;
  }

  static std::vector<txn::Key> KeysOf(const std::vector<Seen>& seen) {
    std::vector<txn::Key> keys;
    keys.reserve(seen.size());
    for (const Seen& row : seen) keys.push_back(row.stored.key);
    return keys;
  }

  // One of the tables whose rows make up the input rows.
  struct Part {
    const Table* table;
    ptrdiff_t first;  // The position of its first column.
    LockedRowCodec codec;
  };

  Row RowOf(const Part& part, size_t position) const {
    const auto begin = rows_[position].begin() + part.first;
    return {begin, begin + std::ssize(part.table->columns)};
  }

  // Gives an input row a new version of its part, or drops it if that is deleted.
  void Replace(const Part& part, size_t position, std::optional<Row> newest) {
    if (!newest && plan_.rechecks_deleted) newest.emplace(part.table->columns.size());
    states_[position] = newest && plan_.recheck != nullptr ? State::kChanged : State::kDropped;
    if (newest) std::ranges::move(*newest, rows_[position].begin() + part.first);
  }

  // Locks each row's part in `table`, which starts at `first`, and replaces it with its newest
  // version.
  Task<absl::Status> Lock(const Table* table, const PartitionTree* tree, ptrdiff_t first) {
    Part part{table, first, LockedRowCodec(context_.catalog, table, tree)};
    std::vector<Seen> seen;
    for (size_t i = 0; i < rows_.size(); ++i) {
      if (states_[i] == State::kDropped) continue;
      const Row own = RowOf(part, i);
      if (IsMissingInOuterJoin(*table, own)) continue;
      CO_ASSIGN_OR_RETURN(StoredRow stored, part.codec.Encode(own));
      seen.push_back({i, std::move(stored)});
    }
    if (!seen.empty() && plan_.wait != LockRowsPlan::Wait::kWait) {
      CO_RETURN_IF_ERROR(co_await KeepFree(table, plan_.lock, &seen));
    }
    if (seen.empty()) co_return absl::OkStatus();
    if (context_.rows->isolation() == Isolation::kRepeatableRead) {
      co_return (co_await context_.rows->LockUnchanged(KeysOf(seen), plan_.lock)).status();
    }
    CO_ASSIGN_OR_RETURN(txn::Values values, co_await context_.rows->Get(KeysOf(seen), plan_.lock));
    if (OnlyStrengthens()) co_return absl::OkStatus();
    std::vector<bool> same(seen.size());
    for (size_t i = 0; i < seen.size(); ++i) {
      // An existence lock shows no value, and so not whether the key still has the same row.
      same[i] = plan_.lock != RowLock::kExistence;
      if (!same[i] || values[i] == seen[i].stored.value) continue;
      CO_ASSIGN_OR_RETURN(
          same[i], part.codec.IsSame(seen[i].stored, values[i], RowOf(part, seen[i].position)));
    }
    if (std::ranges::count(same, false) == 0) co_return absl::OkStatus();
    std::vector<RowTrail> trails;
    trails.reserve(seen.size());
    for (const Seen& row : seen) trails.push_back({.key = row.stored.key});
    // SKIP LOCKED would have skipped a moving row a moment earlier.
    if (plan_.recheck != nullptr && plan_.wait != LockRowsPlan::Wait::kSkip)
      CO_RETURN_IF_ERROR(co_await FollowMoves(&part, &trails, &values));
    std::vector<Seen> moved;
    for (size_t i = 0; i < seen.size(); ++i) {
      const auto& [position, stored] = seen[i];
      const RowTrail& trail = trails[i];
      if (trail.deleted || !values[i]) {
        Replace(part, position, std::nullopt);
      } else if (trail.key != stored.key) {
        CO_ASSIGN_OR_RETURN(
            const std::optional<Row> newest,
            part.codec.Decode(trail.key, *values[i], RowOf(part, position), trail.table));
        Replace(part, position, newest);
        if (!newest) continue;
        CO_ASSIGN_OR_RETURN(StoredRow now, part.codec.Encode(*newest));
        moved.push_back({position, std::move(now)});
      } else if (plan_.lock != RowLock::kExistence && (!same[i] || trail.table != TableId())) {
        CO_ASSIGN_OR_RETURN(std::optional<Row> newest,
                            part.codec.Decode(stored.key, *values[i], RowOf(part, position)));
        Replace(part, position, std::move(newest));
      }
    }
    co_return co_await CheckMoved(&part, std::move(moved), KeysOf(seen));
  }

  // Locks the rows where they are now, and puts their newest values into `values` (TX-MOVED).
  Task<absl::Status> FollowMoves(const Part* part, std::vector<RowTrail>* trails,
                                 txn::Values* values) {
    const RowLock lock = plan_.lock == RowLock::kExistence ? RowLock::kShared : plan_.lock;
    // A row may move on while its lock is awaited.
    for (;;) {
      CO_ASSIGN_OR_RETURN(
          const std::vector<size_t> advanced,
          co_await FollowTrails(VersionsIn(context_.links.marks), part->table, trails));
      std::vector<Seen> moved;  // Their positions are those in `trails`.
      for (const size_t i : advanced) {
        RowTrail& trail = (*trails)[i];
        trail.deleted = !part->codec.Contains(trail.table);
        if (!trail.deleted) moved.push_back({i, {trail.key, ""}});
      }
      if (moved.empty()) co_return absl::OkStatus();
      // A batch must keep to its range of keys.
      if (!plan_.follows_moves || context_.batch) co_return RowHasMoved(*part->table);
      if (plan_.wait != LockRowsPlan::Wait::kWait)
        CO_RETURN_IF_ERROR(co_await KeepFree(part->table, lock, &moved));
      CO_ASSIGN_OR_RETURN(txn::Values newest, co_await context_.rows->Get(KeysOf(moved), lock));
      for (size_t i = 0; i < moved.size(); ++i) (*values)[moved[i].position] = std::move(newest[i]);
    }
  }

  // A row may have taken the key of an equal one. Unless that is among `followed`, it passes for
  // unchanged, and the statement would take one row twice. So the statement must run again.
  Task<absl::Status> CheckMoved(Part* part, std::vector<Seen> moved,
                                std::vector<txn::Key> followed) {
    std::ranges::sort(followed);
    std::erase_if(moved, [&followed](const Seen& row) {
      return std::ranges::binary_search(followed, row.stored.key);
    });
    if (moved.empty()) co_return absl::OkStatus();
    CO_ASSIGN_OR_RETURN(const txn::Values old,
                        co_await context_.rows->Get(KeysOf(moved), RowLock::kPlain));
    for (size_t i = 0; i < moved.size(); ++i) {
      CO_ASSIGN_OR_RETURN(const bool equal, part->codec.IsSame(moved[i].stored, old[i],
                                                               RowOf(*part, moved[i].position)));
      if (equal) co_return RowHasMoved(*part->table);
    }
    co_return absl::OkStatus();
  }

  // Locks the rows that no other transaction holds. SKIP LOCKED drops the others, and NOWAIT fails.
  Task<absl::Status> KeepFree(const Table* table, RowLock lock, std::vector<Seen>* seen) {
    CO_ASSIGN_OR_RETURN(const std::vector<bool> granted,
                        co_await context_.rows->TryLock(KeysOf(*seen), lock));
    std::vector<Seen> held;
    for (size_t i = 0; i < granted.size(); ++i) {
      if (granted[i]) {
        held.push_back(std::move((*seen)[i]));
      } else if (plan_.wait == LockRowsPlan::Wait::kSkip) {
        states_[(*seen)[i].position] = State::kDropped;
      } else {
        co_return SqlError(
            sqlstate::kLockNotAvailable,
            absl::StrCat("could not obtain lock on row in relation \"", table->name, "\""));
      }
    }
    *seen = std::move(held);
    co_return absl::OkStatus();
  }

  // Returns the output for an input row with new versions, or nothing if it does not qualify.
  Task<absl::StatusOr<Batch>> Recheck(const Row* row) {
    CO_RETURN_IF_ERROR(SetVariables(plan_.arguments, *row, &context_));
    const CursorPtr recheck = OpenPlan(*plan_.recheck, &context_);
    co_return co_await recheck->Next();
  }

  // Returns the rows that are unchanged, or that pass the recheck.
  Task<absl::StatusOr<Batch>> TakeQualifying() {
    Batch kept;
    for (size_t i = 0; i < rows_.size(); ++i) {
      if (states_[i] == State::kDropped) continue;
      if (states_[i] == State::kChanged) {
        CO_ASSIGN_OR_RETURN(Batch again, co_await Recheck(&rows_[i]));
        if (again.empty()) continue;
        rows_[i] = std::move(again.front());
      }
      kept.push_back(std::move(rows_[i]));
      kept.back().resize(plan_.width);
    }
    co_return kept;
  }

  const LockRowsPlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;

  // Rewind() empties these, and keeps their memory for the next run.
  Batch rows_;                 // The input rows that are being locked.
  std::vector<State> states_;  // One for each of `rows_`.
  Batch rest_;

  struct RunState {
    bool begun = false;
    size_t wanted = SIZE_MAX;
  } run_;
};

// Implements LockRowsPlan::skips_own_changes. The transaction may write between two fetches, so a
// row is tested only when the caller asks for it.
class UnchangedRowsCursor final : public Cursor {
 public:
  UnchangedRowsCursor(const LockRowsPlan* plan, CursorPtr input, const ExecutionContext* context)
      : plan_(*plan), input_(std::move(input)), context_(*context) {
    for (size_t i = 0; i < plan->tables.size(); ++i)
      codecs_.emplace_back(context->catalog, plan->tables[i], plan->partitions[i]);
  }

  Task<absl::StatusOr<Batch>> Next() override {
    Batch kept;
    while (kept.empty()) {
      if (next_ == rows_.size()) {
        CO_ASSIGN_OR_RETURN(rows_, co_await input_->Next());
        next_ = 0;
        if (rows_.empty()) break;
      }
      while (next_ < rows_.size() && (kept.empty() || !alternates_)) {
        Row& row = rows_[next_++];
        row.resize(plan_.width);
        CO_ASSIGN_OR_RETURN(const bool changed, IsChanged(row));
        if (!changed) kept.push_back(std::move(row));
      }
    }
    co_return kept;
  }
  bool TakeHints(const CursorHints& hints) override {
    input_->Hint(hints.Pace());
    alternates_ |= hints.alternate;
    return alternates_;
  }

 private:
  absl::StatusOr<bool> IsChanged(const Row& row) {
    if (!context_.links.has_read_point()) return false;
    auto next = row.begin();
    for (size_t i = 0; i < codecs_.size(); ++i) {
      const Table& table = *plan_.tables[i];
      const auto begin = std::exchange(next, next + std::ssize(table.columns));
      const Row own(begin, next);
      if (IsMissingInOuterJoin(table, own)) continue;
      ASSIGN_OR_RETURN(const StoredRow stored, codecs_[i].Encode(own));
      ASSIGN_OR_RETURN(const bool written, context_.links.IsWrittenAfterReadPoint(stored.key));
      if (written) return true;
    }
    return false;
  }

  const LockRowsPlan& plan_;
  const CursorPtr input_;
  const ExecutionContext& context_;
  std::deque<LockedRowCodec> codecs_;  // One for each table of the plan.
  Batch rows_;
  size_t next_ = 0;
  bool alternates_ = false;
};

}  // namespace

CursorPtr OpenStep(const LockRowsPlan& node, ExecutionContext* context) {
  CursorPtr locked;
  if (node.lock == RowLock::kNone) {
    locked = OpenPlan(*node.input, context);
  } else {
    locked = std::make_unique<LockRowsCursor>(&node, context);
  }
  if (!node.skips_own_changes) return locked;
  return std::make_unique<UnchangedRowsCursor>(&node, std::move(locked), context);
}

}  // namespace sql
