// What all models share. `spin -DOFF=name` switches off one part of a rule.
mtype = { nothing }
#ifndef OFF
#define OFF nothing
#endif
#define WITH(part) (OFF != part)
#define WITHOUT(part) (OFF == part)

#define MAX(a, b) ((a) > (b) -> (a) : (b))
#define MIN(a, b) ((a) < (b) -> (a) : (b))
#define WHEN(condition, action) if :: condition -> action :: else fi

// A model that defines END has true time, which may advance between any two steps.
#ifdef END
byte now = 1;
active proctype time() { do :: atomic { now < END -> now++ } od }
#endif
