// TX-FOLLOW: increments that read proposed rows neither build on a failed commit nor show it.
// Bounds: 3 transactions on one row. A change of leader may replace any entry with a no-op.
#include "common.inc"
mtype = {
  name_commits,  // Replicas abort an entry unless the commit that it has read has committed.
  show_later     // A dependent shows nothing before that commit is applied.
}
#define NONE 3

chan log = [3] of { byte, byte, byte };  // The transaction, the one that it follows, its value.
bool committed[4];
byte row, commits, proposed_row, proposer = NONE;

active [3] proctype dependent() {
  byte follows;
  if
  :: atomic {
       proposed_row = (proposer == NONE -> row : proposed_row) + 1;
       log ! _pid, proposer, proposed_row;
       proposer = _pid
     }
  :: atomic { proposer != NONE -> follows = proposer }  // The row makes its statement fail.
     committed[follows] || WITHOUT(show_later);
     timeout -> assert(committed[follows])
  fi
}

active proctype replica() {
  byte id, follows, value;
  do
  :: atomic {
       log ? id, follows, value ->
       if
       :: follows == NONE || committed[follows] || WITHOUT(name_commits) ->
          committed[id] = true; row = value; commits++;
          assert(row == commits)
       :: skip
       fi;
       WHEN(proposer == id, proposer = NONE)
     }
  od
}
