// TX-DEADLOCK: a request is refused only for a cycle that has existed.
// Bounds: 3 transactions, 5 waits that may end at any time, one probe that goes step by step.
#include "common.inc"
mtype = {
  confirm,   // Every group confirms its wait before the victim is refused.
  same_wait  // It confirms that the wait has lasted, not only that there is one again.
}

// Transaction i may wait for the next one, in its own group. 0 means that it does not wait.
byte request[3], requests;
bool cycle_existed;

active [3] proctype transaction() {
  do
  :: atomic {
       request[_pid] == 0 && requests < 5 ->
       requests++;
       request[_pid] = requests;
       cycle_existed = cycle_existed || (request[0] && request[1] && request[2])
     }
  :: request[_pid] = 0
  od
}

active proctype probe() {
  byte i, seen[3];
  for (i : 0 .. 2) { atomic { request[i] != 0 -> seen[i] = request[i] } }
  for (i : 0 .. 2) {
    request[i] == seen[i] || WITHOUT(confirm) || (request[i] != 0 && WITHOUT(same_wait))
  }
  assert(cycle_existed)
}
