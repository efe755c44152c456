// TX-TRUE-READS, TX-PROMISE, TX-NO-WRITES: a transaction that reads x and then y sees all of a
// transfer between them or none, and a commit without writes lies below a write that it has missed.
// Bounds: two shards, one transfer, a lock on x that may be lost at any time.
#define END 6
#include "common.inc"
mtype = {
  confirm_read,   // A version above the promise makes the reader confirm its locks.
  above_promise,  // A leader that takes locks away assigns timestamps above its promise.
  confirm_commit  // A commit after the promise confirms the locks.
}

bool locked;
byte promise, floor, transfer_at;

active proctype leader_of_x() {
  atomic { locked -> locked = false; WHEN(WITH(above_promise), floor = promise) }
}

active proctype transfer() { atomic { !locked -> transfer_at = MAX(now, floor + 1) } }

active proctype reader() {
  byte x, y, s;  // The timestamps of the two versions, and of the commit.
  atomic { locked = true; promise = now + 2; x = transfer_at }
  y = transfer_at;
  y <= promise || locked || WITHOUT(confirm_read);
  assert(x == y);
  s = now;
  now > s;
  now <= promise || locked || WITHOUT(confirm_commit);
  transfer_at != x -> assert(transfer_at > s)
}
