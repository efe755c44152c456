// TX-BEQUEST: a transaction whose locks were handed over commits only if its read still holds.
// Bounds: one reader, 2 writes, 4 ballots. A hand-over's message may arrive in any later ballot.
#include "common.inc"
mtype = {
  next_slot,   // The successor adopts locks only if its first slot follows the sender's last.
  read_locks,  // The bequest has the read locks too.
  epoch        // A commit fails at a leader that has neither granted nor adopted its locks.
}

byte ballot = 1, last_slot, version;
bool serving = true;
bool known, locked;  // Whether the leader accepts the reader's ballot, and has its lock.
chan bequests = [3] of { byte, bool, bool };

active proctype group() {
  byte sender_slot;
  do
  :: atomic {
       serving && ballot < 4 ->
       if
       :: bequests ! last_slot, known, (locked && WITH(read_locks))
       :: skip  // The leader crashes.
       fi;
       serving = false; known = false; locked = false
     }
  :: atomic {
       !serving ->
       if
       :: bequests ? sender_slot, known, locked ->
          WHEN(sender_slot != last_slot && WITH(next_slot), known = false; locked = false)
       :: skip  // Another replica wins.
       fi;
       ballot++; last_slot++;
       if
       :: serving = true
       :: ballot < 4 ->  // It hands over before it has served.
          bequests ! last_slot, known, locked; known = false; locked = false
       fi
     }
  :: bequests ? _, _, _
  :: atomic { serving && !locked && version < 2 -> version++; last_slot++ }
  od
}

active proctype reader() {
  byte seen, read_in;
  atomic { serving -> known = true; locked = true; seen = version; read_in = ballot }
  atomic { serving && ballot > read_in && (known || WITHOUT(epoch)) -> assert(seen == version) }
}
