// TX-EARLY-RELEASE: a participant that hears of a commit early never contradicts the coordinator,
// and its next writer never passes the prepared transaction.
// Bounds: one commit in two groups that are both prepared, one next writer, changes of leader.
#include "common.inc"
mtype = {
  keep_outcome,  // The participant keeps the outcome until the coordinator's group has it.
  follow         // The next writer's entry follows the commit.
}
mtype:state = { undecided, prepared, committed, aborted, forgotten }

mtype:state participant = prepared, logged = undecided;
bool told, has_slot, outcome_lost, applied;

active proctype coordinator() {
  mtype:state decision;
  do
  :: decision = (participant == forgotten -> aborted : committed);  // It asks for the vote.
     WHEN(decision == committed, told = true);
     if
     :: logged = decision; break
     :: skip  // It crashes, and its successor begins again.
     fi
  od;
  applied -> assert(logged == committed)
}

active proctype participant_leader() {
  told -> has_slot = true;  // This frees the locks.
  if
  :: outcome_lost = true; logged == committed  // A no-op replaces the entry. It is sent again.
  :: skip
  fi;
  atomic { participant = committed; applied = true }
  logged != undecided || WITHOUT(keep_outcome) -> participant = forgotten
}

active proctype next_writer() {
  has_slot;
  applied || outcome_lost;  // Its entry is in a later slot.
  atomic { applied || WITHOUT(follow) -> assert(participant != prepared) }
}
