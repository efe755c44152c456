// PX-CEILING: no leader writes at or below a timestamp that an earlier leader has served.
// Bounds: 3 acceptors, 2 leaders, and clocks that show any time from 1 to 3 at each reading.
#include "common.inc"
mtype = {
  report,   // A new leader starts above the vote ends that phase 1 reports.
  limit,    // A leader serves only below the vote ends of a majority.
  renewal   // A renewal records its end too.
}

byte promised[3], vote_end[3];
byte served, written = 255;

#define MAJORITY(test) (test(0) + test(1) + test(2) >= 2)
#define VOTED(a) (counted[a] > 0)
#define COVERS(a) (counted[a] > clock)

// With wrong clocks, an acceptor may take any vote for expired.
inline ask(a) {
  promised[a] <= ballot ->
  WHEN(promised[a] < ballot && WITH(report), floor = MAX(floor, vote_end[a]));
  WHEN(promised[a] < ballot || WITH(renewal), vote_end[a] = MAX(vote_end[a], clock + 1));
  promised[a] = ballot;
  counted[a] = MAX(counted[a], clock + 1)
}

active [2] proctype leader() {
  byte ballot = _pid + 1, clock = 1, floor, counted[3];
  do
  :: atomic { select(clock : 1 .. 3) }
  :: atomic { ask(0) }
  :: atomic { ask(1) }
  :: atomic { ask(2) }
  :: atomic {
       MAJORITY(VOTED) && (MAJORITY(COVERS) || WITHOUT(limit)) && clock > floor ->
       if
       :: ballot == 1 -> served = MAX(served, clock)
       :: else -> written = MIN(written, clock); assert(written > served)
       fi;
       assert(served < written)
     }
  od
}
