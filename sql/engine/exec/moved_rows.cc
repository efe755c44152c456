#include "sql/engine/exec/moved_rows.h"

#include <iterator>
#include <map>
#include <optional>
#include <set>
#include <string>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// The key of an interleaved row has a table's id in this place, and none is 0.
constexpr absl::string_view kMarkSeparator("\0\0\0\0", 4);
// A mark leaves the new key out if both together are longer, because keys have a limit.
constexpr size_t kMarkedKeyBytesMax = 64 << 10;
// Limits the marks and deletions that one call keeps.
constexpr size_t kDeparturesMax = 100'000;

txn::Key MarkOf(const txn::Key& key, uint64_t number) {
  txn::Key mark = absl::StrCat(key, kMarkSeparator);
  storage::AppendVarint(number, &mark);
  return mark;
}

// For one key: where its rows have gone, by the commit and the number with which each has left.
using Departures = std::map<std::pair<Timestamp, uint64_t>, RowTrail>;

// `version` is a deletion of `key` or one of its marks.
absl::Status AddDeparture(const txn::Key& key, const storage::KeyVersion& version,
                          Departures* departures) {
  RowTrail next{.key = {}, .deleted = true};
  uint64_t number = UINT64_MAX;  // The key itself shows only how the commit has ended.
  if (version.key != key) {
    storage::Decoder mark(absl::ClippedSubstr(version.key, key.size() + kMarkSeparator.size()));
    number = mark.TakeVarint();
    if (!mark.at_end()) {
      next.deleted = false;
      next.since = {version.timestamp, mark.TakeVarint()};
      next.table = TableId(mark.TakeVarint());
      next.key = txn::Key(mark.TakeBytes());
    }
    RETURN_IF_ERROR(mark.Finish("the mark of a moved row"));
  }
  departures->emplace(std::pair(version.timestamp, number), std::move(next));
  return absl::OkStatus();
}

// Adds the keys to `known`, and returns the number of their departures since the snapshot.
Task<absl::StatusOr<size_t>> ReadDepartures(VersionSource source, std::set<txn::Key> keys,
                                            std::map<txn::Key, Departures>* known) {
  storage::VersionQuery query{.ranges = {}, .after = Timestamp::Min()};
  for (const txn::Key& key : keys) {
    query.ranges.push_back(RowWithMarks(key));
    known->try_emplace(key);
  }
  size_t found = 0;
  txn::VersionReader versions(std::move(source), std::move(query));
  while (!versions.done() && found <= kDeparturesMax) {
    CO_ASSIGN_OR_RETURN(const std::vector<storage::KeyVersion> page, co_await versions.Next());
    for (const storage::KeyVersion& version : page) {
      if (version.value.has_value()) continue;
      const txn::Key& key = *std::prev(keys.upper_bound(version.key));
      if (version.key.starts_with(LockMarkOfRow(key))) continue;
      CO_RETURN_IF_ERROR(AddDeparture(key, version, &(*known)[key]));
      ++found;
    }
  }
  co_return found;
}

// Follows the trail while its key is known, and returns whether it has advanced.
bool AdvanceTrail(const std::map<txn::Key, Departures>& known, RowTrail* trail) {
  for (bool advanced = false;; advanced = true) {
    const auto place = known.find(trail->key);
    if (trail->deleted || place == known.end()) return advanced;
    const auto next = place->second.upper_bound(trail->since);
    if (next == place->second.end()) return advanced;
    *trail = next->second;
  }
}

}  // namespace

// The numbers of the other marks start at 1.
txn::Key LockMarkOfRow(const txn::Key& key) { return MarkOf(key, 0); }

txn::KeyRange MoveMarksOf(const txn::Key& key) {
  return {MarkOf(key, 1), storage::PrefixRange(absl::StrCat(key, kMarkSeparator)).end};
}

txn::KeyRange RowWithMarks(const txn::Key& key) {
  return {key, storage::PrefixRange(absl::StrCat(key, kMarkSeparator)).end};
}

void MoveMarker::BeginWrite(bool removes, bool adds) {
  if (removes && (adds || !removing_)) departure_ = marks_->NextMarkNumber();
  removing_ = !adds;
}

absl::Status MoveMarker::NoteNewKey(const txn::Key& key) {
  ASSIGN_OR_RETURN(const bool replaces, marks_->HasDeleted(key));
  const uint64_t number = replaces ? marks_->NextMarkNumber() : 0;
  return number != 0 ? writes_->Delete(MarkOf(key, number)) : absl::OkStatus();
}

absl::Status MoveMarker::NoteMove(const txn::Key& from, TableId table, const txn::Key& to) {
  if (departure_ == 0) return absl::OkStatus();
  txn::Key mark = MarkOf(from, departure_);
  storage::AppendVarint(marks_->NextMarkNumber(), &mark);
  storage::AppendVarint(table.value(), &mark);
  storage::AppendBytes(from.size() + to.size() <= kMarkedKeyBytesMax ? to : txn::Key(), &mark);
  return writes_->Delete(std::move(mark));
}

Task<absl::StatusOr<std::vector<size_t>>> FollowTrails(VersionSource source, const Table* table,
                                                       std::vector<RowTrail>* trails) {
  std::map<txn::Key, Departures> known;
  std::vector<bool> advanced(trails->size());
  for (size_t departures = 0;;) {
    std::set<txn::Key> unknown;
    for (size_t i = 0; i < trails->size(); ++i) {
      RowTrail& trail = (*trails)[i];
      if (AdvanceTrail(known, &trail)) advanced[i] = true;
      if (trail.deleted || known.contains(trail.key)) continue;
      if (trail.key.empty()) co_return RowHasMoved(*table);
      unknown.insert(trail.key);
    }
    if (unknown.empty()) break;
    CO_ASSIGN_OR_RETURN(const size_t found,
                        co_await ReadDepartures(source, std::move(unknown), &known));
    departures += found;
    if (departures > kDeparturesMax) co_return RowHasMoved(*table);
  }
  std::vector<size_t> moved;
  for (size_t i = 0; i < trails->size(); ++i) {
    if (advanced[i] && !(*trails)[i].deleted) moved.push_back(i);
  }
  co_return moved;
}

absl::Status RowHasMoved(const Table& table) {
  return absl::AbortedError(absl::StrCat("another transaction has moved a row of \"", table.name,
                                         "\" to a new key or partition"));
}

}  // namespace sql
