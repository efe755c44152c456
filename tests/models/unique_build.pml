// SC-UNIQUE: a build that succeeds has written a distinct entry for each row.
// Bounds: 2 concurrent pages of 2 rows, with any keys from 0 to 3.
#include "common.inc"
mtype = {
  ascend,      // A page is written during the scan only if its entries ascend,
  disjoint,    // and if its range meets no other such page.
  after_pages, // The sorted entries are compared only when those pages are written,
  neighbours,  // each with the one before it,
  written      // and with the written entries.
}

bool entry[4];
byte sorted[4], claimed, scanned, in_flight;
#define RANGE ((2 << second) - (1 << first))

active [2] proctype page() {
  byte first, second;
  atomic { select(first : 0 .. 3); select(second : 0 .. 3) }
  if
  :: atomic {
       (first < second || first == second && WITHOUT(ascend)) &&
       ((claimed & RANGE) == 0 || WITHOUT(disjoint)) ->
       claimed = claimed | RANGE; in_flight++; scanned++
     }
     atomic { entry[first] = true; entry[second] = true; in_flight-- }
  :: atomic { sorted[first]++; sorted[second]++; scanned++ }
  fi
}

active proctype merge() {
  byte key;
  scanned == 2 && (in_flight == 0 || WITHOUT(after_pages));
  for (key : 0 .. 3) {
    sorted[key] < 2 || WITHOUT(neighbours);  // Otherwise the build fails here.
    WHEN(sorted[key] > 0, !entry[key] || WITHOUT(written); entry[key] = true)
  }
  in_flight == 0 -> assert(entry[0] + entry[1] + entry[2] + entry[3] == 4)
}
