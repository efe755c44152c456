// TX-LOCAL-READS, TX-PROMISED-READS: a transaction that has read a key at a follower, without a
// lock, commits below every write of that key that it has not seen.
// Bounds: one write, one reader; promises reach 2 ticks ahead and arrive at any later time.
#define END 6
#include "common.inc"
mtype = {
  above,     // The leader gives a write a timestamp above its promises.
  applied,   // A follower counts a promise only when it has applied the entries before it.
  check,     // A renewal finds a version that is newer than the read.
  deadline   // The commit's timestamp is at most the promise.
}

byte promised, written_at, safe;
bool follower_has_write;

active proctype leader() {
  do
  :: atomic { promised < now + 2 -> promised = now + 2 }
  :: atomic { written_at == 0 -> written_at = (WITH(above) -> MAX(now, promised + 1) : now) }
  od
}

active proctype follower() {
  byte sent;
  bool after_write;
  do
  :: atomic { sent = promised; after_write = written_at > 0 }
  :: atomic { !after_write || follower_has_write || WITHOUT(applied) -> safe = MAX(safe, sent) }
  :: atomic { written_at > 0 && now > written_at -> follower_has_write = true }
  od
}

active proctype reader() {
  byte through, committed_at;
  bool saw_write;
  atomic { safe >= now -> saw_write = follower_has_write; through = now }
  atomic { saw_write == follower_has_write || WITHOUT(check) -> through = MAX(through, safe) }
  atomic { now <= through || WITHOUT(deadline) -> committed_at = now }
  written_at > 0 -> assert(saw_write || committed_at < written_at)
}
