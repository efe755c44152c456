#include "txn/calls/call_parts.h"

#include <algorithm>
#include <string>
#include <utility>

#include "runtime/base/threshold.h"

namespace txn::wire {
namespace {

constexpr runtime::Threshold kRowsPerCallMax{kScanRowsMax, 2};
constexpr runtime::Threshold kBytesPerCallMax{kScanBytesMax, 32};

absl::StatusOr<RowsFound> DecodeVersions(const storage::VersionQuery& query, Cells* cells,
                                         const std::optional<KeyRange>& rest) {
  if (cells->size() % 2 != 0) return absl::DataLossError("a replica sent half of a version");
  const auto take = [](proto::Cell* cell) {
    return cell->has_value() ? std::optional(std::move(*cell->mutable_value())) : std::nullopt;
  };
  RowsFound found;
  for (int i = 0; i < cells->size(); i += 2) {
    proto::Cell* const cell = cells->Mutable(i);
    found.history.versions.push_back({std::move(*cell->mutable_key()), Timestamp(cell->timestamp()),
                                      take(cell), take(cells->Mutable(i + 1))});
    if (cell->has_end()) found.history.versions.back().end = cell->end();
  }
  if (rest) found.history.ContinueAt(query, rest->start);
  return found;
}

}  // namespace

void Encode(paxos::Ballot ballot, proto::Ballot* out) {
  out->set_round(ballot.round);
  out->set_replica(ballot.replica.value());
}

paxos::Ballot Decode(const proto::Ballot& in) {
  return {in.round(), paxos::ReplicaId(in.replica())};
}

void Encode(const std::vector<Lock>& locks, Locks* out) {
  for (const Lock& lock : locks) {
    proto::Lock& one = *out->Add();
    Encode(lock.range, one.mutable_range());
    one.set_mode(static_cast<proto::LockMode>(lock.mode));
    one.set_other_columns(~lock.columns);
  }
}

absl::StatusOr<std::vector<Lock>> Decode(const Locks& in) {
  std::vector<Lock> locks;
  locks.reserve(static_cast<size_t>(in.size()));
  for (const proto::Lock& one : in) {
    Lock lock{.range = Decode(one.range())};
    if (lock.range.empty()) return absl::InvalidArgumentError("the range of a lock is empty");
    // Clamps an unknown mode to the nearest known one, so a higher value excludes all others.
    lock.mode = static_cast<LockMode>(
        std::clamp<int>(one.mode(), proto::LockMode_MIN, proto::LockMode_MAX));
    if (lock.mode == LockMode::kShared || lock.mode == LockMode::kExclusive) {
      lock.columns = ~one.other_columns();
    }
    locks.push_back(std::move(lock));
  }
  return locks;
}

absl::Status Decode(const proto::StagedWrites& in, Prepare* prepare) {
  prepare->parts = in.parts();
  for (const proto::KeyRange& range : in.ranges()) prepare->locks.push_back(Decode(range));
  if (InOrder(prepare->locks) && prepare->locks.empty() == (in.parts() == 0)) {
    return absl::OkStatus();
  }
  return absl::InvalidArgumentError("malformed ranges of staged writes");
}

void Encode(const ScanQuery& scan, proto::Scan* out) {
  Encode(scan.range, out->mutable_range());
  out->set_backward(scan.backward);
  out->set_rows_max(scan.rows_max);
  out->set_bytes_max(scan.bytes_max);
}

ScanQuery Decode(const proto::Scan& in) {
  return WithinLimits({.range = Decode(in.range()),
                       .backward = in.backward(),
                       .rows_max = in.rows_max(),
                       .bytes_max = in.bytes_max()});
}

void Encode(const storage::VersionQuery& query, proto::VersionScan* out) {
  for (const KeyRange& range : query.ranges) Encode(range, out->add_ranges());
  out->set_after(query.after.nanoseconds());
  out->set_with_previous(query.with_previous);
  out->set_rows_max(query.rows_max);
  out->set_bytes_max(query.bytes_max);
  out->set_first_key_through(query.first_key_through.nanoseconds());
  out->set_whole_ranges(query.whole_ranges);
}

absl::StatusOr<storage::VersionQuery> Decode(const proto::VersionScan& in) {
  std::vector<KeyRange> ranges;
  for (const proto::KeyRange& range : in.ranges()) ranges.push_back(Decode(range));
  if (!InOrder(ranges)) return absl::InvalidArgumentError("malformed ranges of a version scan");
  return storage::VersionQuery{.ranges = std::move(ranges),
                               .after = Timestamp(in.after()),
                               .with_previous = in.with_previous(),
                               .rows_max = std::min<size_t>(in.rows_max(), kRowsPerCallMax),
                               .bytes_max = std::min<size_t>(in.bytes_max(), kBytesPerCallMax),
                               .first_key_through = Timestamp(in.first_key_through()),
                               .whole_ranges = in.whole_ranges()};
}

ScanQuery WithinLimits(ScanQuery scan) {
  scan.rows_max = std::clamp<size_t>(scan.rows_max, 1, kRowsPerCallMax);
  scan.bytes_max = std::min<size_t>(scan.bytes_max, kBytesPerCallMax);
  return scan;
}

void Encode(RowsFound found, Cells* cells, std::optional<KeyRange>* rest) {
  for (std::optional<storage::Cell>& cell : found.cells) {
    proto::Cell& one = *cells->Add();
    if (!cell) continue;
    one.set_value(std::move(cell->value));
    one.set_timestamp(cell->timestamp.nanoseconds());
  }
  for (storage::Row& row : found.scanned.rows) {
    proto::Cell& one = *cells->Add();
    one.set_key(std::move(row.key));
    one.set_value(std::move(row.value));
    one.set_timestamp(row.timestamp.nanoseconds());
  }
  *rest = std::move(found.scanned.rest);
  for (storage::KeyVersion& version : found.history.versions) {
    proto::Cell& one = *cells->Add();
    one.set_key(std::move(version.key));
    one.set_timestamp(version.timestamp.nanoseconds());
    if (version.value) one.set_value(*std::move(version.value));
    if (version.end) one.set_end(*std::move(version.end));
    proto::Cell& replaced = *cells->Add();
    if (version.previous) replaced.set_value(*std::move(version.previous));
  }
  if (found.history.rest) *rest = found.history.rest->ranges.front();
}

absl::StatusOr<RowsFound> Decode(const RowsWanted& wanted, Cells* cells,
                                 std::optional<KeyRange> rest) {
  if (wanted.versions) return DecodeVersions(*wanted.versions, cells, rest);
  if (!wanted.scan && static_cast<size_t>(cells->size()) != wanted.get.size()) {
    return absl::DataLossError("a replica answered other keys than were asked for");
  }
  RowsFound found;
  if (wanted.scan) found.scanned.rows.reserve(static_cast<size_t>(cells->size()));
  for (proto::Cell& cell : *cells) {
    const Timestamp timestamp(cell.timestamp());
    if (wanted.scan) {
      found.scanned.rows.push_back(
          {std::move(*cell.mutable_key()), timestamp, std::move(*cell.mutable_value())});
    } else if (cell.has_value()) {
      found.cells.emplace_back(storage::Cell{timestamp, std::move(*cell.mutable_value())});
    } else {
      found.cells.emplace_back();
    }
  }
  found.scanned.rest = std::move(rest);
  return found;
}

}  // namespace txn::wire
