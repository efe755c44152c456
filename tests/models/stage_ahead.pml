// TX-STAGE-AHEAD: a commit installs the transaction's last write that was not rolled back.
// Bounds: 3 writes of one key, one savepoint, 4 parts that arrive in any order.
#include "common.inc"
mtype = {
  no_savepoint,  // A write is staged early only if no savepoint precedes it.
  same_number    // A part without an answer is sent again under its number.
}

byte sent[5], logged[5], parts;  // The value in each part. They count from 1.

active proctype shard() {
  byte n;
  do :: atomic { select(n : 1 .. 4); logged[n] = sent[n]; n = 0 } od
}

active proctype gateway() {
  byte writes, value, buffered, saved_value, saved_buffer, n;
  bool savepoint;
  do
  :: atomic { writes < 3 -> writes++; value = writes; buffered = writes }
  :: atomic { !savepoint -> savepoint = true; saved_value = value; saved_buffer = buffered }
  :: atomic { savepoint -> value = saved_value; buffered = saved_buffer }
  :: atomic {
       buffered > 0 && parts < 3 && (!savepoint || WITHOUT(no_savepoint)) ->
       parts++; sent[parts] = buffered; buffered = 0
     }
  :: atomic { WITHOUT(same_number) && parts > 0 && parts < 3 -> parts++; sent[parts] = sent[1] }
  :: break
  od;
  WHEN(buffered > 0, parts++; sent[parts] = buffered);
  for (n : 1 .. parts) { logged[n] > 0 }  // The prepare needs every part.
  assert(logged[parts] == value)          // The highest part is installed last.
}
