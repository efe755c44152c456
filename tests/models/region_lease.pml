// SC-REGION: a node that is cut off relies on its catalog for no timestamp at or above a change of
// something that its region keeps.
// Bounds: one table, which may leave the home; one change; one node; leases of 2 ticks.
#define END 7
#include "common.inc"
mtype = {
  lock_anchor,  // The change holds the anchor's lock, so no renewal passes it.
  wait_out,     // It waits for the end of the region's lease.
  version,      // A renewal needs a catalog with the anchor's version.
  leave_waits,  // A table leaves the home only when the lease has ended.
  epoch         // A renewal needs the anchor of the home that the node knows.
}

byte lease_end, changed_at, used_at;
bool locked, anchor_is_newer, left, homes_locked;

active proctype node() {
  byte lease;
  do
  :: atomic {
       !locked && (!anchor_is_newer || WITHOUT(version)) && (!left || WITHOUT(epoch)) ->
       lease_end = now + 2; lease = lease_end
     }
  :: atomic { now < lease -> used_at = now }
  od
}

active proctype leave() {
  atomic { !homes_locked && (now > lease_end || WITHOUT(leave_waits)) -> left = true }
}

active proctype change() {
  byte read_end;
  bool fences;
  atomic { homes_locked = true; fences = !left }
  atomic { WHEN(fences, locked = WITH(lock_anchor); read_end = lease_end) }
  now > read_end || WITHOUT(wait_out);
  atomic { changed_at = now; anchor_is_newer = fences; locked = false; homes_locked = false }
  used_at > 0 -> assert(used_at < changed_at)
}
