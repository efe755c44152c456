// The cursor for FOR UPDATE SKIP LOCKED and FOR SHARE SKIP LOCKED.
#include <algorithm>
#include <memory>
#include <numeric>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/status_macros.h"
#include "sql/exec/step.h"
#include "sql/rows/row_codec.h"

namespace sql {

using runtime::Task;

namespace {

class LockRowsCursor final : public Cursor {
 public:
  LockRowsCursor(const LockRowsPlan* plan, ExecutionContext* context)
      : plan_(*plan), input_(OpenPlan(*plan->input, context)), context_(*context) {}

  // Locks no more rows than a LIMIT above will take, so that the rest stay free for others.
  Task<absl::StatusOr<Batch>> Next() override {
    for (;;) {
      Batch rows = std::exchange(rest_, {});
      if (rows.empty()) {
        CO_ASSIGN_OR_RETURN(rows, co_await input_->Next());
        if (rows.empty()) co_return rows;
      }
      rest_ = SplitBatch(&rows, std::clamp<size_t>(wanted_, 1, rows.size()));
      ptrdiff_t first = 0;
      for (const Table* const table : plan_.tables) {
        CO_ASSIGN_OR_RETURN(rows, co_await KeepLocked(table, first, std::move(rows)));
        first += std::ssize(table->columns);
      }
      wanted_ -= std::min(wanted_, rows.size());
      if (!rows.empty()) co_return rows;
    }
  }
  void Expect(size_t rows) override {
    constexpr size_t kLikelySkipped = 16;
    wanted_ = rows;
    input_->Expect(rows + kLikelySkipped);
  }

 private:
  // Returns the rows whose part in `table`, which starts at `first`, is now locked and unchanged.
  Task<absl::StatusOr<Batch>> KeepLocked(const Table* table, ptrdiff_t first, Batch rows) {
    const IndexCodec codec(*context_.catalog, *table, table->primary());
    std::vector<std::optional<StoredRow>> seen;  // Nullopt for the missing row of an outer join.
    std::vector<txn::Key> keys;
    for (const Row& row : rows) {
      const Row own(row.begin() + first, row.begin() + first + std::ssize(table->columns));
      seen.emplace_back();
      if (own[table->primary().columns[0].column].is_null()) continue;
      keys.push_back(seen.back().emplace(codec.Encode(own)).key);
    }
    CO_ASSIGN_OR_RETURN(const auto locked, co_await Lock(table, &codec, std::move(keys)));
    Batch kept;
    for (size_t i = 0; i < rows.size(); ++i) {
      if (!seen[i] || locked.contains({seen[i]->key, seen[i]->value}))
        kept.push_back(std::move(rows[i]));
    }
    co_return kept;
  }

  // Returns the keys and current values of the rows that could be locked.
  using KeysAndValues = std::set<std::pair<txn::Key, std::string>>;
  Task<absl::StatusOr<KeysAndValues>> Lock(const Table* table, const IndexCodec* codec,
                                           std::vector<txn::Key> keys) {
    KeysAndValues locked;
    if (keys.empty()) co_return locked;
    CO_ASSIGN_OR_RETURN(const std::vector<bool> granted,
                        co_await context_.rows->TryLock(keys, plan_.lock));
    std::vector<txn::Key> held;
    for (size_t i = 0; i < keys.size(); ++i) {
      if (granted[i]) held.push_back(std::move(keys[i]));
    }
    if (held.empty()) co_return locked;
    CO_ASSIGN_OR_RETURN(const txn::Values values, co_await context_.rows->Get(held, plan_.lock));
    std::vector<size_t> all(table->columns.size());
    std::iota(all.begin(), all.end(), 0);
    for (size_t i = 0; i < held.size(); ++i) {
      if (!values[i]) continue;
      // The stored bytes may predate a change of the table's columns, so encode the row again.
      CO_ASSIGN_OR_RETURN(const std::optional<Row> row, codec->Decode(held[i], *values[i], all));
      if (row) locked.emplace(held[i], codec->Encode(*row).value);
    }
    co_return locked;
  }

  const LockRowsPlan& plan_;
  const CursorPtr input_;
  ExecutionContext& context_;
  size_t wanted_ = SIZE_MAX;
  Batch rest_;
};

}  // namespace

CursorPtr OpenStep(const LockRowsPlan& node, ExecutionContext* context) {
  return std::make_unique<LockRowsCursor>(&node, context);
}

}  // namespace sql
