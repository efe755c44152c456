// UP-LEVEL: once the level is raised, every member runs a release that reads it.
// Bounds: 2 members and one node that joins. All change their release at any time. One finalize.
#include "common.inc"
mtype = {
  promise,       // A promise makes the node's directory refuse the old release.
  write_first,   // A node withdraws it only after a write that aborts the finalize.
  lock_members,  // The finalize locks the list of members.
  join_reads     // A join reads the level in the transaction that adds the member.
}

bool is_new[3], promised[3], joined, raised, finalizing;
#define MEMBER(n) (n < 2 || joined)

active [3] proctype node() {
  do
  :: is_new[_pid] = true
  :: atomic { !promised[_pid] || WITHOUT(promise) -> is_new[_pid] = false }
  :: atomic { !raised -> WHEN(WITH(write_first), finalizing = false); promised[_pid] = false }
  :: atomic {
       !MEMBER(_pid) && (!finalizing || WITHOUT(lock_members)) &&
       (!raised || is_new[_pid] || WITHOUT(join_reads)) ->
       joined = true; promised[_pid] = raised
     }
  :: atomic { raised && MEMBER(_pid) -> assert(is_new[_pid]) }
  od
}

active proctype finalize() {
  byte n;
  finalizing = true;
  for (n : 0 .. 2) { WHEN(MEMBER(n), atomic { is_new[n] -> promised[n] = true }) }
  atomic { finalizing -> raised = true; finalizing = false }
}
