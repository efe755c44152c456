// The features of this floor that wait for a level of the cluster (runtime/levels/features.h).
#ifndef SQL_ENGINE_FRAME_FEATURES_H_
#define SQL_ENGINE_FRAME_FEATURES_H_

#include "runtime/levels/features.h"
#include "runtime/levels/release.h"

namespace runtime::feature {

// Release 0.2.0.
inline constexpr Feature kStamps{Level::k2, "pending_commit_timestamp()"};
inline constexpr Feature kForwarding{Level::k2, "a forwarded statement"};
inline constexpr Feature kIsolationLevels{Level::k2, "a weaker isolation level"};
inline constexpr Feature kTemporaryWrites{Level::k2, "a write in a read-only transaction"};
inline constexpr Feature kStatistics{Level::k2, "stored statistics"};
inline constexpr Feature kScanOutputs{Level::k2, "a scan that samples or counts"};

// Release 0.3.0.
inline constexpr Feature kRowMarks{Level::k3, "the mark of a moved or locked row"};
inline constexpr Feature kSharedLearnedLocks{Level::k3, "a stored list of learned locks"};
inline constexpr Feature kStreamEvents{Level::k3, "a message or a passing row in the stream"};

// Release 0.4.0.
inline constexpr Feature kSharedRowMarks{Level::k4, "the mark of a row with a shared lock"};

}  // namespace runtime::feature

#endif  // SQL_ENGINE_FRAME_FEATURES_H_
