// CS-WINDOW, CS-POSITION, CS-SLOT: a consumer gets each transaction whole, once and in order.
// Bounds: 3 transactions in 2 shards, windows of any size, any number of lost connections.
#include "common.inc"
mtype = {
  whole_window,  // The stream reads a window in all shards before it sends any of it.
  name_last,     // It names a position only after the transactions up to it.
  stable,        // A position depends on the timestamp, not on the connection.
  confirmed,     // The slot moves only to what the consumer has confirmed.
  hold_with_it   // The hold on history moves with the slot, and no sooner.
}

byte safe[2];  // Transaction t has the timestamp t, and a row in each shard.
byte slot, hold, position, applied;
chan wire = [2] of { byte, byte, byte };  // A position; a timestamp, or 0; a number of rows.

active [2] proctype shard() { do :: atomic { safe[_pid] < 3 -> safe[_pid]++ } od }

active proctype stream() {
  byte start, sent, window;
  do
  :: atomic {
       sent == window && safe[0] > sent && (safe[1] >= safe[0] || WITHOUT(whole_window)) ->
       assert(hold <= sent);
       window = safe[0]
     }
  :: atomic {
       sent < window && len(wire) < 2 -> sent++;
       wire ! (WITH(stable) -> sent : sent - start), sent, 1 + (safe[1] >= sent)
     }
  :: wire ! (WITH(name_last) -> sent : window), 0, 0
  :: atomic {
       slot = MAX(slot, (WITH(confirmed) -> position : sent));
       hold = (WITH(hold_with_it) -> slot : sent)
     }
  :: atomic {  // The connection breaks, and the consumer resumes at another node.
       do :: wire ? _, _, _ :: empty(wire) -> break od;
       start = MAX(slot, position); sent = start; window = start
     }
  od
}

active proctype consumer() {
  byte t, rows;
  do
  :: atomic {
       wire ? position, t, rows -> WHEN(t > 0, assert(t == applied + 1 && rows == 2); applied = t)
     }
  od
}
