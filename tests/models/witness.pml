// PX-WITNESS, PX-WITNESS-LOG: a full replica that serves has the rows of every slot that it has
// applied, and it can always catch up from the witness alone.
// Bounds: 4 slots. The leader and the witness choose them; the other full replica lags and crashes.
#include "common.inc"
mtype = {
  wait_for_all,  // The witness truncates only what every full replica has truncated.
  synced,        // A full replica reports the slot that is durable in its store, and no later one.
  no_snapshot,   // A witness sends no snapshot to a full replica.
  marked         // A full replica ignores a state that a witness has left in its store.
}

byte chosen, truncated;  // The witness's log has the slots above `truncated`.
byte applied, durable;   // The lagging replica's state, in memory and on its disk.
byte reported;
bool has_rows = true;

active proctype group() {
  // The node had a witness before, and the removal of its state was not durable.
  if :: skip :: WITHOUT(marked) -> chosen = 1; applied = 1; durable = 1; has_rows = false fi;
  do
  :: chosen < 4 -> chosen++
  :: applied < chosen -> assert(applied >= truncated); applied++
  :: applied < chosen && WITHOUT(no_snapshot) -> applied = chosen; has_rows = false
  :: durable = applied
  :: reported = (WITH(synced) -> durable : applied)
  :: truncated = MAX(truncated, (WITH(wait_for_all) -> reported : chosen))
  :: applied = durable  // A crash.
  :: applied == chosen -> assert(has_rows)
  od
}
