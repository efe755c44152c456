#include "txn/gateway/promised_reads.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/experiments.h"
#include "runtime/status_macros.h"
#include "txn/gateway/gateway_core.h"
#include "txn/gateway/lock_ledger.h"
#include "txn/gateway/session_errors.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Each renewal names all keys. A transaction that has read this many locks the further ones.
constexpr size_t kPromisedReadsMax = 1024;

}  // namespace

bool PromisedReads::Wants(const Key& key) const {
  if (!allowed_ || reads_.size() >= kPromisedReadsMax || !core_.HasLocalReads(key)) return false;
  const std::optional<ShardLocation> shard = core_.map().Find(key);
  return shard && shard->nodes.size() > 1 && !core_.caller().LeadsHere(shard->group);
}

void PromisedReads::Add(KeyRange range, Timestamp at) {
  all_true_at_ = at;
  if (!range.empty()) reads_.push_back({std::move(range), at});
}

Timestamp PromisedReads::through() const {
  Timestamp through = Timestamp::Max();
  for (const Read& read : reads_) through = std::min(through, read.through);
  return through;
}

std::vector<Lock> PromisedReads::locks() const {
  std::vector<Lock> locks;
  locks.reserve(reads_.size());
  for (const Read& read : reads_) locks.push_back({read.range, LockMode::kShared});
  return locks;
}

Task<absl::Status> PromisedReads::Renew(Timestamp timestamp, Timestamp wanted) {
  RangeSet due;
  for (const Read& read : reads_) {
    if (read.through < wanted) due.Add(read.range);
  }
  if (due.empty()) co_return absl::OkStatus();
  storage::VersionQuery query{.ranges = {}, .after = all_true_at_, .rows_max = 1};
  for (const auto& [start, end] : due.ends()) query.ranges.push_back({start, end});
  CO_ASSIGN_OR_RETURN(const Timestamp through,
                      co_await CheckUnchanged(std::move(query), std::max(timestamp, all_true_at_)));
  for (Read& read : reads_) {
    if (read.through < wanted) read.through = std::max(read.through, through);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<Timestamp>> PromisedReads::CheckUnchanged(storage::VersionQuery query,
                                                              Timestamp timestamp) {
  const MonotonicTime deadline = core_.Deadline();
  Timestamp through = Timestamp::Max();
  while (!query.ranges.empty()) {
    const std::optional<ShardLocation> shard = core_.map().Find(query.ranges.front().start);
    if (!shard) co_return NoShard(query.ranges.front());
    ReplicaRead read{.group = shard->group,
                     .at = ReplicaRead::At::kAtLeast,
                     .timestamp = timestamp,
                     .local_reads = true};
    read.wanted.versions = query.Within({shard->range});
    const absl::StatusOr<ReplicaRows> rows =
        co_await core_.replicas().Read(std::move(read), deadline);
    if (IsWrongRange(rows.status())) {
      CO_RETURN_IF_ERROR(co_await core_.Refresh(shard->group, rows.status(), deadline));
      continue;
    }
    CO_RETURN_IF_ERROR(rows.status());
    const storage::VersionPage& page = rows->found.history;
    if (!page.versions.empty()) {
      core_.world().experiments().Probe("txn.promised_read_changed");
      co_return Refuse(Refusal::Kind::kAborted,
                       absl::StrCat(PrintKeys(PointRange(page.versions.front().key)),
                                    " was changed after the transaction had read it"));
    }
    through = std::min(through, rows->safe_time);
    const Key& next = page.rest ? page.rest->ranges.front().start : shard->range.end;
    if (!page.rest && next.empty()) break;
    query = query.Within({{next, ""}});
  }
  co_return through;
}

}  // namespace txn
