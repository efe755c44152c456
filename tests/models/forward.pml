// TX-FORWARD: a forwarded statement takes effect at most once.
// Bounds: 2 groups, 2 reserved ids, 3 attempts. The sender may give up waiting at any moment.
#include "common.inc"
mtype = {
  fixed_coordinator,  // The receiver commits in the group that the sender has chosen.
  reserved_ids,       // It uses only the sender's ids.
  all_ids,            // The sender asks for the outcome of each of them.
  logged_abort,       // Its question aborts an attempt that has no outcome yet.
  certain_abort       // The receiver tries again or declines only after a certain abort.
}
#define OPEN 0
#define COMMITTED 1
#define ABORTED 2

byte outcome[6];  // At 3 * group + id. The sender has chosen group 0, and the ids 0 and 1.
byte effects;
bool declined;

inline take_effect() { effects++; assert(effects == 1) }

active proctype receiver() {
  byte id, at;
  do
  :: id < 2 || (id < 3 && WITHOUT(reserved_ids)) ->
     if :: at = id :: WITHOUT(fixed_coordinator) -> at = 3 + id fi;
     if
     :: atomic { outcome[at] == OPEN -> outcome[at] = COMMITTED; take_effect() }
        if :: break :: WITHOUT(certain_abort) fi
     :: skip  // A conflict, or the sender's question, has aborted the attempt.
     fi;
     id++
  :: declined = true; break
  od
}

inline conclude(id) {
  atomic {
    WHEN(outcome[id] == OPEN && WITH(logged_abort), outcome[id] = ABORTED);
    committed = committed || outcome[id] == COMMITTED
  }
}

active proctype sender() {
  bool committed;
  if
  :: declined
  :: conclude(0); WHEN(WITH(all_ids), conclude(1))
  fi;
  atomic { !committed -> take_effect() }
}
