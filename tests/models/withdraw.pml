// TX-WITHDRAW: a withdrawal ends the cancelled request, and no later one.
// Bounds: 3 requests and 2 withdrawals, which arrive in any order and any number of times.
#include "common.inc"
mtype = {
  refuse_late,  // The leader refuses a request with a lower count than it knows.
  only_lower    // It ends only the requests with a lower count.
}

byte count;  // The gateway's withdrawals. Request n carries the count n.
byte known;  // The highest count that the leader has confirmed.
bool queued[3];

active proctype gateway() {
  count = 1; known == 1;
  count = 2
}

active proctype leader() {
  byte n, i;
  do
  :: atomic { select(n : 0 .. count); WHEN(n >= known || WITHOUT(refuse_late), queued[n] = true) }
  :: atomic {
       count > 0 -> select(n : 1 .. count);
       known = MAX(known, n);
       for (i : 0 .. 2) {
         WHEN(queued[i] && (i < n || WITHOUT(only_lower)), assert(i < count); queued[i] = false)
       }
     }
  :: atomic { select(n : 0 .. 2); WHEN(queued[n], assert(n >= known)) }  // It grants the lock.
  od
}
