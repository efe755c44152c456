// PX-ONE-HOST: a replica that moves between shard loops never goes back on a promise.
// Bounds: 2 loops, 3 promises, any number of moves, and crashes between any two steps.
#include "common.inc"
mtype = {
  stop,      // The replica stops before its state is copied.
  durable,   // The copy is durable before the old log forgets it.
  forget,    // The old log forgets it before it starts again.
  all_logs   // After a crash, the node reads all logs, and keeps one copy.
}

byte told = 1, logged[2];  // Promised ballots. A log without the replica has 0.
bool running[2];

active proctype node() {
  byte step, copy;
  bit from, loop;
  logged[0] = 1; running[0] = true;
  do
  :: loop = 1 - loop
  :: running[loop] && told < 4 -> assert(logged[loop] == told); told++; logged[loop] = told
  :: step == 0 && running[loop] ->
     from = loop; running[from] = WITHOUT(stop); copy = logged[from]; step++
  :: step == 1 -> WHEN(WITH(durable), logged[1 - from] = copy); step++
  :: step == 2 -> running[from] = false; WHEN(WITH(forget), logged[from] = 0); step++
  :: step == 3 -> logged[1 - from] = copy; running[1 - from] = true; step = 0
  :: step = 0;  // A crash.
     WHEN(logged[0] > 0 && logged[1] > 0 && WITH(all_logs), logged[loop] = 0);
     running[0] = logged[0] > 0; running[1] = logged[1] > 0;
     assert(running[0] || running[1])
  od
}
