// SQ-AHEAD: no value is drawn twice, and none of an old block after setval has returned.
// Bounds: 2 nodes, 3 blocks of 2 values, one setval to 10. A recall stands for an expiry too.
#include "common.inc"
mtype = {
  unused,       // The counter moves back only for a block that is no longer used,
  same_version, // and only if that block wrote the counter's present version.
  setval_waits  // setval returns only when all earlier blocks are recalled.
}

byte counter, version, blocks;
byte last[2], limit[2], wrote[2];
bool drawn[17], returned;

active [2] proctype node() {
  byte recalled_last, recalled_version;
  bit other = 1 - _pid;
  do
  :: atomic {
       last[_pid] < limit[_pid] -> last[_pid]++;
       assert(!drawn[last[_pid]] && (!returned || last[_pid] > 10));
       drawn[last[_pid]] = true
     }
  :: atomic {
       recalled_last = last[other]; recalled_version = wrote[other];
       WHEN(WITH(unused), limit[other] = 0)
     }
  :: atomic {
       last[_pid] >= limit[_pid] && blocks < 3 ->
       WHEN(recalled_version == version || WITHOUT(same_version), counter = recalled_last);
       last[_pid] = counter; counter = counter + 2; limit[_pid] = counter;
       version++; wrote[_pid] = version; blocks++
     }
  od
}

active proctype setval() {
  atomic { counter = 10; version++ }
  WHEN(WITH(setval_waits), limit[0] = 0; limit[1] = 0);
  returned = true
}
