// The features that wait for a level of the cluster (UP-LEVEL), in one table.
//
// A feature is a format, a message or a behaviour that nodes of an earlier release would get wrong.
// Its users name it: `world.level().Allows(feature::kWitnesses)`. Once kOldestLevel has reached its
// level, delete the feature, and the code that runs without it.
//
// Two kinds of things need no line here. The record of a function, a system view or a type has its
// own level. The level of a record in the catalog follows from its fields (record_level.h).
#ifndef RUNTIME_FEATURES_H_
#define RUNTIME_FEATURES_H_

#include "runtime/release.h"

namespace runtime {

struct Feature {
  Level level;
  const char* name;  // It completes "... needs level 2".
};

namespace feature {

// Release 0.2.0: replication and shards.
inline constexpr Feature kShardLoops{Level::k2, "a further shard loop"};
inline constexpr Feature kMemberRoles{Level::k2, "a witness or a read-only replica"};
inline constexpr Feature kJointConfigurations{Level::k2, "a joint configuration"};
inline constexpr Feature kPlacements{Level::k2, "a named placement"};

// Release 0.2.0: transactions.
inline constexpr Feature kDeadlockDetection{Level::k2, "a lock wait without wounds"};
inline constexpr Feature kEarlyRelease{Level::k2, "the early release of locks"};
inline constexpr Feature kReadAhead{Level::k2, "a read before its lock"};
inline constexpr Feature kForeseenLocks{Level::k2, "a foreseen lock"};
inline constexpr Feature kWithdrawals{Level::k2, "the withdrawal of a lock request"};
inline constexpr Feature kPartsAhead{Level::k2, "a part that is sent before the commit"};
inline constexpr Feature kImpliedAge{Level::k2, "a Prepare without an age"};
inline constexpr Feature kStamps{Level::k2, "pending_commit_timestamp()"};
inline constexpr Feature kForwarding{Level::k2, "a forwarded statement"};
inline constexpr Feature kIsolationLevels{Level::k2, "a weaker isolation level"};
inline constexpr Feature kTemporaryWrites{Level::k2, "a write in a read-only transaction"};

// Release 0.2.0: SQL.
inline constexpr Feature kSchemaLeases{Level::k2, "a schema lease"};
inline constexpr Feature kDefinitionTrees{Level::k2, "a definition as a tree"};
inline constexpr Feature kRolesInRecords{Level::k2, "a role in the catalog"};
inline constexpr Feature kRights{Level::k2, "a privilege statement"};
inline constexpr Feature kLargeObjectOwners{Level::k2, "the owner of a large object"};
inline constexpr Feature kStoredSettings{Level::k2, "a stored setting"};
inline constexpr Feature kExtensions{Level::k2, "an extension with types or operator classes"};
inline constexpr Feature kCollations{Level::k2, "a collation"};
inline constexpr Feature kNarrowForeignKeys{Level::k2, "a foreign key to a narrower type"};
inline constexpr Feature kSequenceHomes{Level::k2, "a counter that is stored with its table"};
inline constexpr Feature kSequenceRecalls{Level::k2, "the recall of a sequence's block"};
inline constexpr Feature kStatistics{Level::k2, "stored statistics"};
inline constexpr Feature kScanOutputs{Level::k2, "a scan that samples or counts"};

// Release 0.2.0: operations.
inline constexpr Feature kJobs{Level::k2, "a job"};
inline constexpr Feature kHistoryHolds{Level::k2, "a hold on history"};
inline constexpr Feature kFlashback{Level::k2, "recover_table()"};
inline constexpr Feature kChangeStreams{Level::k2, "logical replication"};
inline constexpr Feature kMonitorCalls{Level::k2, "a survey of other nodes"};
inline constexpr Feature kMetricsHistory{Level::k2, "the history of metrics"};

// Release 0.3.0.
inline constexpr Feature kKeyLibraries{Level::k3, "the version of a key's library"};
inline constexpr Feature kCheckJob{Level::k3, "a check of indexes and replicas"};
inline constexpr Feature kRowMarks{Level::k3, "the mark of a moved or locked row"};
inline constexpr Feature kAuditTrail{Level::k3, "the audit trail"};
inline constexpr Feature kClusterPrivileges{Level::k3, "a privilege for the past or for placing"};
inline constexpr Feature kDatabaseConnectionLimits{Level::k3, "the connection limit of a database"};
inline constexpr Feature kJobLogins{Level::k3, "the session user of a job"};
inline constexpr Feature kNodeLiveness{Level::k3, "the liveness record of a node"};
inline constexpr Feature kSharedLearnedLocks{Level::k3, "a stored list of learned locks"};
inline constexpr Feature kLateReleases{Level::k3, "the late release of an advisory lock"};
inline constexpr Feature kReservationsAtLeader{Level::k3, "a reservation for another node"};
inline constexpr Feature kSubscriptions{Level::k3, "a subscription"};
inline constexpr Feature kStandby{Level::k3, "a standby cluster"};
inline constexpr Feature kStreamEvents{Level::k3, "a message or a passing row in the stream"};
inline constexpr Feature kBackupScopes{Level::k3, "a backup's scope by identity"};
inline constexpr Feature kStoreAddresses{Level::k3, "a session token or a style of address"};
inline constexpr Feature kChangeScans{Level::k3, "a scan of the changes in several shards"};
inline constexpr Feature kUsageCounts{Level::k3, "the usage counts of other nodes"};
inline constexpr Feature kScheduleSuccess{Level::k3, "the last success of a schedule"};
inline constexpr Feature kRangeSets{Level::k3, "a group with several ranges"};
inline constexpr Feature kColumnLocks{Level::k3, "a lock on some columns"};
inline constexpr Feature kFollowingBlocks{Level::k3, "a block that follows a proposed commit"};
inline constexpr Feature kDeferredLocks{Level::k3, "a read that defers its lock"};
inline constexpr Feature kLaggingFollowers{Level::k3, "a follower that gets its entries late"};
inline constexpr Feature kRowFiles{Level::k3, "a row file"};
inline constexpr Feature kOutcomePages{Level::k3, "a page of outcomes"};
inline constexpr Feature kColumnScans{Level::k3, "a scan that joins, or answers by column"};

// Release 0.4.0.
inline constexpr Feature kOidRebuilds{Level::k4, "a rebuild for the new OIDs of a restore"};
inline constexpr Feature kCorrectedResults{Level::k4, "isochron.former_results = off"};
inline constexpr Feature kTrackingPrivilege{Level::k4, "a privilege for tracking transaction ids"};

}  // namespace feature
}  // namespace runtime

#endif  // RUNTIME_FEATURES_H_
