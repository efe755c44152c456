// SH-FOUND: a first node that has lost its disk serves no one once its old cluster has called it.
// Bounds: any number of restarts. The old cluster calls within each period of listening, until a
// partition begins. That happens only after its first call.
#include "common.inc"
mtype = {
  listen,   // A node on probation listens before it serves.
  remember  // It keeps the call on disk.
}

bool old_cluster, called, cut_off;

active proctype node() {
  if :: old_cluster = true :: skip fi;
  do
  :: called || !old_cluster || cut_off || WITHOUT(listen);  // The listening ends.
     WHEN(!called, assert(!old_cluster));                   // It takes a write.
     called = called && WITH(remember)                      // It restarts.
  od
}

active proctype old_member() {
  old_cluster -> called = true;
  do :: called = true :: cut_off = true; break od
}
