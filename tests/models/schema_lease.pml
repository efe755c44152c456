// SC-LEASE: no node relies on its cached catalog for a timestamp at or above a change.
// Bounds: one change, one holder that renews, restarts or stays silent; leases of 3 ticks.
#define END 7
#include "common.inc"
mtype = {
  lock_rows,    // The change locks the lease rows, so no renewal passes it.
  await,        // It waits for the holder's answer, or for the end of its lease.
  stop,         // A holder that has answered stops relying on its lease.
  last_use,     // The change waits until the last timestamp in the answer has passed.
  new_renewal,  // Only a renewal that was requested after the announcement lets the holder go on.
  restart       // A node that has restarted names the furthest timestamp that it may have used.
}

byte lease_row, changed_at, answer;
byte old_used_at;  // The highest timestamp for which the old catalog was used.
bool rows_locked, announced, answered;

active proctype holder() {
  byte lease, relied, renewed;
  bool cache_old, renewal_old, stopped, requested_before;
  do
  :: atomic {  // A renewal commits, and reads the catalog at its timestamp.
       renewed == 0 && (!rows_locked || WITHOUT(lock_rows)) ->
       lease_row = now + 3; renewed = lease_row;
       renewal_old = changed_at == 0; requested_before = !answered
     }
  :: atomic {  // Its reply arrives.
       renewed > 0 -> lease = renewed; renewed = 0; cache_old = renewal_old;
       WHEN(!requested_before || WITHOUT(new_renewal), stopped = false)
     }
  :: atomic {  // A statement uses the cache, one tick ahead.
       !stopped && now + 1 < lease -> relied = now + 1;
       WHEN(cache_old, old_used_at = relied)
     }
  :: atomic { announced && !answered -> stopped = WITH(stop); answer = relied; answered = true }
  :: atomic { lease = 0; renewed = 0; stopped = false; relied = (WITH(restart) -> now + 1 : 0) }
  od
}

active proctype change() {
  byte lease_end;
  atomic { rows_locked = true; lease_end = lease_row }
  announced = true;
  if
  :: answered -> now > answer || WITHOUT(last_use)
  :: now >= lease_end || WITHOUT(await)
  fi;
  changed_at = now;
  rows_locked = false;
  old_used_at > 0 -> assert(old_used_at < changed_at)
}
