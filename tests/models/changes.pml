// TX-CHANGES: a read of the versions in (a, b] misses none.
// Bounds: one commit, at any time; a replica that may restart and collect garbage; any a and b.
#define END 5
#include "common.inc"
mtype = {
  safe_time,  // The read waits until the safe time has reached b.
  horizon,    // It fails if versions above a may have been collected.
  recorded    // It uses the journal of written keys only if that has every commit above a.
}

byte stamp, collected, listed_since;
bool applied, listed;

active proctype writer() {
  stamp = now;
  atomic { applied = true; listed = true }
}

active proctype replica() {
  do
  :: atomic { listed = false; listed_since = now }
  :: collected = now - 1
  od
}

active proctype reader() {
  byte a, b;
  bool found;
  atomic { select(a : 0 .. 3); select(b : a + 1 .. 4) }
  (now > b && (stamp == 0 || stamp > b || applied)) || WITHOUT(safe_time);
  atomic {
    collected <= a || WITHOUT(horizon);
    found = applied && stamp > collected && (listed || listed_since > a && WITH(recorded))
  }
  a < stamp && stamp <= b -> assert(found)
}
