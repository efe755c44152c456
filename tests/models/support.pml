// PX-SUPPORT: a voter backs a rival only when the leader no longer counts its vote.
// Bounds: one voter, a vote that outlasts the run, supports of 2 ticks, delayed messages.
#define END 7
#include "common.inc"
mtype = {
  final,    // A withdrawn support is never renewed.
  earlier,  // The leader counts a vote only until its support ends.
  request   // A support counts from its request, not from the reply.
}

chan requests = [2] of { byte };
chan replies = [2] of { byte };
byte counted_until;
bool backs_rival;

active proctype leader() {
  byte until;
  do
  :: requests ! now + 2
  :: atomic { replies ? until -> counted_until = (WITH(request) -> until : now + 2) }
  :: atomic { now < counted_until || WITHOUT(earlier) -> assert(!backs_rival) }
  od
}

active proctype voter() {
  byte until, held_until, vote_end = END;
  do
  :: atomic {
       requests ? until ->
       WHEN(vote_end == END || WITHOUT(final), held_until = now + 2; replies ! until)
     }
  :: atomic { vote_end == END -> vote_end = MIN(held_until, END) }  // It withdraws the support.
  :: atomic { now > vote_end -> backs_rival = true }
  od
}
