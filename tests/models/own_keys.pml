// TX-OWN-KEYS: a leader's snapshot of one key is final, although other keys have open commits.
// Bounds: 2 writes to either of 2 keys, one read, epsilon 1.
#define END 4
#include "common.inc"
mtype = {
  promise,   // The leader first promises to assign only higher timestamps.
  under_way  // The read waits for the commits on its own key.
}

byte assigned, pending[2], read_at;

active [2] proctype writer() {
  bit key;
  if :: key = 0 :: key = 1 fi;
  atomic { pending[key] == 0 -> assigned = MAX(now, assigned + 1); pending[key] = assigned }
  atomic { WHEN(key == 0 && read_at > 0, assert(pending[0] > read_at)); pending[key] = 0 }
}

active proctype reader() {
  byte t;
  if :: t = now :: t = now + 1 fi;
  WHEN(WITH(promise), assigned = MAX(assigned, t));
  pending[0] == 0 || pending[0] > t || WITHOUT(under_way);
  read_at = t
}
