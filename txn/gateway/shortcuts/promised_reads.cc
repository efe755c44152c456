#include "txn/gateway/shortcuts/promised_reads.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/world/network.h"
#include "txn/calls/program_page.h"
#include "txn/gateway/snapshots/promised_rows.h"
#include "txn/gateway/snapshots/snapshot_reads.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Each renewal of a safe time names all keys. A transaction with this many locks the further ones.
constexpr runtime::Threshold kSparedLocksMax{1024, 2};

}  // namespace

// --- Reads ---

bool PromisedReads::MaySpareLock(const Key& key) const {
  if (!on() || !state_.core.HasLocalReads(key)) return false;
  const std::optional<ShardLocation> shard = state_.core.map().Find(key);
  return shard && shard->nodes.size() > 1 && !state_.core.caller().LeadsHere(shard->group) &&
         state_.reads.Count(Ground::kSafeTime) < kSparedLocksMax;
}

bool PromisedReads::Serves(const ReadQuery& query) const {
  if (!on_ || !query.lock || !query.lock_is_optional) return false;
  const auto may_spare = [this](const Key& key) { return MaySpareLock(key); };
  if (query.scans.empty())
    return query.is_plain_get() && std::ranges::all_of(query.keys, may_spare);
  if (query.at_once) return MaySpareLock(query.scans.front().range.start);
  return std::ranges::any_of(
      query.scans, [this](const ScanQuery& scan) { return MaySpareLock(scan.range.start); });
}

Task<absl::StatusOr<ReadResult>> PromisedReads::Read(ReadQuery query) {
  return query.scans.empty() ? Get(std::move(query.keys)) : ScanInTurn(std::move(query));
}

absl::StatusOr<Timestamp> PromisedReads::Begin() {
  RETURN_IF_ERROR(state_.CheckOpen());
  state_.times.Spend(TimelineStep::Kind::kSession);
  state_.Probe("txn.promised_read");
  const absl::StatusOr<Timestamp> now = state_.core.NowLatest();
  if (!now.ok()) return state_.Fail(now.status());
  state_.reads.Saw(*now);
  return state_.reads.newest();
}

Task<absl::StatusOr<ReadResult>> PromisedReads::Get(std::vector<Key> keys) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, Begin());
  SnapshotReads snapshot(&state_.core, ReadBound::At(at), &state_.writes.buffer());
  absl::StatusOr<Values> values = co_await snapshot.Get(keys);
  state_.times.Spend(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await plain_.Finish(values.status()));
  for (Key& key : keys)
    state_.reads.AddUnlocked(Ground::kSafeTime, {PointRange(std::move(key))}, at);
  co_return ReadResult{.values = *std::move(values), .lock_was_spared = true};
}

Task<absl::StatusOr<ReadResult>> PromisedReads::ScanInTurn(ReadQuery query) {
  ReadResult result;
  for (ScanQuery& scan : query.scans) {
    ScanPage& page = result.pages.emplace_back();
    if (MaySpareLock(scan.range.start)) {
      CO_ASSIGN_OR_RETURN(page, co_await Scan(std::move(scan)));
    } else {
      ReadQuery one{.scans = {std::move(scan)}, .lock = query.lock, .lock_is_optional = true};
      CO_ASSIGN_OR_RETURN(ReadResult locked, co_await plain_.Scan(std::move(one)));
      page = std::move(locked.pages.front());
    }
    if (query.program != nullptr) CO_RETURN_IF_ERROR(RunOnFetchedPage(*query.program, &page));
  }
  co_return result;
}

Task<absl::StatusOr<ScanPage>> PromisedReads::Scan(ScanQuery query) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, Begin());
  SnapshotReads snapshot(&state_.core, ReadBound::At(at), &state_.writes.buffer());
  absl::StatusOr<ScanPage> page = co_await snapshot.Scan(query);
  state_.times.Spend(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await plain_.Finish(page.status()));
  if (page->rest && query.backward) query.range.start = page->rest->end;
  if (page->rest && !query.backward) query.range.end = page->rest->start;
  state_.reads.AddUnlocked(Ground::kSafeTime, {std::move(query.range)}, at);
  co_return page;
}

// --- Before a commit ---

// A shard whose safe time lies ahead would put the commit above the safe times of the others.
bool PromisedReads::WritesAhead(const CommitPlan& plan) const {
  return std::ranges::any_of(plan, [this](const auto& one) {
    return !one.second.empty() && state_.core.HasLocalReads(one.second.front().key);
  });
}

bool PromisedReads::MayCommitUnderSafeTime(const CommitPlan& plan) const {
  return on() && state_.writes.staged().empty() && !WritesAhead(plan);
}

Task<absl::StatusOr<bool>> PromisedReads::RenewFor(const CommitPlan* plan) {
  if (!MayCommitUnderSafeTime(*plan)) co_return false;
  CO_ASSIGN_OR_RETURN(Timestamp now, state_.core.NowLatest());
  const runtime::Duration way = state_.core.world().network().round_trip() / 2;
  // A replica answers with the safe time that it has, and does not wait for a later one.
  for (Duty& duty : state_.reads.Duties(Ground::kSafeTime, now + way + kSafeTimeLeftMin)) {
    CO_RETURN_IF_ERROR(co_await checker_.Renew(std::move(duty), now));
  }
  state_.times.Spend(TimelineStep::Kind::kRead);
  CO_ASSIGN_OR_RETURN(now, state_.core.NowLatest());
  co_return state_.reads.HoldsThrough(Ground::kSafeTime) >= now + kSafeTimeLeftMin;
}

Task<absl::Status> PromisedReads::LockInstead(const CommitPlan* plan, MonotonicTime deadline) {
  state_.Probe("txn.promised_read_locked");
  on_ = false;
  Timeline* const timeline = state_.times.timeline();
  const size_t first_step = timeline != nullptr ? timeline->steps().size() : 0;
  for (Duty& duty : state_.reads.Duties(Ground::kSafeTime, kForGood)) {
    CO_RETURN_IF_ERROR(co_await checker_.LockUnchanged(std::move(duty), {}, deadline));
  }
  if (timeline != nullptr) {
    const char* const why = !state_.writes.staged().empty() ? "the transaction is large"
                            : WritesAhead(*plan)            ? "the transaction writes such a table"
                                                            : "the leader's promise ends too soon";
    timeline->Explain(first_step, TimelineStep::Kind::kLock,
                      absl::StrCat("locks the rows of local reads, because ", why));
  }
  co_return absl::OkStatus();
}

}  // namespace txn
