// The table of the planner's rewrites, each of which can be turned off by its name.
//
// A rewrite makes a plan cheaper, or keeps it from computing what the query does not ask for. It
// changes no row of a result. Its precondition stands in a comment where the planner applies it.
// tests/sql/session/rewrites_test.cc runs queries with each rewrite on and off, and fails for a
// rewrite that has no query.
#ifndef SQL_ENGINE_PLAN_REWRITES_H_
#define SQL_ENGINE_PLAN_REWRITES_H_

#include <cstdint>
#include <optional>
#include <string_view>

#include "absl/types/span.h"

namespace sql {

class SessionFacts;  // Defined in sql/engine/expression/evaluate.h.

enum class PlanRewrite : uint8_t {
  // The binder applies these.
  kInlineFunctions,
  kInlineTables,
  kInlineWith,
  kSemiJoins,
  kHashedSubqueries,
  kLiftExists,
  kDropOrder,
  // Simplify() applies these.
  kDelayColumns,
  kFoldConditions,
  kNormalForm,
  kParameterValues,
  kCheapTermsFirst,
  kFactorOr,
  kRestrictByOr,
  kCarryConstants,
  kPushIntoJoins,
  kPushBelowColumns,
  kPushBelowGroups,
  kPushBelowDistinct,
  kPushBelowWindows,
  kPushBelowSort,
  kPushBelowBarrier,
  kPushIntoSets,
  kReduceOuterJoins,
  kDelayLeftJoin,
  kDelaySubquery,
  kDriveByRight,
  // The physical planner applies these.
  kOneTimeFilters,
  kDropUnused,
  kJoinOrder,
  kCompleteEqualities,
  kLookupJoins,
  kFirstMatch,
  kMergeJoins,
  kHashJoins,
  kHashedScans,
  kCallOnce,
  kIndexScans,
  kSecondaryIndexes,
  kIndexUnions,
  kSearchJoins,
  kPartialIndexes,
  kExpressionIndexes,
  kSkipSort,
  kSortTies,
  kEarlyLimit,
  kExtremes,
  kPrunePartitions,
  kHomeFirst,
  kAtShards,
  // These see through views and subqueries.
  kPullUp,
  kSemiJoinFirst,
  kSubqueryLookups,
  kDropJoins,
  kMergeUnions,
  kLimitWindows,
};

struct RewriteName {
  PlanRewrite rewrite;
  std::string_view name;
};
// Lists all rewrites, in the order of the enumeration.
absl::Span<const RewriteName> RewriteNames();

class RewriteSet {
 public:
  // Reads names that are separated by commas. Returns nullopt if one is unknown.
  static std::optional<RewriteSet> Parse(std::string_view names);

  bool empty() const { return bits_ == 0; }
  bool Has(PlanRewrite rewrite) const { return (bits_ & BitOf(rewrite)) != 0; }
  void Add(PlanRewrite rewrite) { bits_ |= BitOf(rewrite); }

 private:
  static uint64_t BitOf(PlanRewrite rewrite) { return uint64_t{1} << static_cast<int>(rewrite); }

  uint64_t bits_ = 0;
};

// Returns the value of the setting isochron.disabled_rewrites. `session` may be null.
RewriteSet DisabledRewrites(const SessionFacts* session);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_REWRITES_H_
