// TX-READ-AHEAD: statements that first read a lagging replica without locks lose no update.
// Bounds: 3 increments of one row.
#include "common.inc"
mtype = {
  check,  // The commit fails if the row has a version above the read.
  lock    // The check is made under the row's lock.
}

byte row, replica, finished;  // The value of the row is also its version.
bool locked;

active proctype replication() { do :: atomic { replica < row -> replica++ } od }

active [3] proctype increment() {
  byte seen;
  seen = replica;
  atomic { !locked || WITHOUT(lock) -> locked = true }
  WHEN(row > seen && WITH(check), seen = row);  // The statement runs again, with its lock.
  atomic { row = seen + 1; locked = false; finished++; assert(row == finished) }
}
