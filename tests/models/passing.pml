// PX-PASSING: a fault that changes no stored byte loses nothing, even on all replicas at once.
// Bounds: 3 replicas, whose reads fail and recover any number of times.
#include "common.inc"
mtype = {
  fall_back  // A replica without a peer's state returns to the store that it has set aside.
}

bool failing[3], aside[3], has_state[3] = true;
bool passed;
#define ANY(flags) (flags[0] || flags[1] || flags[2])

active [3] proctype replica() {
  do
  :: atomic { !passed -> failing[_pid] = !failing[_pid] }
  :: atomic { passed && failing[_pid] -> failing[_pid] = false }
  // The fault may outlast all repeated reads.
  :: atomic { has_state[_pid] && failing[_pid] -> has_state[_pid] = false; aside[_pid] = true }
  :: atomic {
       !has_state[_pid] && !failing[_pid] && (ANY(has_state) || aside[_pid] && WITH(fall_back)) ->
       has_state[_pid] = true;
       aside[_pid] = false
     }
  od
}

active proctype observer() {
  passed = true;
  timeout -> assert(has_state[0] && has_state[1] && has_state[2])
}
