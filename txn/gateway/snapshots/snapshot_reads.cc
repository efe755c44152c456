#include "txn/gateway/snapshots/snapshot_reads.h"

#include <algorithm>
#include <map>
#include <numeric>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/base/threshold.h"
#include "runtime/levels/cluster_level.h"
#include "txn/calls/program_page.h"
#include "txn/features.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/session_errors.h"
#include "txn/gateway/writes/page_maker.h"
#include "txn/gateway/writes/write_reader.h"
#include "txn/shard/refusal.h"

namespace txn {

using runtime::Duration;
using runtime::Task;
using runtime::Timestamp;
using storage::GroupId;

namespace {

constexpr runtime::Threshold kVersionPagesBytes{ReplicaReads::kReadEachBytes, 100};

// Shards that cannot be asked by node are asked singly, so many at a time.
constexpr runtime::Threshold kSingleVersionScansMax{64, 1};
constexpr runtime::Threshold kVersionPageBytesMin{2 << 10, 16};

// Turns a page of the shard that ends at `shard_end` into a page of the whole query.
storage::VersionPage AsPageOf(const storage::VersionQuery& query, storage::VersionPage page,
                              const Key& shard_end) {
  const Key next = page.rest ? page.rest->ranges.front().start : shard_end;
  if (page.rest || !next.empty()) page.ContinueAt(query, next);
  return page;
}

// The state of one ScanVersionsAtOnce().
struct VersionScans {
  std::vector<storage::VersionQuery> queries;
  std::vector<storage::VersionPage> pages = {};
  std::vector<size_t> open = {};  // The queries without a page.
  size_t bytes = 0;               // Those of the pages that were read singly.
};

Task<absl::Status> ScanOpenQueries(ReadOnly* reads, VersionScans* scans) {
  while (!scans->open.empty()) {
    const size_t i = scans->open.back();
    scans->open.pop_back();
    if (scans->bytes > kVersionPagesBytes) {
      scans->pages[i].rest = std::move(scans->queries[i]);
      continue;
    }
    CO_ASSIGN_OR_RETURN(scans->pages[i], co_await reads->ScanVersions(scans->queries[i]));
    scans->bytes += scans->pages[i].bytes();
  }
  co_return absl::OkStatus();
}

}  // namespace

absl::StatusOr<ReplicaRead> SnapshotReads::ReadOf(GroupId group, const Key& key, bool alone) {
  ReplicaRead read{
      .group = group, .local_reads = core_.HasLocalReads(key), .client = core_.world().node()};
  if (!timestamp_ && bound_.kind == ReadBound::Kind::kAt) timestamp_ = bound_.timestamp;
  if (!timestamp_ && bound_.kind == ReadBound::Kind::kStrong && bound_.single && alone &&
      !read.local_reads) {
    read.at = ReplicaRead::At::kNewest;
    return read;
  }
  if (!timestamp_) {
    ASSIGN_OR_RETURN(const Timestamp now, core_.NowLatest());
    const Timestamp stale = now - std::max(bound_.staleness, Duration(0));
    if (bound_.kind == ReadBound::Kind::kBounded) {
      read.at = ReplicaRead::At::kAtLeast;
      read.timestamp = stale;
      return read;
    }
    timestamp_ = bound_.kind == ReadBound::Kind::kStale ? stale : now;
  }
  read.timestamp = listed_.timestamp = *timestamp_;
  return read;
}

void SnapshotReads::CountUse(GroupId group) {
  if (std::ranges::find(counted_, group) != counted_.end()) return;
  counted_.push_back(group);
  // The followers of an idle shard learn its safe time about this late.
  constexpr Duration kFollowerLag = std::chrono::seconds(1);
  const bool recent =
      bound_.kind == ReadBound::Kind::kAt &&
      bound_.timestamp > core_.NowLatest().value_or(Timestamp::Max()) - kFollowerLag;
  if (recent || bound_.kind == ReadBound::Kind::kStrong) core_.uses().Count(group);
}

Task<absl::StatusOr<ReplicaRows>> SnapshotReads::Read(ReplicaRead read, MonotonicTime deadline) {
  if (!read.wanted.versions && !read.local_reads) CountUse(read.group);
  CO_ASSIGN_OR_RETURN(ReplicaRows rows,
                      co_await core_.promised_rows().Read(std::move(read), deadline));
  if (!timestamp_) timestamp_ = listed_.timestamp = rows.timestamp;
  co_return rows;
}

const WriteBuffer& SnapshotReads::writes() const {
  static const auto* const kNoWrites = new WriteBuffer(0);
  return writes_ != nullptr ? *writes_ : *kNoWrites;
}

Task<absl::StatusOr<Values>> SnapshotReads::Get(std::vector<Key> keys) {
  return writes().empty() ? GetStored(std::move(keys)) : GetUnderWrites(std::move(keys));
}

Task<absl::StatusOr<Values>> SnapshotReads::GetUnderWrites(std::vector<Key> keys) {
  Values values(keys.size());
  std::vector<Key> unwritten;
  std::vector<size_t> positions;
  for (size_t i = 0; i < keys.size(); ++i) {
    CO_ASSIGN_OR_RETURN(std::optional<WriteBuffer::Value> own, FindWrite(writes(), keys[i]));
    if (own) {
      values[i] = *std::move(own);
    } else {
      unwritten.push_back(std::move(keys[i]));
      positions.push_back(i);
    }
  }
  CO_ASSIGN_OR_RETURN(Values stored, co_await GetStored(std::move(unwritten)));
  for (size_t i = 0; i < positions.size(); ++i) values[positions[i]] = std::move(stored[i]);
  co_return values;
}

Task<absl::StatusOr<Values>> SnapshotReads::GetStored(std::vector<Key> keys) {
  if (keys.size() == 1) return GetOne(std::move(keys.front()));
  return GetAll(std::move(keys));
}

Task<absl::StatusOr<Values>> SnapshotReads::GetOne(Key key) {
  const MonotonicTime deadline = core_.Deadline();
  for (;;) {
    const std::optional<ShardLocation> location = core_.map().Find(key);
    if (!location) co_return ReadError(NoShard(PointRange(key)));
    absl::StatusOr<ReplicaRead> read = ReadOf(location->group, key, /*alone=*/true);
    if (!read.ok()) co_return ReadError(read.status());
    read->wanted.get.push_back(key);
    absl::StatusOr<ReplicaRows> found = co_await Read(*std::move(read), deadline);
    if (IsWrongRange(found.status())) {
      const absl::Status known = co_await core_.Refresh(location->group, found.status(), deadline);
      if (!known.ok()) co_return ReadError(known);
      continue;
    }
    if (!found.ok()) co_return ReadError(found.status());
    Values values(1);
    if (std::optional<storage::Cell>& cell = found->found.cells[0])
      values[0] = std::move(cell->value);
    co_return values;
  }
}

Task<absl::StatusOr<Values>> SnapshotReads::GetAll(std::vector<Key> keys) {
  // Each key is read once, and in key order.
  std::vector<size_t> order(keys.size());
  std::iota(order.begin(), order.end(), 0);
  std::ranges::sort(order, {}, [&keys](size_t i) -> const Key& { return keys[i]; });
  KeyReads reads{.keys = keys};
  std::vector<std::pair<size_t, size_t>> repeats;
  for (const size_t i : order) {
    if (!reads.missing.empty() && keys[reads.missing.back()] == keys[i]) {
      repeats.emplace_back(i, reads.missing.back());
    } else {
      reads.missing.push_back(i);
    }
  }
  const absl::Status fetched = co_await Fetch(&reads, core_.Deadline());
  if (!fetched.ok()) co_return ReadError(fetched);
  for (const auto& [repeat, first] : repeats) reads.values[repeat] = reads.values[first];
  co_return std::move(reads.values);
}

Task<absl::Status> SnapshotReads::Fetch(KeyReads* reads, MonotonicTime deadline) {
  while (!reads->missing.empty()) {
    std::map<GroupId, std::vector<size_t>> split;
    std::optional<ShardLocation> location;
    for (const size_t i : reads->missing) {
      const Key& key = reads->keys[i];
      if (!location || !location->range.Contains(key)) location = core_.map().Find(key);
      if (!location) co_return NoShard(PointRange(key));
      split[location->group].push_back(i);
    }
    std::vector<Task<absl::Status>> tasks;
    for (auto& [group, positions] : split) {
      CO_ASSIGN_OR_RETURN(ReplicaRead read,
                          ReadOf(group, reads->keys[positions.front()], split.size() == 1));
      tasks.push_back(FetchFrom(std::move(read), std::move(positions), deadline, reads));
      // The other groups must wait for the timestamp that this first read chooses.
      if (!timestamp_) break;
    }
    CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(tasks)));
    std::erase_if(reads->missing, [reads](size_t i) { return reads->answered[i]; });
  }
  co_return absl::OkStatus();
}

Task<absl::Status> SnapshotReads::FetchFrom(ReplicaRead read, std::vector<size_t> positions,
                                            MonotonicTime deadline, KeyReads* reads) {
  const GroupId group = read.group;
  read.wanted.get.reserve(positions.size());
  for (const size_t i : positions) read.wanted.get.push_back(reads->keys[i]);
  absl::StatusOr<ReplicaRows> found = co_await Read(std::move(read), deadline);
  // The keys stay missing, and are retried with the refreshed map.
  if (IsWrongRange(found.status())) {
    co_return co_await core_.Refresh(group, found.status(), deadline);
  }
  CO_RETURN_IF_ERROR(found.status());
  for (size_t i = 0; i < positions.size(); ++i) {
    reads->answered[positions[i]] = true;
    if (std::optional<storage::Cell>& cell = found->found.cells[i])
      reads->values[positions[i]] = std::move(cell->value);
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<SnapshotReads::Stretch>> SnapshotReads::ReadStretch(ScanQuery query,
                                                                        RowProgramPtr program,
                                                                        bool alone,
                                                                        MonotonicTime deadline) {
  const KeyRange left = query.range;
  for (;;) {
    const std::optional<ShardLocation> location =
        query.backward ? core_.map().FindBelow(left.end) : core_.map().Find(left.start);
    if (!location) co_return ReadError(NoShard(left));
    query.range = Intersection(left, location->range);
    CO_ASSIGN_OR_RETURN(ReplicaRead read,
                        ReadOf(location->group, query.range.start, alone && query.range == left));
    read.wanted = {.scan = query, .program = program};
    absl::StatusOr<ReplicaRows> found = co_await Read(std::move(read), deadline);
    if (IsWrongRange(found.status())) {
      const absl::Status known = co_await core_.Refresh(location->group, found.status(), deadline);
      if (!known.ok()) co_return ReadError(known);
      continue;
    }
    if (!found.ok()) co_return ReadError(found.status());
    Stretch stretch{.range = std::move(query.range), .rest = std::move(found->found.scanned.rest)};
    stretch.rows.reserve(found->found.scanned.rows.size());
    for (storage::Row& row : found->found.scanned.rows) {
      stretch.rows.push_back({std::move(row.key), std::move(row.value)});
    }
    co_return stretch;
  }
}

Task<absl::Status> SnapshotReads::FillStretch(PageMaker::Stretch* stretch, bool alone) {
  CO_ASSIGN_OR_RETURN(Stretch read,
                      co_await ReadStretch(stretch->query, nullptr, alone, core_.Deadline()));
  stretch->rows = std::move(read.rows);
  stretch->rest = Unread(stretch->query, read);
  co_return absl::OkStatus();
}

Task<absl::StatusOr<ScanPage>> SnapshotReads::Scan(ScanQuery query) {
  PageMaker page(query, &writes());
  while (!page.done()) {
    absl::StatusOr<std::vector<PageMaker::Stretch>> stretches = page.NextStretches(core_.map());
    if (!stretches.ok()) co_return ReadError(stretches.status());
    // The first stretch is read alone, so the timestamp is chosen before several are.
    std::vector<Task<absl::Status>> tasks;
    for (PageMaker::Stretch& stretch : *stretches) {
      tasks.push_back(FillStretch(&stretch, stretch.query.range == query.range));
    }
    CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(tasks)));
    page.AddAll(*std::move(stretches));
  }
  CO_RETURN_IF_ERROR(page.status());
  co_return page.Take();
}

// The shards do not know the writes, so the program runs here, on the first part that it wants.
Task<absl::StatusOr<ScanPage>> SnapshotReads::ScanUnderWrites(ScanQuery query,
                                                              RowProgramPtr program) {
  const Key end = query.range.end;
  std::vector<KeyRange> parts;
  if (program != nullptr && !query.backward) {
    parts = program->PartsOf(query.range);
    if (parts.empty()) co_return ScanPage();
    query.range = parts.front();
  }
  CO_ASSIGN_OR_RETURN(ScanPage page, co_await Scan(std::move(query)));
  if (program != nullptr) CO_RETURN_IF_ERROR(RunOnFetchedPage(*program, &page));
  if (parts.size() > 1) page.rest = KeyRange{page.rest ? page.rest->start : parts[1].start, end};
  co_return page;
}

Task<absl::StatusOr<ScanPage>> SnapshotReads::ScanWith(ScanQuery query, RowProgramPtr program) {
  if (query.range.empty()) co_return ScanPage();
  if (!writes().empty()) {
    const WriteReader own(&writes(), query.range, query.backward);
    CO_RETURN_IF_ERROR(own.status());
    if (own.valid()) co_return co_await ScanUnderWrites(std::move(query), std::move(program));
  }
  CO_ASSIGN_OR_RETURN(Stretch stretch, co_await ReadStretch(query, std::move(program),
                                                            /*alone=*/true, core_.Deadline()));
  std::optional<KeyRange> rest = Unread(query, stretch);
  co_return ScanPage{.rows = std::move(stretch.rows), .rest = std::move(rest)};
}

Task<absl::StatusOr<storage::VersionPage>> SnapshotReads::ScanVersions(
    storage::VersionQuery query) {
  if (query.ranges.empty()) co_return storage::VersionPage();
  const MonotonicTime deadline = core_.Deadline();
  for (;;) {
    const std::optional<ShardLocation> location = core_.map().Find(query.ranges.front().start);
    if (!location) co_return ReadError(NoShard(query.ranges.front()));
    CO_ASSIGN_OR_RETURN(ReplicaRead read,
                        ReadOf(location->group, query.ranges.front().start, /*alone=*/false));
    read.wanted.versions = query.Within({location->range});
    absl::StatusOr<ReplicaRows> found = co_await Read(std::move(read), deadline);
    if (IsWrongRange(found.status())) {
      const absl::Status known = co_await core_.Refresh(location->group, found.status(), deadline);
      if (!known.ok()) co_return ReadError(known);
      continue;
    }
    if (!found.ok()) co_return ReadError(found.status());
    co_return AsPageOf(query, std::move(found->found.history), location->range.end);
  }
}

Task<absl::StatusOr<std::vector<storage::VersionPage>>> SnapshotReads::ScanVersionsAtOnce(
    std::vector<storage::VersionQuery> queries) {
  const size_t count = queries.size();
  VersionScans scans{.queries = std::move(queries)};
  scans.pages.resize(count);
  const bool by_node = count > 1 && core_.world().level().Allows(runtime::feature::kChangeScans);
  const size_t bytes_max =
      std::max<size_t>(kVersionPagesBytes / std::max<size_t>(count, 1), kVersionPageBytesMin);
  std::vector<ReplicaRead> reads;
  std::vector<std::pair<size_t, Key>> asked;  // For each read, its query and its shard's end.
  for (size_t i = 0; i < count; ++i) {
    storage::VersionQuery& query = scans.queries[i];
    if (query.ranges.empty()) continue;
    query.bytes_max = std::min(query.bytes_max, bytes_max);
    std::optional<ShardLocation> shard = core_.map().Find(query.ranges.front().start);
    if (!timestamp_ && bound_.kind != ReadBound::Kind::kAt) {
      CO_ASSIGN_OR_RETURN(scans.pages[i], co_await ScanVersions(query));  // It chooses one.
    } else if (by_node && shard) {
      CO_ASSIGN_OR_RETURN(reads.emplace_back(),
                          ReadOf(shard->group, query.ranges.front().start, /*alone=*/false));
      reads.back().wanted.versions = query.Within({shard->range});
      asked.emplace_back(i, std::move(shard->range.end));
    } else {
      scans.open.push_back(i);
    }
  }
  std::vector<std::optional<ReplicaRows>> found =
      co_await core_.replicas().AskByNode(std::move(reads));
  for (size_t k = 0; k < asked.size(); ++k) {
    const auto& [i, shard_end] = asked[k];
    if (found[k]) {
      scans.pages[i] = AsPageOf(scans.queries[i], std::move(found[k]->found.history), shard_end);
    } else {
      scans.open.push_back(i);
    }
  }
  std::vector<Task<absl::Status>> lanes;
  while (lanes.size() < std::min<size_t>(scans.open.size(), kSingleVersionScansMax)) {
    lanes.push_back(ScanOpenQueries(this, &scans));
  }
  CO_RETURN_IF_ERROR(co_await AllOrFirstError(std::move(lanes)));
  co_return std::move(scans.pages);
}

std::optional<KeyRange> SnapshotReads::Unread(const ScanQuery& query, const Stretch& stretch) {
  if (!stretch.rest && stretch.range == query.range) return std::nullopt;
  KeyRange left = query.range;
  if (query.backward) {
    left.end = stretch.rest ? stretch.rest->end : stretch.range.start;
  } else {
    left.start = stretch.rest ? stretch.rest->start : stretch.range.end;
  }
  return left;
}

}  // namespace txn
