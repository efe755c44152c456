// TX-READ-GUARD: a row that a transaction has read is not overwritten at or below its commit.
// Bounds: one reader that commits in another shard, one writer, one change of leader, epsilon 1.
#define END 7
#include "common.inc"
mtype = {
  within_lease,   // A guard ends within the lease.
  keep_locks,     // The locks stay until the outcome is known or the guard has passed.
  hand_over,      // A hand-over waits for the guard.
  valid_through,  // A commit above its guard aborts.
  release         // After the release, writes go above the commit timestamp.
}
#define LEASE_END 4

bool locked = true;
byte guard, floor, committed, written;

inline latest(t) { if :: t = now :: t = now + 1 fi }

active proctype reader() {
  byte s;
  atomic {
    locked && now < LEASE_END;
    guard = (WITH(within_lease) -> MIN(now + 2, LEASE_END - 1) : now + 2)
  }
  latest(s);
  s <= guard || WITHOUT(valid_through) -> committed = s;
  atomic { locked -> locked = false; WHEN(WITH(release), floor = s) }
}

// Each of these events loses the read lock, which is in no log.
active proctype leader() {
  if
  :: atomic { now >= LEASE_END -> locked = false }  // A successor follows a crash.
  :: atomic { now > guard || WITHOUT(hand_over) -> locked = false }
  :: atomic { now > guard || WITHOUT(keep_locks) -> locked = false }  // The reader is silent.
  fi
}

active proctype writer() {
  atomic { !locked -> latest(written); written = MAX(written, floor + 1) }
  committed > 0 -> assert(written > committed)
}
