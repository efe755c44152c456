// TX-HOLD: no version is collected that a granted hold needs, and no read misses one unnoticed.
// Bounds: one hold, one node that reads the holds at any times, splits, a retention of 2 ticks.
#define END 7
#include "common.inc"
mtype = {
  from_read,   // The retention counts from the last read of the holds, not from the present.
  obey,        // The horizon stays at or below each hold that was read.
  at_commit,   // A hold counts only if it was within the retention at its commit timestamp.
  pass_on      // A split passes the horizon on.
}
#define RETENTION 2

byte hold, collected, horizon;

active proctype node() {
  byte read_at, seen, limit;
  do
  :: atomic { read_at = now; seen = hold }
  :: atomic {
       limit = MAX((WITH(from_read) -> read_at : now), RETENTION) - RETENTION;
       WHEN(seen > 0 && WITH(obey), limit = MIN(limit, seen))
     }
     atomic { collected = MAX(collected, limit); horizon = MAX(horizon, limit) }
  :: horizon = (WITH(pass_on) -> horizon : 0)
  od
}

active proctype dump() {
  byte t, committed_at;
  atomic { select(t : 1 .. now) }
  t + RETENTION >= now;
  atomic { hold = t; committed_at = now }
  if
  :: t + RETENTION >= committed_at || WITHOUT(at_commit) -> assert(collected <= t)
  :: atomic { horizon <= t -> assert(collected <= t) }  // A read that relies on no hold.
  fi
}
