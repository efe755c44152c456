// SC-TAKEOVER: no role is lost while the legacy rows move into the records.
// Bounds: 2 CREATE ROLE at level 1, and the first change at level 2.
#include "common.inc"
mtype = {
  lock,  // The takeover locks the legacy rows.
  mark   // A change that has written legacy rows aborts if it finds the takeover's mark.
}

byte legacy, records, created;  // Numbers of roles.
bool locked, marked;

active [2] proctype create_role() {
  !marked;  // Its catalog has no mark yet, so it writes a legacy row.
  atomic { !locked && (!marked || WITHOUT(mark)) -> legacy++; created++ }
}

active proctype takeover() {
  byte seen;
  atomic { locked = WITH(lock); seen = legacy }
  atomic { records = seen; legacy = 0; marked = true; locked = false }
  assert(records == created)
}
