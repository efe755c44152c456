// SC-PARTITION: no row lies in the default partition while queries look for it in a new one.
// Bounds: 2 inserts of the new partition's key through the parent, one ATTACH PARTITION.
#include "common.inc"
mtype = {
  revise_parent,  // The change gives the parent a new revision.
  validate        // It checks the rows of the default partition, up to its commit.
}

byte revision;
bool attached, in_default;

active [2] proctype insert() {
  byte used;
  bool to_default;
  atomic { used = revision; to_default = !attached }
  atomic { used == revision -> in_default = in_default || to_default }  // SC-VERSIONED.
}

active proctype attach() {
  !in_default;  // The scan of a snapshot.
  atomic {
    !in_default || WITHOUT(validate);  // The replay of the locked log (SC-BUILD).
    attached = true;
    WHEN(WITH(revise_parent), revision++)
  }
  assert(!in_default)
}
