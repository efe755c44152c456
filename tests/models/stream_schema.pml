// CS-SCHEMA: a stream sends every insert, also into a table that has since got new keys.
// Bounds: 5 commits, each an insert or a rewrite; windows of any size.
#include "common.inc"
mtype = {
  own_catalog  // A version is decoded with the catalog at its timestamp, not at the window's end.
}

byte last, index_at[6] = 1, inserted_in[6];  // Both hold index ids, by timestamp.

active proctype client() {
  do
  :: atomic {
       last < 5 -> last++; index_at[last] = index_at[last - 1];
       if :: inserted_in[last] = index_at[last] :: index_at[last]++ fi
     }
  od
}

active proctype stream() {
  byte t, window;
  do
  :: t == window -> window = last
  :: t < window -> t++;
     WHEN(inserted_in[t] > 0, assert(inserted_in[t] == index_at[(WITH(own_catalog) -> t : window)]))
  od
}
