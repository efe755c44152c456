// BK-MANIFEST: a manifest lists only files that exist with the contents that it expects.
// Bounds: one step that 2 nodes run with different bytes. The store delays or loses writes.
#include "common.inc"
mtype = {
  acknowledged,  // The manifest waits until the store has acknowledged its files.
  hash_names     // A file is named by its hash.
}
#define NAME(contents) (WITH(hash_names) -> contents : 0)

byte file[3], manifest;
bool sent[3], stored[3];

active [2] proctype node() {
  byte contents = _pid + 1;
  sent[contents] = true;
  stored[contents] || WITHOUT(acknowledged);
  manifest = contents
}

active [2] proctype store() {
  byte contents = _pid - 1;
  sent[contents] -> file[NAME(contents)] = contents;
  stored[contents] = true
}

active proctype restore() { manifest > 0 -> assert(file[NAME(manifest)] == manifest) }
