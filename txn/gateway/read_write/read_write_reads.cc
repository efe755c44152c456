// The ways in which a transaction reads. Each adds to the read set, and most end in FinishRead().

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <set>
#include <utility>
#include <vector>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/world/experiments.h"
#include "txn/calls/program_page.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/read_write/read_write.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/snapshots/snapshot_reads.h"
#include "txn/gateway/writes/page_maker.h"
#include "txn/gateway/writes/write_reader.h"

namespace txn {

using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

// The more keys a statement reads ahead, the more likely it is that one of them changes.
constexpr runtime::Threshold kKeysAheadMax{64, 2};
// The safe time of an idle shard's followers lags by up to a second.
constexpr runtime::Duration kAheadStalenessMax = std::chrono::seconds(3);
// Each renewal of a safe time names all keys. A transaction with this many locks the further ones.
constexpr runtime::Threshold kSparedLocksMax{1024, 2};
constexpr runtime::Threshold kWatchedKeysPerRequest{4096, 1};

proto::AccessRequest::OnConflict OnConflictFor(AtConflict at_conflict) {
  if (at_conflict == AtConflict::kSkip) return proto::AccessRequest::SKIP;
  return at_conflict == AtConflict::kWait ? proto::AccessRequest::WOUND
                                          : proto::AccessRequest::WAIT;
}

using Stretches = std::vector<PageMaker::Stretch>;

// Returns what each page reads next. A round asks no group twice, or the second reply could hide
// that the locks of the first were lost. So a page sits out if an earlier one asks the same group.
absl::StatusOr<std::vector<Stretches>> NextRound(const std::vector<PageMaker>& pages,
                                                 const ShardMap& map) {
  std::vector<Stretches> round(pages.size());
  std::set<GroupId> asked;
  const auto is_asked = [&asked](const PageMaker::Stretch& one) {
    return asked.contains(one.group);
  };
  for (size_t i = 0; i < pages.size(); ++i) {
    if (pages[i].done()) continue;
    ASSIGN_OR_RETURN(Stretches next, pages[i].NextStretches(map));
    // A page that comes back to a group, in another of its ranges, stops there.
    for (auto one = next.begin(); one != next.end(); ++one) {
      if (std::ranges::find(next.begin(), one, one->group, &PageMaker::Stretch::group) == one)
        continue;
      next.erase(one, next.end());
      break;
    }
    if (std::ranges::any_of(next, is_asked)) continue;
    for (size_t j = 0; i + 1 < pages.size() && j < next.size(); ++j) asked.insert(next[j].group);
    round[i] = std::move(next);
  }
  return round;
}

// Reads one page of `stretch`, the first part of the query's range.
Task<absl::Status> ScanStretch(ReadOnly* snapshot, ScanQuery query, KeyRange stretch,
                               RowProgramPtr program, ScanPage* page) {
  KeyRange rest = std::exchange(query.range, stretch);
  CO_ASSIGN_OR_RETURN(*page, co_await snapshot->ScanWith(query, std::move(program)));
  if (rest == stretch) co_return absl::OkStatus();
  if (query.backward) {
    rest.end = page->rest ? page->rest->end : stretch.start;
  } else {
    rest.start = page->rest ? page->rest->start : stretch.end;
  }
  page->rest = std::move(rest);
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<ReadResult>> ReadWrite::Read(ReadQuery query) {
  if (follows() && followed_.Shows(query)) return ReadAfterWriters(std::move(query));
  const auto may_spare = [&](const Key& key) {
    return query.lock_is_optional && MaySpareLock(key);
  };
  if (!query.scans.empty()) {
    CHECK(query.keys.empty()) << "a read has either keys or scans";
    if (ShouldScanTogether(query)) return ScanLocked(std::move(query.scans), LockMode::kShared);
    if (!query.lock || !query.at_once || may_spare(query.scans.front().range.start)) {
      return ScanInTurn(std::move(query));
    }
    return ScanAtOnce(std::move(query.scans), *query.lock, std::move(query.program));
  }
  if (!query.lock) return GetUnrecorded(std::move(query.keys));
  const LockMode mode = *query.lock;
  if (query.changed_since) return FindChange(std::move(query.keys), mode, *query.changed_since);
  Lookup lookup{std::move(query.keys),
                mode,
                OnConflictFor(query.at_conflict),
                query.may_lock_later,
                ColumnsToLock(mode, query.columns),
                query.shown,
                query.lock_is_optional && defers_locks_ && query.at_conflict == AtConflict::kWait};
  if (query.at_conflict == AtConflict::kWait && !lookup.keys.empty()) {
    if (std::ranges::all_of(lookup.keys, may_spare))
      return GetUnderSafeTime(std::move(lookup.keys));
    if (speculation_.reads_ahead)
      return GetAhead(std::move(lookup), query.lock_is_optional, std::move(query.earlier));
  }
  if (query.at_conflict == AtConflict::kWaitLast) return LookUpLast(std::move(lookup));
  return LookUp(std::move(lookup));
}

bool ReadWrite::HasDistantLeader(GroupId group) const {
  const std::optional<runtime::NodeId> leader = core_.caller().LeaderOf(group);
  return leader && core_.replicas().IsDistant(*leader);
}

bool ReadWrite::ShouldScanTogether(const ReadQuery& query) const {
  if (query.scans.size() < 2 || query.lock != LockMode::kShared || query.at_once ||
      query.program != nullptr) {
    return false;
  }
  bool distant = false;
  for (const ScanQuery& scan : query.scans) {
    if (query.lock_is_optional && MaySpareLock(scan.range.start)) return false;
    const std::optional<ShardLocation> shard = core_.map().Find(scan.range.start);
    distant = distant || (shard && HasDistantLeader(shard->group));
  }
  return distant;
}

Task<absl::StatusOr<ReadResult>> ReadWrite::ScanInTurn(ReadQuery query) {
  ReadResult result;
  for (ScanQuery& scan : query.scans) {
    const bool spares = query.lock_is_optional && MaySpareLock(scan.range.start);
    CO_RETURN_IF_ERROR(CheckOpen());
    absl::StatusOr<ScanPage> page;
    if (!query.lock) {
      SnapshotReads reads(&core_, {.single = true}, &writes_);
      page = co_await reads.Scan(std::move(scan));
    } else if (spares) {
      page = co_await ScanUnderSafeTime(std::move(scan));
    } else {
      std::vector<ScanQuery> one;
      one.push_back(std::move(scan));
      const bool may_defer = query.lock_is_optional && defers_locks_;
      CO_ASSIGN_OR_RETURN(ReadResult locked,
                          co_await ScanLocked(std::move(one), *query.lock, may_defer));
      page = std::move(locked.pages.front());
    }
    CO_RETURN_IF_ERROR(page.status());
    if (query.program != nullptr) CO_RETURN_IF_ERROR(RunOnFetchedPage(*query.program, &*page));
    result.pages.push_back(*std::move(page));
  }
  co_return result;
}

// --- Not recorded ---

std::unique_ptr<ReadOnly> ReadWrite::Snapshot(const ReadBound& bound) {
  return std::make_unique<SnapshotReads>(&core_, bound, &writes_);
}

Task<absl::StatusOr<ReadResult>> ReadWrite::GetUnrecorded(std::vector<Key> keys) {
  CO_RETURN_IF_ERROR(CheckOpen());
  SnapshotReads reads(&core_, {.single = true}, &writes_);
  CO_ASSIGN_OR_RETURN(Values values, co_await reads.Get(std::move(keys)));
  co_return ReadResult{.values = std::move(values)};
}

// --- Under locks ---

void ReadWrite::Foresee(std::vector<Lock> locks) {
  std::erase_if(locks, [this](const Lock& lock) {
    return lock.mode == LockMode::kExistence && MaySpareLock(lock.range.start);
  });
  for (Lock& lock : locks) lock.columns = ColumnsToLock(lock.mode, lock.columns);
  // A leader of release 0.1.0 cannot mix reads under existence locks with others.
  if (core_.world().level().Allows(runtime::feature::kForeseenLocks))
    foreseen_.Set(std::move(locks));
}

absl::Status ReadWrite::FindWrites(Lookup* lookup) const {
  const size_t count = lookup->keys.size();
  lookup->values.resize(count);
  lookup->written.resize(count);
  lookup->done.resize(count);
  if (lookup->on_conflict == proto::AccessRequest::SKIP) {
    lookup->locked.resize(count);
    return absl::OkStatus();
  }
  for (size_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(std::optional<WriteBuffer::Value> own, FindWrite(writes_, lookup->keys[i]));
    if (!own && lookup->mode == LockMode::kExistence && foreseen_.WasFound(lookup->keys[i])) {
      own.emplace("");
    }
    if (!own) continue;
    lookup->values[i] = *std::move(own);
    lookup->written[i] = true;
    // A shared read of a buffered write needs no request. The commit will lock the key.
    lookup->done[i] = lookup->mode <= LockMode::kShared;
  }
  return absl::OkStatus();
}

bool ReadWrite::IsGuarded(GroupId group, Lock lock) const {
  const auto locked = reads_.locked().find(group);
  return locked != reads_.locked().end() &&
         locked->second.through >= core_.NowLatest().value_or(kForGood) &&
         reads_.Missing(group, {std::move(lock)}).empty();
}

// TX-LOCK-LATER: the lock under which a row was read keeps it as it is. A near leader is left out
// only if it would have nothing to do.
void ReadWrite::FindKeptRows(Lookup* lookup) {
  if (lookup->on_conflict != proto::AccessRequest::WOUND || lookup->mode < LockMode::kShared)
    return;
  for (size_t i = 0; i < lookup->keys.size(); ++i) {
    const KeptRows::Row* const row = kept_rows_.Find(lookup->keys[i]);
    if (row == nullptr || lookup->done[i]) continue;
    if (!HasDistantLeader(row->group) &&
        !IsGuarded(row->group, {PointRange(lookup->keys[i]), lookup->mode, lookup->columns})) {
      continue;
    }
    if (row->held < lookup->mode) {
      if (!lookup->may_lock_later) continue;
      core_.world().experiments().Probe("txn.lock_postponed");
      kept_rows_.Postpone(lookup->keys[i], lookup->mode);
    }
    if (!lookup->written[i]) lookup->values[i] = row->value;
    lookup->done[i] = true;
  }
}

Task<absl::StatusOr<ReadResult>> ReadWrite::ScanLocked(std::vector<ScanQuery> queries,
                                                       LockMode mode, bool may_defer) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  MonotonicTime deadline = core_.Deadline();
  std::vector<PageMaker> pages;
  pages.reserve(queries.size());
  for (ScanQuery& query : queries) pages.emplace_back(std::move(query), &writes_);
  while (!std::ranges::all_of(pages, &PageMaker::done)) {
    absl::StatusOr<std::vector<Stretches>> round = NextRound(pages, core_.map());
    if (!round.ok()) co_return Fail(round.status());
    std::vector<Task<absl::Status>> tasks;
    for (Stretches& stretches : *round) {
      for (PageMaker::Stretch& stretch : stretches) {
        ledger_.At(stretch.group);  // TX-DEADLOCK: each request names the groups of the others.
        tasks.push_back(ScanIn(&stretch, mode, may_defer, deadline));
      }
    }
    const absl::Status read = co_await AllOrFirstError(std::move(tasks));
    SpendOnLocks(TimelineStep::Kind::kRead);
    if (!read.ok()) {
      const absl::Status recovered = co_await Recover(read, &deadline);
      if (!recovered.ok()) co_return co_await FailRead(recovered);
      continue;
    }
    deadline = core_.Deadline();  // A page may need any number of requests over deleted rows.
    CO_RETURN_IF_ERROR(CheckOpen());
    for (size_t i = 0; i < pages.size(); ++i) pages[i].AddAll(std::move((*round)[i]));
  }
  absl::Status status;
  for (const PageMaker& page : pages) status.Update(page.status());
  CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  ReadResult result;
  result.pages.reserve(pages.size());
  for (PageMaker& page : pages) result.pages.push_back(page.Take());
  co_return result;
}

Task<absl::Status> ReadWrite::ScanIn(PageMaker::Stretch* stretch, LockMode mode, bool may_defer,
                                     MonotonicTime deadline) {
  LockedRead read{
      .group = stretch->group,
      .locks = {{stretch->query.range, mode, ColumnsToLock(mode, stretch->query.columns)}},
      .wanted = {.scan = wire::WithinLimits(stretch->query)},
      .may_defer = may_defer};
  CO_ASSIGN_OR_RETURN(LockedRows reply, co_await Access(std::move(read), deadline));
  stretch->rows.reserve(reply.found.scanned.rows.size());
  for (storage::Row& row : reply.found.scanned.rows) {
    stretch->rows.push_back({std::move(row.key), std::move(row.value)});
  }
  stretch->rest = std::move(reply.found.scanned.rest);
  co_return absl::OkStatus();
}

// TX-LOCKED-SNAPSHOT: a locked range cannot change, so a snapshot that is taken under the lock has
// its newest rows. Any replica can serve that snapshot, and many parts of it can be read at once.
Task<absl::StatusOr<ReadResult>> ReadWrite::ScanAtOnce(std::vector<ScanQuery> queries,
                                                       LockMode mode, RowProgramPtr program) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  ReadResult result{.pages = std::vector<ScanPage>(queries.size())};
  std::vector<Lock> locks;
  std::vector<size_t> positions;  // The query of each lock.
  for (size_t i = 0; i < queries.size(); ++i) {
    const KeyRange& range = queries[i].range;
    if (range.empty()) continue;
    const std::optional<ShardLocation> shard =
        queries[i].backward ? core_.map().FindBelow(range.end) : core_.map().Find(range.start);
    if (!shard) co_return Fail(NoShard(range));
    locks.push_back(
        {Intersection(range, shard->range), mode, ColumnsToLock(mode, queries[i].columns)});
    positions.push_back(i);
  }
  if (locks.empty()) co_return result;
  absl::Status status = co_await LockAll(locks, core_.Deadline());
  if (!status.ok()) co_return co_await FailRead(status);

  const absl::StatusOr<Timestamp> at = TimeUnderLocks();
  if (!at.ok()) co_return Fail(at.status());
  reads_.Saw(*at);
  SnapshotReads snapshot(&core_, ReadBound::At(*at), &writes_);
  std::vector<Task<absl::Status>> scans;
  scans.reserve(locks.size());
  for (size_t i = 0; i < locks.size(); ++i) {
    scans.push_back(ScanStretch(&snapshot, queries[positions[i]], locks[i].range, program,
                                &result.pages[positions[i]]));
  }
  status = co_await AllOrFirstError(std::move(scans));
  SpendOnLocks(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await FinishRead(std::move(status)));
  co_return result;
}

// The caller has read these keys in a snapshot, and judges the result (TX-FIRST-WRITER).
Task<absl::StatusOr<ReadResult>> ReadWrite::FindChange(std::vector<Key> keys, LockMode mode,
                                                       Timestamp since) {
  CO_RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  ReadResult result;
  for (size_t next = 0; next < keys.size();) {
    Duty duty{.ground = Ground::kNone, .since = since};
    while (next < keys.size() && duty.locks.size() < kWatchedKeysPerRequest) {
      duty.locks.push_back({PointRange(std::move(keys[next++])), mode});
    }
    const absl::Status locked =
        co_await LockUnchanged(std::move(duty), {}, core_.Deadline(), &result.changed);
    if (!locked.ok()) co_return co_await FailRead(locked);
  }
  CO_RETURN_IF_ERROR(CheckOpen());
  co_return result;
}

// --- Under a safe time that lies ahead (TX-PROMISED-READS) ---

bool ReadWrite::MaySpareLock(const Key& key) const {
  if (!spares_locks_ || !core_.HasLocalReads(key)) return false;
  const std::optional<ShardLocation> shard = core_.map().Find(key);
  return shard && shard->nodes.size() > 1 && !core_.caller().LeadsHere(shard->group) &&
         reads_.Count(Ground::kSafeTime) < kSparedLocksMax;
}

absl::StatusOr<Timestamp> ReadWrite::BeginUnderSafeTime() {
  RETURN_IF_ERROR(CheckOpen());
  Spend(TimelineStep::Kind::kSession);
  core_.world().experiments().Probe("txn.promised_read");
  const absl::StatusOr<Timestamp> now = core_.NowLatest();
  if (!now.ok()) return Fail(now.status());
  reads_.Saw(*now);
  return reads_.newest();
}

Task<absl::StatusOr<ReadResult>> ReadWrite::GetUnderSafeTime(std::vector<Key> keys) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, BeginUnderSafeTime());
  SnapshotReads snapshot(&core_, ReadBound::At(at), &writes_);
  absl::StatusOr<Values> values = co_await snapshot.Get(keys);
  Spend(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await FinishRead(values.status()));
  for (Key& key : keys) reads_.AddUnlocked(Ground::kSafeTime, {PointRange(std::move(key))}, at);
  co_return ReadResult{.values = *std::move(values), .lock_was_spared = true};
}

Task<absl::StatusOr<ScanPage>> ReadWrite::ScanUnderSafeTime(ScanQuery query) {
  CO_ASSIGN_OR_RETURN(const Timestamp at, BeginUnderSafeTime());
  SnapshotReads snapshot(&core_, ReadBound::At(at), &writes_);
  absl::StatusOr<ScanPage> page = co_await snapshot.Scan(query);
  Spend(TimelineStep::Kind::kRead);
  CO_RETURN_IF_ERROR(co_await FinishRead(page.status()));
  if (page->rest && query.backward) query.range.start = page->rest->end;
  if (page->rest && !query.backward) query.range.end = page->rest->start;
  reads_.AddUnlocked(Ground::kSafeTime, {std::move(query.range)}, at);
  co_return page;
}

// --- Ahead of their locks (TX-READ-AHEAD) ---

void ReadWrite::Speculate(Speculation speculation) {
  speculation_ = speculation;
  if (speculation.draws != nullptr) draws_ = speculation.draws;
  StopDeferring();
  // A leader of release 0.1.0 would commit without the check.
  if (!core_.world().level().Allows(runtime::feature::kReadAhead)) speculation_.reads_ahead = false;
}

bool ReadWrite::HasNearReplica(const ShardLocation& shard) const {
  if (std::ranges::count(shard.nodes, core_.world().node()) > 0) return true;
  const auto is_distant = [this](runtime::NodeId node) { return core_.replicas().IsDistant(node); };
  return HasDistantLeader(shard.group) && !std::ranges::all_of(shard.nodes, is_distant);
}

bool ReadWrite::ShouldReadAhead(const std::vector<Key>& keys, bool fetches) const {
  const size_t earlier = reads_.Count(Ground::kNone);
  if (earlier + keys.size() > kKeysAheadMax) return false;
  const MonotonicTime now = GatewayCore::Now();
  bool saves_a_trip = earlier > 0;
  for (const Key& key : keys) {
    const std::optional<ShardLocation> shard = core_.map().Find(key);
    if (!shard || shard->nodes.size() <= 1) return false;
    const bool is_near = !fetches || HasNearReplica(*shard);
    if (!is_near || core_.contended_keys().Contains(key, now)) return false;
    saves_a_trip = saves_a_trip || !core_.caller().LeadsHere(shard->group);
  }
  return saves_a_trip;
}

Task<absl::StatusOr<ReadResult>> ReadWrite::GetAhead(Lookup lookup, bool lock_is_optional,
                                                     std::optional<EarlierValues> earlier) {
  CO_RETURN_IF_ERROR(CheckOpen());
  // Older values may be wrong although no newer version is left to show it.
  const bool at_hand = earlier && writes_.empty() &&
                       earlier->at + kAheadStalenessMax > core_.NowLatest().value_or(kForGood);
  // After one read with locks, all further ones take them too.
  speculation_.reads_ahead = speculation_.reads_ahead && ShouldReadAhead(lookup.keys, !at_hand);
  if (!speculation_.reads_ahead) co_return co_await LookUp(std::move(lookup));
  Spend(TimelineStep::Kind::kSession);
  core_.world().experiments().Probe("txn.read_ahead");
  foreseen_.Set({});  // The commit takes all locks at once.
  if (at_hand) {
    for (Key& key : lookup.keys)
      reads_.AddUnlocked(Ground::kNone, {PointRange(std::move(key)), lookup.mode, lookup.columns},
                         earlier->at);
    co_return ReadResult{.values = std::move(earlier->values)};
  }
  lookup.values.resize(lookup.keys.size());
  std::map<GroupId, std::vector<size_t>> positions;
  for (size_t i = 0; i < lookup.keys.size(); ++i) {
    const std::optional<ShardLocation> shard = core_.map().Find(lookup.keys[i]);
    positions[shard ? shard->group : GroupId()].push_back(i);
  }
  std::vector<Task<absl::Status>> tasks;
  tasks.reserve(positions.size());
  for (auto& [group, its] : positions) tasks.push_back(GetAheadIn(std::move(its), &lookup));
  absl::Status status = co_await AllOrFirstError(std::move(tasks));
  Spend(TimelineStep::Kind::kRead);
  // The next attempt goes to the leaders, which do not need this replica's old versions.
  if (absl::IsOutOfRange(status)) status = absl::AbortedError(status.message());
  if (!status.ok()) co_return Fail(status);
  // TX-DRAW: a plain read and an absent row promise no order with other holders of their locks.
  const auto exists = [](const std::optional<std::string>& value) { return value.has_value(); };
  if (draws_ != nullptr && !draws_at_lock_ && !lock_is_optional &&
      std::ranges::any_of(lookup.values, exists)) {
    draws_at_lock_ = draws_->load();
  }
  co_return ReadResult{.values = std::move(lookup.values)};
}

absl::Status ReadWrite::CheckDraws() {
  if (!owes_locks() || draws_at_lock_ == draws_->load()) return absl::OkStatus();
  core_.world().experiments().Probe("txn.drew_ahead_of_lock");
  return Fail(Refuse(Refusal::Kind::kAborted, "it has drawn a value before it had its locks"));
}

// Each shard is read at its own safe time, so that no read waits.
Task<absl::Status> ReadWrite::GetAheadIn(std::vector<size_t> positions, Lookup* lookup) {
  std::vector<Key> keys;
  keys.reserve(positions.size());
  for (const size_t i : positions) keys.push_back(lookup->keys[i]);
  SnapshotReads snapshot(&core_, ReadBound::Bounded(kAheadStalenessMax), &writes_);
  CO_ASSIGN_OR_RETURN(Values found, co_await snapshot.Get(keys));
  // There is no timestamp if all the rows are the transaction's own. Those need no check.
  const std::optional<Timestamp> at = snapshot.timestamp();
  for (size_t i = 0; i < positions.size(); ++i) {
    lookup->values[positions[i]] = std::move(found[i]);
    if (at)
      reads_.AddUnlocked(Ground::kNone,
                         {PointRange(std::move(keys[i])), lookup->mode, lookup->columns}, *at);
  }
  co_return absl::OkStatus();
}

void ReadWrite::NoteContendedKeys() const {
  for (const Duty& duty : reads_.Duties(Ground::kNone, kForGood)) {
    for (const Lock& lock : duty.locks) {
      // Many statements share a referenced row, and it is seldom the one that has changed.
      if (lock.mode == LockMode::kExistence) continue;
      core_.contended_keys().Add(lock.range.start, GatewayCore::Now());
    }
  }
}

}  // namespace txn
