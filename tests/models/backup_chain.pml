// BK-CHAIN: a restore to any time within a chain gives the row of that time.
// Bounds: one row whose table enters and leaves the scope, 5 commits, increments at any times.
#include "common.inc"
mtype = {
  any_time,  // An increment covers an object that was in its scope at any time in between.
  base_rows  // Keys that the parent did not cover also get their rows at the parent's timestamp.
}

byte last, version_at[6];  // The timestamp of the row's version that is visible at each time.
bool in_scope[6], stored[6];

active proctype client() {
  do
  :: atomic {
       last < 5 -> last++;
       version_at[last] = version_at[last - 1]; in_scope[last] = in_scope[last - 1];
       if :: version_at[last] = last :: in_scope[last] = !in_scope[last] fi
     }
  od
}

active proctype backup() {
  byte parent, t;
  bool covered, covers;
  do
  :: atomic {
       last > parent -> covers = in_scope[last];
       for (t : parent .. last) { covers = covers || in_scope[t] && WITH(any_time) }
       WHEN(covers && !covered && WITH(base_rows), stored[version_at[parent]] = true);
       for (t : parent + 1 .. last) { stored[t] = covers && version_at[t] == t }
       parent = last; covered = covers
     }
  :: atomic { select(t : 0 .. parent); WHEN(in_scope[t], assert(stored[version_at[t]])) }
  od
}
