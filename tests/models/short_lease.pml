// SC-SHORT-LEASE: no node trusts an old catalog after a change.
// Bounds: 2 nodes, one change, leases of 2 ticks.
#define END 6
#include "common.inc"
mtype = {
  wait,  // The change commits only after the lease in the version row has ended.
  lock   // A node raises that lease only under the row's lock.
}

byte lease_row, version;
bool locked;

active [2] proctype node() {
  byte lease, cached;
  do
  :: atomic { !locked || WITHOUT(lock) -> lease_row = now + 2 }
  :: atomic { lease = lease_row; cached = version }
  :: atomic { now < lease -> assert(cached == version) }
  od
}

active proctype change() {
  byte lease_end;
  atomic { locked = true; lease_end = lease_row }
  now >= lease_end || WITHOUT(wait);
  atomic { version++; locked = false }
}
