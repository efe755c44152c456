// TX-DEAD-KEYS: a read skips a key only if it has no row at the read's timestamp.
// Bounds: one key that is deleted at 2 and written again at 4; 2 reads at any safe timestamps.
#include "common.inc"
mtype = {
  cut,          // A write cuts its key out of a stretch before it becomes visible.
  in_progress,  // It also cuts it out of what running reads will find.
  timestamp     // A read skips only what was dead at its timestamp.
}

byte safe = 3, dead_since;
bool writing, spoiled[2];

active [2] proctype reader() {
  byte t, view;
  atomic { select(t : 1 .. safe); view = safe; spoiled[_pid] = writing && WITH(in_progress) }
  if
  :: dead_since > 0 && (t >= dead_since || WITHOUT(timestamp)) -> assert(t == 2 || t == 3)
  :: else -> atomic { WHEN(t >= 2 && view < 4 && !spoiled[_pid], dead_since = 2) }
  fi
}

active proctype writer() {
  atomic {
    writing = true;
    WHEN(WITH(cut), dead_since = 0);
    WHEN(WITH(in_progress), spoiled[0] = true; spoiled[1] = true)
  }
  safe = 4;
  writing = false
}
