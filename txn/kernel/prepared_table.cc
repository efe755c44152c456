#include "txn/kernel/prepared_table.h"

#include <algorithm>

#include "runtime/base/check.h"
#include "txn/kernel/lock_conflict.h"

namespace txn {
namespace {

using namespace std::chrono_literals;

Timestamp JustBelow(Timestamp time) { return time - 1ns; }

bool LocksIn(const PreparedTransaction& prepared, const KeyRange& range) {
  const auto first = std::ranges::partition_point(prepared.locks, [&range](const KeyRange& lock) {
    return !lock.end.empty() && lock.end <= range.start;
  });
  return first != prepared.locks.end() && Overlap(*first, range);
}

}  // namespace

std::vector<KeyRange> ExclusiveRanges(const PreparedTransaction& prepared) {
  std::vector<KeyRange> ranges = prepared.locks;
  ranges.reserve(ranges.size() + prepared.writes.size());
  for (const Write& write : prepared.writes) ranges.push_back(PointRange(write.key));
  return ranges;
}

void PreparedTable::Add(Entry prepared) {
  const PreparedTransaction& added = *prepared;
  CHECK(entries_.emplace(added.id, std::move(prepared)).second)
      << "TX-2PC: " << added.id << " is prepared twice";
  by_time_.emplace(added.timestamp, added.id);
  if (added.parts > 0) staged_.push_back(&added);
  if (added.offers_keys) {
    CHECK(!offers_keys()) << "SH-MERGE: " << added.id << " offers keys that are offered already";
    offered_ = added.timestamp;
  }
  for (const Write& write : added.writes) {
    CHECK(!keys_.Find(write.key)) << "PreparedTable inv 1: " << added.id
                                  << " and another prepared transaction write "
                                  << PrintKeys(PointRange(write.key));
    keys_.Set(write.key, added.timestamp);
  }
}

void PreparedTable::Remove(const TransactionId& id) {
  const auto at = entries_.find(id);
  CHECK(at != entries_.end()) << "TX-2PC: " << id << " ends and is not prepared";
  for (const Write& write : at->second->writes) keys_.Erase(write.key);
  by_time_.erase({at->second->timestamp, id});
  if (at->second->offers_keys) offered_ = Timestamp::Max();
  std::erase(staged_, at->second.get());
  entries_.erase(at);
}

void PreparedTable::Clear() {
  entries_.clear();
  staged_.clear();
  by_time_.clear();
  offered_ = Timestamp::Max();
  keys_.Clear();
}

Timestamp PreparedTable::SafeTime(const KeyRange& range) const {
  Timestamp earliest = std::min(offered_, keys_.EarliestIn(range).value_or(Timestamp::Max()));
  for (const PreparedTransaction* const staged : staged_) {
    if (LocksIn(*staged, range)) earliest = std::min(earliest, staged->timestamp);
  }
  return earliest == Timestamp::Max() ? earliest : JustBelow(earliest);
}

Timestamp PreparedTable::SafeTime() const {
  return by_time_.empty() ? Timestamp::Max() : JustBelow(by_time_.begin()->first);
}

const PreparedTransaction* PreparedTable::Find(const TransactionId& id) const {
  const auto at = entries_.find(id);
  return at == entries_.end() ? nullptr : at->second.get();
}

bool PreparedTable::IsInstalling(const KeyRange& range) const {
  return std::ranges::any_of(staged_, [&range](const PreparedTransaction* staged) {
    return staged->committed && LocksIn(*staged, range);
  });
}

}  // namespace txn
