// Lists the features of all floors by level (runtime/levels/features.h). No code reads the lists.
// They show what a finalize turns on, and the compiler checks that a released feature keeps its
// level.
#include <algorithm>
#include <array>
#include <span>

#include "cluster/features.h"
#include "paxos/features.h"
#include "runtime/levels/features.h"
#include "runtime/levels/release.h"
#include "server/features.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/coordination/features.h"
#include "sql/engine/define/features.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/history/features.h"
#include "sql/engine/jobs/features.h"
#include "sql/engine/migration/features.h"
#include "sql/engine/system/features.h"
#include "sql/services/audit/features.h"
#include "sql/services/backup/features.h"
#include "sql/services/check/features.h"
#include "sql/services/flashback/features.h"
#include "storage/features.h"
#include "txn/features.h"

namespace runtime {

namespace {

// A feature of the oldest level has nothing to wait for, and must be deleted.
constexpr bool AllWaitFor(Level level, std::span<const Feature> features) {
  return kOldestLevel < level && level <= kNewestLevel &&
         std::ranges::all_of(features, [&](const Feature& one) { return one.level == level; });
}

// Release 0.2.0.
constexpr std::array kFeaturesOfLevel2 = {
    feature::kShardLoops,
    feature::kMemberRoles,
    feature::kJointConfigurations,
    feature::kPlacements,
    feature::kDeadlockDetection,
    feature::kEarlyRelease,
    feature::kReadAhead,
    feature::kForeseenLocks,
    feature::kWithdrawals,
    feature::kPartsAhead,
    feature::kImpliedAge,
    feature::kStamps,
    feature::kForwarding,
    feature::kIsolationLevels,
    feature::kTemporaryWrites,
    feature::kSchemaLeases,
    feature::kDefinitionTrees,
    feature::kRolesInRecords,
    feature::kRights,
    feature::kLargeObjectOwners,
    feature::kStoredSettings,
    feature::kExtensions,
    feature::kCollations,
    feature::kNarrowForeignKeys,
    feature::kSequenceHomes,
    feature::kSequenceRecalls,
    feature::kStatistics,
    feature::kScanOutputs,
    feature::kJobs,
    feature::kHistoryHolds,
    feature::kFlashback,
    feature::kChangeStreams,
    feature::kMonitorCalls,
    feature::kMetricsHistory,
};
static_assert(AllWaitFor(Level::k2, kFeaturesOfLevel2));

// Release 0.3.0.
constexpr std::array kFeaturesOfLevel3 = {
    feature::kKeyLibraries,
    feature::kCheckJob,
    feature::kRowMarks,
    feature::kAuditTrail,
    feature::kClusterPrivileges,
    feature::kDatabaseConnectionLimits,
    feature::kJobLogins,
    feature::kNodeLiveness,
    feature::kSharedLearnedLocks,
    feature::kLateReleases,
    feature::kReservationsAtLeader,
    feature::kSubscriptions,
    feature::kStandby,
    feature::kStreamEvents,
    feature::kBackupScopes,
    feature::kStoreAddresses,
    feature::kChangeScans,
    feature::kUsageCounts,
    feature::kScheduleSuccess,
    feature::kRangeSets,
    feature::kColumnLocks,
    feature::kFollowingBlocks,
    feature::kDeferredLocks,
    feature::kLaggingFollowers,
    feature::kRowFiles,
    feature::kOutcomePages,
    feature::kColumnScans,
};
static_assert(AllWaitFor(Level::k3, kFeaturesOfLevel3));

// Release 0.4.0.
constexpr std::array kFeaturesOfLevel4 = {
    feature::kOidRebuilds,          feature::kCorrectedResults, feature::kTrackingPrivilege,
    feature::kCheckFindings,        feature::kClusterTime,      feature::kMeasuredRecall,
    feature::kEntryBounds,          feature::kBarredLocalReads, feature::kSharedRowMarks,
    feature::kStripedNotifications, feature::kSpreadAuditRows,  feature::kSplitsIntoSets,
    feature::kShardOrigins,         feature::kWholeFiles,       feature::kStoreState,
    feature::kRangeDeletions,       feature::kMending,          feature::kPagedFiles,
};
static_assert(AllWaitFor(Level::k4, kFeaturesOfLevel4));

}  // namespace

}  // namespace runtime
