#include "sql/services/backup/beginning.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/catalog/leases/versioned_catalog.h"
#include "sql/engine/catalog/objects/standby_errors.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/features.h"
#include "sql/services/backup/inspection.h"
#include "sql/services/backup/selection.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr runtime::Duration kAheadOfClockMax = std::chrono::minutes(1);

absl::Status ChooseScope(const BackupOrder& order, const pb::Manifest* before, const Catalog& now,
                         pb::Manifest* head) {
  // Only a schedule gives the scope of a place new names.
  const bool inherits =
      before != nullptr && !before->reaches().empty() &&
      (!order.scheduled || DescribeScope(before->scope()) == DescribeScope(order.request->scope()));
  pb::Reach reach = order.request->reach();
  if (before != nullptr) reach.mutable_others()->MergeFrom(ScopeFollower(*before).reach().others());
  ScopeFollower start =
      inherits ? ScopeFollower(*before) : ScopeFollower(order.request->scope(), std::move(reach));
  // The cluster's record outlasts the loss of the newest manifests.
  if (const std::vector<pb::Summary>& known = order.known->backups;
      !known.empty() && (before == nullptr || before->name() < known.back().name()) &&
      DescribeScope(known.back().names()) == DescribeScope(start.scope())) {
    start = ScopeFollower(start.scope(), known.back().reach());
  }
  ScopeFollower end = start;
  end.Advance(now);
  if (!inherits) start = end;
  const std::set<std::string> missing = end.Names(now, /*existing=*/false);
  // An increment still saves the last changes of what has been dropped.
  const bool has_changes =
      before != nullptr && !before->spans().empty() && head->since() < head->as_of();
  const bool needs_all = !order.request->incremental() || (before == nullptr && !order.scheduled);
  if (!missing.empty() && (needs_all || (end.Parts(now).empty() && !has_changes)))
    RETURN_IF_ERROR(CheckScope(now, order.request->scope()));
  *head->mutable_scope() = start.scope();
  if (!FollowsObjects(*head) || start.scope().database().empty()) return absl::OkStatus();
  *head->add_reaches() = start.reach();
  start.SavePartitions(head);
  if (before == nullptr) return absl::OkStatus();
  for (const std::string& name : missing) {
    pb::LastCopy& copy = *head->add_last_copies();
    const auto known = std::ranges::find(before->last_copies(), name, &pb::LastCopy::name);
    if (known != before->last_copies().end()) {
      copy = *known;
      continue;
    }
    copy.set_name(name);
    // A backup without reaches does not say whether it has the object.
    if (inherits) copy.set_first(NameOfBackup(Timestamp(before->chain_start()), /*full=*/true));
    copy.set_last(before->name());
  }
  return absl::OkStatus();
}

// Finds the known backups that are lost. Returns the time up to which the place is whole.
Task<absl::StatusOr<int64_t>> FindLosses(Archive* archive, BackupOrder order, Beginning* chosen) {
  CO_ASSIGN_OR_RETURN(const std::vector<InspectedBackup> found, co_await InspectBackups(archive));
  const pb::Summary& oldest = order.known->backups.front();
  int64_t whole_through = oldest.has_since() ? oldest.since() : oldest.as_of();
  std::map<std::string, absl::Status> problems;
  for (const InspectedBackup& backup : found) {
    if (backup.finished) problems[backup.name.text] = backup.problem;
    if (backup.whole()) whole_through = backup.name.as_of.nanoseconds();
  }
  std::string cause;
  for (const pb::Summary& backup : order.known->backups) {
    const auto problem = problems.find(backup.name());
    if (problem != problems.end() && !IsFaultOfFile(problem->second)) continue;
    if (chosen->lost.empty())
      cause = problem == problems.end() ? "it is missing" : std::string(problem->second.message());
    chosen->lost.push_back(backup);
  }
  if (chosen->lost.empty()) co_return whole_through;
  chosen->warnings.push_back(absl::StrCat(
      "backup ", chosen->lost.front().name(), " can no longer be restored: ", cause,
      chosen->lost.size() > 1 ? absl::StrCat(", nor can ", chosen->lost.size() - 1, " more") : ""));
  co_return whole_through;
}

}  // namespace

Task<absl::StatusOr<Beginning>> ChooseBeginning(const JobBase* base, Archive* archive,
                                                BackupOrder order) {
  CO_ASSIGN_OR_RETURN(const Predecessor last,
                      co_await ReadPredecessor(archive, order.known, base->cluster));
  CO_ASSIGN_OR_RETURN(const CatalogLease now, co_await base->schema->catalogs().ReadNewest());
  CO_RETURN_IF_ERROR(CheckNotCopying(*now.catalog));
  if (last.end > now.through + kAheadOfClockMax) {
    co_return SqlError(
        sqlstate::kNotInPrerequisiteState,
        absl::StrCat("\"", order.known->name, "\" has a backup as of ", ExactText(last.end),
                     ", which a restore would take for newer than this one"));
  }
  const pb::Manifest* const before = last.manifest ? &*last.manifest : nullptr;
  // A schedule was compared with its place when it was made, and its names may mean others by now.
  const ScopeFollower scheduled(order.request->scope(), order.request->reach());
  if (before != nullptr && !ScopeFollower(*before).SharesWith(scheduled))
    CO_RETURN_IF_ERROR(CheckSameScope(*archive, *before, *order.request, *now.catalog));
  Beginning chosen;
  if (order.request->incremental() && !last.obstacle.empty())
    chosen.warnings.push_back(kBrokenChain + last.obstacle);
  const int64_t as_of = std::max(now.through.nanoseconds(), last.end.nanoseconds() + 1);
  const bool full = order.must_be_full || !order.request->incremental() || before == nullptr ||
                    !last.obstacle.empty() ||
                    (order.request->full_every() > 0 &&
                     as_of - before->chain_start() >= order.request->full_every());
  std::set<int64_t> starts = {as_of};
  if (before != nullptr) starts.insert(before->as_of());
  if ((full && !order.known->backups.empty()) || last.lacks_known) {
    CO_ASSIGN_OR_RETURN(const int64_t whole_through, co_await FindLosses(archive, order, &chosen));
    if (full) starts.insert({whole_through, order.known->backups.back().as_of()});
  }
  // BK-WHOLE: a full backup also starts where the whole ones end, so that no time lies between.
  const bool continues = (order.request->incremental() || order.known->held) &&
                         (before == nullptr || before->cluster() == base->cluster);
  const int64_t since = continues ? *starts.lower_bound(std::min(order.since_min, as_of)) : as_of;
  pb::Manifest* const head = &chosen.head;
  head->set_level(runtime::NumberOf(base->world->level().get()));
  head->set_since(since);
  head->set_as_of(as_of);
  CO_RETURN_IF_ERROR(ChooseScope(order, before, *now.catalog, head));
  head->set_name(NameOfBackup(Timestamp(as_of), full));
  head->set_parent(full ? "" : before->name());
  head->set_chain_start(full ? as_of : before->chain_start());
  head->set_cluster(base->cluster);
  co_return chosen;
}

bool FollowsObjects(const pb::Manifest& backup) {
  return backup.level() >= runtime::NumberOf(runtime::feature::kBackupScopes.level);
}

}  // namespace sql::backup
