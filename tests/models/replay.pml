// TX-REPLAY, TX-TRIGGERS: a block that its node runs again loses no update, and has one audit row.
// Bounds: 2 clients that read a row and save it plus one. Any attempt may abort.
#include "common.inc"
mtype = {
  compare,     // The replay goes on only if the read gives what the client has seen.
  per_attempt  // Deferred triggers end with their attempt, and the replay fires them again.
}

byte row, commits, audited;
byte holder = 255;

active [2] proctype client() {
  byte told, deferred, attempts;
  atomic { holder == 255 -> holder = _pid; told = row; deferred = 1 }
  do
  :: atomic {
       holder == _pid ->
       row = told + 1; commits++; audited = audited + deferred; holder = 255;
       assert(row == commits && audited == commits);
       break
     }
  :: atomic { holder == _pid -> holder = 255; WHEN(WITH(per_attempt), deferred = 0) }
  :: atomic {
       holder == 255 && attempts < 2 && (row == told || WITHOUT(compare)) ->
       holder = _pid; deferred++; attempts++
     }
  od
}
