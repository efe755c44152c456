// The search over the states of a read set. Leaders, replicas and other writers are modelled by
// what they guarantee. The read set is the real one, and only the versions judge it (TX-READ-SET).
#include <algorithm>
#include <array>
#include <cstdint>
#include <functional>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "simulation/explorer/explorer.h"
#include "simulation/explorer/numbering.h"
#include "txn/kernel/read_set.h"

namespace simulation::explorer {
namespace {

using runtime::Timestamp;
using txn::Ground;

constexpr int64_t kLastReadTime = 3;
constexpr std::array kGrounds = {Ground::kLock, Ground::kSafeTime, Ground::kProposedCommit,
                                 Ground::kNone, Ground::kDeferred};
constexpr char kReadModel[] =
    "The read set of one transaction. It reads rows on any ground, does its duties at any time, "
    "and may lose and reclaim its locks. Others write the rows whenever the locks, guards and safe "
    "times let them, and their proposed commits may fail.";

// A row in a group of its own. Its first version has the timestamp 0.
struct ModelRow {
  int64_t written = 0;    // The timestamp of a second version, or 0.
  bool proposed = false;  // Whether the second version may yet be withdrawn.
  int64_t safe_time = 0;  // Writes go above this and the guard.
  int64_t guard = 0;
  bool locked = false;               // The leader has the transaction's lock.
  std::optional<int64_t> seen = {};  // The version that the transaction has read.

  int64_t VersionAt(int64_t t) const { return written <= t ? written : 0; }
};

struct ReadWorld {
  int64_t now = 1;
  std::array<ModelRow, 2> rows = {};
  txn::ReadSet reads = {};
};

txn::Lock LockOnRow(size_t row) { return {txn::PointRange(row == 0 ? "a" : "b")}; }
size_t RowOfLock(const txn::Lock& lock) { return lock.range.start == "a" ? 0 : 1; }
storage::GroupId GroupOfRow(size_t row) { return storage::GroupId(row + 1); }

// An event changes the world, or returns false if it cannot happen. So does one that would abort
// the transaction, since nothing follows from that.
struct ReadEvent {
  std::string name;
  std::function<bool(ReadWorld*)> happen;
};

// --- The others ---

bool ProposeWrite(size_t index, ReadWorld* world) {
  ModelRow& row = world->rows[index];
  if (row.written > 0 || row.locked || world->now <= std::max(row.safe_time, row.guard))
    return false;
  row.written = row.safe_time = world->now;
  row.proposed = true;
  return true;
}

bool DecideWrite(size_t index, bool commits, ReadWorld* world) {
  ModelRow& row = world->rows[index];
  if (!commits) row.written = 0;
  return std::exchange(row.proposed, false);
}

bool LoseRowLock(size_t index, ReadWorld* world) {
  return std::exchange(world->rows[index].locked, false);
}

// --- Reads ---

void GrantRowLock(size_t index, int64_t guard_for, ReadWorld* world, txn::ReadSet* reads) {
  ModelRow& row = world->rows[index];
  row.locked = true;
  row.safe_time = std::max(row.safe_time, world->now);
  row.guard = std::max(row.guard, world->now + guard_for);
  reads->AddLocked(GroupOfRow(index), {LockOnRow(index)}, Timestamp(world->now),
                   Timestamp(world->now + guard_for));
}

bool ReadWithLock(size_t index, ReadWorld* world) {
  ModelRow& row = world->rows[index];
  if (row.seen) return false;
  GrantRowLock(index, 1, world, &world->reads);
  row.seen = row.written;
  world->reads.Saw(Timestamp(row.written));
  txn::TransactionId writer;
  writer.sequence = index;
  if (row.proposed) world->reads.AddProposed(writer, GroupOfRow(index));
  return true;
}

bool ReadAtReplica(size_t index, Ground ground, int64_t ago, ReadWorld* world) {
  ModelRow& row = world->rows[index];
  const int64_t at = world->now - ago;
  if (row.seen || (row.proposed && row.written <= at)) return false;
  row.safe_time = std::max(row.safe_time, at);
  row.seen = row.VersionAt(at);
  if (ground == Ground::kSafeTime) world->reads.Saw(Timestamp(at));
  if (ground == Ground::kDeferred) world->reads.Saw(Timestamp(*row.seen));
  world->reads.AddUnlocked(ground, LockOnRow(index), Timestamp(at));
  return true;
}

// --- Duties ---

bool IsUnchanged(const ModelRow& row, Timestamp since) {
  return !row.proposed && Timestamp(row.written) <= since;
}

bool DoDuty(const txn::Duty& duty, bool with_locks, ReadWorld* world) {
  Timestamp through(world->now);
  if (duty.ground == Ground::kLock || duty.ground == Ground::kProposedCommit) {
    ModelRow& row = world->rows[duty.group.value() - 1];
    if (duty.ground == Ground::kLock) {
      if (!row.locked) return false;
      row.guard = std::max(row.guard, world->now);
    } else if (row.proposed || row.seen != row.written) {
      return false;
    }
  }
  for (const txn::Lock& lock : duty.locks) {
    ModelRow& row = world->rows[RowOfLock(lock)];
    if (!IsUnchanged(row, duty.since)) return false;
    if (with_locks) {
      GrantRowLock(RowOfLock(lock), 0, world, &world->reads);
    } else {
      row.safe_time = std::max(row.safe_time, world->now + 1);
      through = Timestamp(world->now + 1);
    }
  }
  if (with_locks) {
    world->reads.Settle(duty.ground);
  } else {
    world->reads.Done(duty, through);
  }
  return true;
}

bool DoFirstDuty(Ground ground, bool with_locks, ReadWorld* world) {
  const Timestamp t = with_locks ? Timestamp::Max() : Timestamp(world->now);
  const std::vector<txn::Duty> duties = world->reads.Duties(ground, t);
  return !duties.empty() && DoDuty(duties.front(), with_locks, world);
}

bool ReclaimRowLocks(ReadWorld* world) {
  txn::ReadSet reclaimed;
  for (const auto& [group, locked] : world->reads.locked()) {
    const size_t index = group.value() - 1;
    if (!IsUnchanged(world->rows[index], locked.at)) return false;
    GrantRowLock(index, 0, world, &reclaimed);
  }
  world->reads.ReplaceLocks(std::move(reclaimed));
  return true;
}

bool EndRowGuard(size_t index, ReadWorld* world) {
  world->reads.EndGuard(GroupOfRow(index));
  return std::exchange(world->rows[index].guard, 0) > 0;
}

std::vector<ReadEvent> ReadEvents() {
  using std::bind_front;
  std::vector<ReadEvent> events = {
      {"time passes", [](ReadWorld* world) { return ++world->now <= kLastReadTime; }},
      {"T confirms a lock", bind_front(DoFirstDuty, Ground::kLock, false)},
      {"T renews its safe times", bind_front(DoFirstDuty, Ground::kSafeTime, false)},
      {"T locks in place of its safe times", bind_front(DoFirstDuty, Ground::kSafeTime, true)},
      {"T hears of a commit", bind_front(DoFirstDuty, Ground::kProposedCommit, false)},
      {"T locks what it has read ahead", bind_front(DoFirstDuty, Ground::kNone, true)},
      {"T checks its deferred reads", bind_front(DoFirstDuty, Ground::kDeferred, false)},
      {"T takes its deferred locks", bind_front(DoFirstDuty, Ground::kDeferred, true)},
      {"T reclaims its locks", ReclaimRowLocks}};
  for (size_t row = 0; row < 2; ++row) {
    const auto add = [&](const char* name, std::function<bool(ReadWorld*)> happen) {
      events.push_back({absl::StrCat(LockOnRow(row).range.start, ": ", name), std::move(happen)});
    };
    add("a write is proposed", bind_front(ProposeWrite, row));
    add("the write commits", bind_front(DecideWrite, row, true));
    add("the write fails", bind_front(DecideWrite, row, false));
    add("T loses its lock", bind_front(LoseRowLock, row));
    add("T's guard ends", bind_front(EndRowGuard, row));
    add("T reads with a lock", bind_front(ReadWithLock, row));
    add("T reads under the safe time", bind_front(ReadAtReplica, row, Ground::kSafeTime, 0));
    add("T reads ahead, one tick ago", bind_front(ReadAtReplica, row, Ground::kNone, 1));
    add("T reads and defers the lock", bind_front(ReadAtReplica, row, Ground::kDeferred, 1));
  }
  return events;
}

// --- The judge ---

bool HasNoDuty(const txn::ReadSet& reads, Timestamp t) {
  return t >= reads.newest() && std::ranges::all_of(kGrounds, [&](Ground ground) {
           return reads.Duties(ground, t).empty();
         });
}

// Returns a violation or "". Adds the timestamps at which both rows are read and hold to `held`.
std::string JudgeReads(const ReadWorld& world, std::set<int64_t>* held) {
  for (int64_t t = 0; t <= kLastReadTime; ++t) {
    if (!HasNoDuty(world.reads, Timestamp(t))) continue;
    if (world.rows[0].seen && world.rows[1].seen) held->insert(t);
    for (size_t index = 0; index < world.rows.size(); ++index) {
      const ModelRow& row = world.rows[index];
      if (!row.seen || (*row.seen == row.VersionAt(t) && (*row.seen == 0 || !row.proposed)))
        continue;
      return absl::StrCat("TX-READ-SET: no duty is left for timestamp ", t,
                          ", but T has read version ", *row.seen, " of ",
                          LockOnRow(index).range.start, ", which is not the committed one there");
    }
  }
  return "";
}

Findings SearchReads(const std::set<std::string>& /*without*/) {
  const std::vector<ReadEvent> events = ReadEvents();
  Findings findings;
  Numbering<ReadWorld> states;
  std::vector<std::pair<Number, const ReadEvent*>> reached_by(1);
  std::set<int64_t> held;
  states.Of(ReadWorld());
  for (Number next = 0; next < states.size(); ++next) {
    ++findings.states;
    findings.violation = JudgeReads(states[next], &held);
    if (!findings.violation.empty()) {
      for (Number at = next; at > 0; at = reached_by[at].first) {
        findings.events.insert(findings.events.begin(), reached_by[at].second->name);
      }
      return findings;
    }
    for (const ReadEvent& event : events) {
      ReadWorld world = states[next];
      if (!event.happen(&world)) continue;
      ++findings.transitions;
      if (states.Of(world) == reached_by.size()) reached_by.emplace_back(next, &event);
    }
  }
  findings.reached = absl::StrCat("timestamps at which two reads held: ", held.size());
  return findings;
}

}  // namespace

Search ReadSearch() {
  const std::string bounds =
      absl::StrCat("Two rows in two groups, and ", kLastReadTime,
                   " ticks of time. Each row is read once, and gets at most one new version.");
  return {"read-set", kReadModel, bounds, {}, SearchReads};
}

}  // namespace simulation::explorer
