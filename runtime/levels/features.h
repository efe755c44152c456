// Feature: something that waits for a level of the cluster (UP-LEVEL).
//
// A feature is a format, a message or a behaviour that nodes of an earlier release would get wrong.
// Its users name it: `world.level().Allows(feature::kJobs)`. Once kOldestLevel has reached its
// level, delete the feature, and the code that runs without it.
//
// Nearly all code reads this header. So a feature is declared in the features.h of the lowest floor
// that uses it, and server/feature_list.cc lists all of them.
//
// Two kinds of things need no Feature. The record of a function, a system view or a type has its
// own level. The level of a record in the catalog follows from its fields (record_level.h).
#ifndef RUNTIME_LEVELS_FEATURES_H_
#define RUNTIME_LEVELS_FEATURES_H_

#include "runtime/levels/release.h"

namespace runtime {

struct Feature {
  Level level;
  const char* name;  // It completes "... needs level 2".
};

}  // namespace runtime

#endif  // RUNTIME_LEVELS_FEATURES_H_
