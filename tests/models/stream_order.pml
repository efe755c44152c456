// CS-ORDER: a subscriber that applies a transaction's changes one by one meets no duplicate key.
// Bounds: 3 rows. Before and after the transaction, each is absent or has one of 3 unique keys.
#include "common.inc"
mtype = {
  frees_first,  // A change that frees a key precedes the change that takes it.
  split         // An update that must wait becomes a delete and an insert.
}

byte key[3], wanted[3];  // 0 for an absent row.
#define DIFFER(a, b) (a == 0 || a != b)
#define UNIQUE(k) (DIFFER(k[0], k[1]) && DIFFER(k[0], k[2]) && DIFFER(k[1], k[2]))
#define FREE(k) (DIFFER(k, key[0]) && DIFFER(k, key[1]) && DIFFER(k, key[2]))

proctype change(byte row) {
  do
  :: atomic {
       key[row] == wanted[row] || FREE(wanted[row]) || WITHOUT(frees_first) ->
       key[row] = wanted[row];
       assert(UNIQUE(key));
       break
     }
  :: atomic { key[row] != 0 && !FREE(wanted[row]) && WITH(split) -> key[row] = 0 }
  od
}

init {
  byte row, k;
  atomic {
    for (row : 0 .. 2) { select(k : 0 .. 3); key[row] = k; select(k : 0 .. 3); wanted[row] = k }
    UNIQUE(key) && UNIQUE(wanted);
    run change(0); run change(1); run change(2)
  }
  timeout -> assert(key[0] == wanted[0] && key[1] == wanted[1] && key[2] == wanted[2])
}
