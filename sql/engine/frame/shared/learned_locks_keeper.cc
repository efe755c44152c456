#include "sql/engine/frame/shared/learned_locks_keeper.h"

#include <algorithm>
#include <chrono>
#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/frame/features.h"
#include "storage/coding.h"

namespace sql {

using runtime::Task;

namespace {

constexpr runtime::Duration kWriteKindsEvery = std::chrono::seconds(1);

std::vector<txn::Key> KeyOfKinds() { return {SystemPrefix(SystemRows::kLearnedLocks)}; }

// The row is only advice, so an incomplete kind at its end is ignored.
std::vector<StatementKind> DecodeKinds(const std::optional<std::string>& row) {
  std::vector<StatementKind> kinds;
  if (!row.has_value()) return kinds;
  storage::Decoder in(*row);
  while (kinds.size() < row->size() / sizeof(uint64_t))
    kinds.push_back(StatementKind{in.TakeFixed64()});
  return kinds;
}

// Changes the row as the node's kinds have changed from `before` to `now`. `stored` gets a copy.
Task<absl::Status> MergeKinds(const std::set<StatementKind>* before,
                              const std::set<StatementKind>* now,
                              std::vector<StatementKind>* stored, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values rows,
                      co_await transaction->Get(KeyOfKinds(), txn::LockMode::kExclusive));
  *stored = DecodeKinds(rows.front());
  std::erase_if(*stored,
                [&](StatementKind kind) { return before->contains(kind) != now->contains(kind); });
  for (const StatementKind kind : *now) {
    if (!before->contains(kind)) stored->push_back(kind);
  }
  const size_t kept = std::min(stored->size(), LearnedLocks::kSlots);
  stored->erase(stored->begin(), stored->end() - static_cast<ptrdiff_t>(kept));
  std::string row;
  for (const StatementKind kind : *stored)
    storage::AppendFixed64(static_cast<uint64_t>(kind), &row);
  co_return transaction->Put(KeyOfKinds().front(), std::move(row));
}

}  // namespace

LearnedLocksKeeper::LearnedLocksKeeper(runtime::World* world, txn::Gateway* gateway,
                                       LearnedLocks* locks)
    : world_(*world), gateway_(*gateway), locks_(*locks) {
  scope_.Spawn(KeepForever());
}

Task<void> LearnedLocksKeeper::KeepForever() {
  runtime::MonotonicTime next_read = runtime::Now();
  for (runtime::Duration pause{}; (co_await runtime::SleepFor(pause)).ok();
       pause = kWriteKindsEvery) {
    if (!world_.level().Allows(runtime::feature::kSharedLearnedLocks)) continue;
    std::set<StatementKind> learned = locks_.Learned();
    const bool changed = learned != shared_;
    if (!changed && runtime::Now() < next_read) continue;
    const absl::Status done = co_await (changed ? Write(std::move(learned)) : Read());
    if (done.ok()) next_read = runtime::Now() + kReadEvery;
  }
}

Task<absl::Status> LearnedLocksKeeper::Read() {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway_.BeginReadOnly({.single = true});
  CO_ASSIGN_OR_RETURN(const txn::Values rows, co_await snapshot->Get(KeyOfKinds()));
  AdoptNew(DecodeKinds(rows.front()));
  co_return absl::OkStatus();
}

Task<absl::Status> LearnedLocksKeeper::Write(std::set<StatementKind> learned) {
  std::vector<StatementKind> stored;
  CO_RETURN_IF_ERROR(
      (co_await gateway_.Run(std::bind_front(MergeKinds, &shared_, &learned, &stored))).status());
  shared_ = std::move(learned);
  AdoptNew(stored);
  co_return absl::OkStatus();
}

void LearnedLocksKeeper::AdoptNew(const std::vector<StatementKind>& stored) {
  for (const StatementKind kind : stored) {
    if (!stored_.contains(kind) && shared_.insert(kind).second) locks_.Adopt(kind);
  }
  stored_ = {stored.begin(), stored.end()};
}

}  // namespace sql
