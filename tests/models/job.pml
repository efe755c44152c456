// JOB-FENCE, BK-FENCE: each step of a job commits once, and none after the job has ended.
// Bounds: 2 nodes that take the job 3 times at any moments, 3 steps, one end at any moment.
#include "common.inc"
mtype = {
  run_number,  // A step checks that no other node has taken the job.
  job_state,   // It checks that the job, or the fence of a restore, is still there.
  lock         // It keeps that row locked until its commit.
}

byte run_count, checkpoint;
bool locked, ended, done[3];

active [2] proctype node() {
  byte mine, step;
  do
  :: atomic { !locked && run_count < 3 -> run_count++; mine = run_count; step = checkpoint }
  :: atomic {
       mine > 0 && step < 3 && !locked &&
       (mine == run_count || WITHOUT(run_number)) && (!ended || WITHOUT(job_state)) ->
       locked = WITH(lock)
     }
     atomic {
       assert(!done[step] && !ended);
       done[step] = true; step++; checkpoint = step; locked = false
     }
  od
}

active proctype finish() { atomic { !locked -> ended = true } }
