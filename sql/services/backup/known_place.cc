#include "sql/services/backup/known_place.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <ranges>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/features.h"
#include "sql/services/backup/selection.h"
#include "sql/services/backup/system_rows.h"
#include "txn/gateway/read_only.h"

namespace sql::backup {

using runtime::Task;

namespace {

constexpr char kMarkFolder[] = "isochron-schedule";
constexpr char kProbeFolder[] = "isochron-probe";

// Returns the endpoint in the place's URL, or "". Views show it, so it lacks any user and password.
std::string EndpointOfPlace(const pb::Place& place) {
  const size_t query = place.url().find('?');
  if (place.url().starts_with('/') || query == std::string::npos) return "";
  std::string endpoint;
  for (absl::string_view part : absl::StrSplit(absl::ClippedSubstr(place.url(), query + 1), '&')) {
    if (absl::ConsumePrefix(&part, "endpoint="))
      endpoint = std::string(absl::StripSuffix(part, "/"));
  }
  const size_t host = endpoint.find("//");
  const size_t login = endpoint.rfind('@');
  if (host < login && login != std::string::npos) endpoint.erase(host + 2, login - host - 1);
  return endpoint;
}

bool ListsBackup(const std::vector<BackupName>& names, const std::string& name) {
  return std::ranges::binary_search(names, name, {}, &BackupName::text);
}

// Returns the cluster that took the newest backup of which this cluster has a record, or "".
Task<absl::StatusOr<std::string>> ReadRecordedCluster(Archive* archive, const KnownPlace* known) {
  for (const pb::Summary& backup : std::views::reverse(known->backups)) {
    const auto manifest = co_await archive->ReadManifest(backup.name() + kManifestFile);
    if (manifest.ok()) co_return manifest->cluster();
    if (!IsFaultOfFile(manifest.status())) co_return manifest.status();
  }
  co_return "";
}

// Looks the place up by its address alone.
Task<absl::StatusOr<KnownPlace>> ReadKnownPlace(Jobs* jobs, pb::Place place) {
  CO_ASSIGN_OR_RETURN(const std::vector<JobSchedule> schedules, co_await jobs->Schedules());
  CO_ASSIGN_OR_RETURN(std::vector<pb::Summary> summaries, co_await ReadSummaries(&jobs->gateway()));
  const std::unique_ptr<txn::ReadOnly> snapshot = jobs->gateway().BeginReadOnly({});
  CO_ASSIGN_OR_RETURN(const std::vector<HistoryHold> holds, co_await ReadHolds(snapshot.get()));
  KnownPlace known{NameOfPlace(place), EndpointOfPlace(place)};
  const std::string longer = absl::StrCat(known.name, "?endpoint=", known.endpoint);
  // The short name belongs to the store of its schedule, or else to that of its newest backup.
  std::string owner = known.endpoint;
  bool uses_longer = false;
  for (const pb::Summary& summary : summaries) {
    if (summary.place() == known.name && summary.has_endpoint()) owner = summary.endpoint();
    uses_longer |= summary.place() == longer;
  }
  std::string name_of_schedule;
  for (const JobSchedule& schedule : schedules) {
    if (schedule.spec.kind != "backup") continue;
    CO_ASSIGN_OR_RETURN(auto request, ParseMessage<pb::BackupRequest>(schedule.spec.arguments));
    const std::string endpoint = EndpointOfPlace(request.place());
    if (schedule.name == known.name) owner = endpoint;
    const bool has_path = schedule.name == known.name || NameOfPlace(request.place()) == known.name;
    if (!has_path || endpoint != known.endpoint) continue;
    known.schedule = std::move(request);
    name_of_schedule = schedule.name;
  }
  if (uses_longer || owner != known.endpoint) known.name = longer;
  std::set<std::string> endpoints = {known.endpoint};
  if (known.schedule) {
    known.name = name_of_schedule;
    const auto& earlier = known.schedule->earlier_endpoints();
    endpoints.insert(earlier.begin(), earlier.end());
  }
  for (pb::Summary& summary : summaries) {
    const bool has_name = summary.place() == known.name;
    const bool is_here = summary.has_endpoint()
                             ? endpoints.contains(summary.endpoint()) &&
                                   (has_name || summary.place() == NameOfPlace(place))
                             : has_name;
    if (is_here) known.backups.push_back(std::move(summary));
  }
  known.held = known.schedule || std::ranges::count(holds, known.name, &HistoryHold::name) > 0;
  co_return known;
}

// Whether the archive has the schedule's mark, or one of the backups that it has taken since.
Task<absl::StatusOr<bool>> ShowsSchedule(Archive* archive, const KnownPlace* known) {
  const int64_t marked = known->schedule->marked();
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> marks, co_await archive->List(kMarkFolder));
  if (std::ranges::binary_search(marks, absl::StrCat(marked))) co_return true;
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  co_return std::ranges::any_of(known->backups, [&](const pb::Summary& backup) {
    return backup.as_of() > marked && ListsBackup(names, backup.name());
  });
}

// A copy of a place has its mark too, so only a new file can tell the copy from the place.
Task<absl::StatusOr<bool>> IsOnePlace(PlaceSearch search, Archive* archive, pb::Place other) {
  CO_ASSIGN_OR_RETURN(Archive there,
                      Archive::Open(search.world, search.options->open_store, std::move(other)));
  const std::string probe =
      absl::StrCat(search.world->node().value(), "-", search.jobs->Now().nanoseconds());
  const std::string name = absl::StrCat(kProbeFolder, "/", probe);
  const pb::Manifest empty;
  CO_RETURN_IF_ERROR(co_await archive->EnsureKey(name));
  CO_RETURN_IF_ERROR(co_await archive->WriteManifest(name, &empty));
  const auto listed = co_await there.List(kProbeFolder);
  (co_await archive->Delete(name)).IgnoreError();
  CO_RETURN_IF_ERROR(listed.status());
  co_return std::ranges::binary_search(*listed, probe);
}

// A schedule keeps its name when it gets another address, so that name may lead elsewhere by now.
// Fails if a new schedule at the name would end one that still writes to its own place.
Task<absl::Status> CheckReplaceable(PlaceSearch search, Archive* archive, const KnownPlace* known) {
  const pb::Place& own = known->schedule->place();
  if (NameOfPlace(own) == NameOfPlace(archive->place())) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(Archive there, Archive::Open(search.world, search.options->open_store, own));
  if (!(co_await ShowsSchedule(&there, known)).value_or(false)) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const bool is_one, co_await IsOnePlace(search, archive, own));
  if (is_one) co_return absl::OkStatus();
  co_return SqlError(
      sqlstate::kNotInPrerequisiteState,
      absl::StrCat("the schedule \"", known->name, "\" writes to another place, \"",
                   NameOfPlace(own), "\": drop it and create it again to free its name"));
}

}  // namespace

Task<absl::StatusOr<KnownPlace>> RecognizePlace(PlaceSearch search, Archive* archive) {
  CO_ASSIGN_OR_RETURN(KnownPlace known, co_await ReadKnownPlace(search.jobs, archive->place()));
  if (known.schedule && search.needs_proof)
    CO_RETURN_IF_ERROR(co_await CheckReplaceable(search, archive, &known));
  // Below level 3, a schedule cannot record that it had another endpoint.
  if (known.schedule ||
      (search.needs_proof && !search.world->level().Allows(runtime::feature::kBackupScopes)))
    co_return known;
  CO_ASSIGN_OR_RETURN(const std::vector<JobSchedule> schedules, co_await search.jobs->Schedules());
  for (const JobSchedule& schedule : schedules) {
    if (schedule.spec.kind != "backup") continue;
    CO_ASSIGN_OR_RETURN(const auto request,
                        ParseMessage<pb::BackupRequest>(schedule.spec.arguments));
    CO_ASSIGN_OR_RETURN(KnownPlace other, co_await ReadKnownPlace(search.jobs, request.place()));
    if (!other.schedule) continue;
    CO_ASSIGN_OR_RETURN(const bool shows, co_await ShowsSchedule(archive, &other));
    if (!shows) continue;
    // The schedule's endpoint may be gone. Its bucket, path and mark then suffice for a backup.
    const bool likely = !search.needs_proof && other.name == NameOfPlace(archive->place());
    if ((co_await IsOnePlace(search, archive, request.place())).value_or(likely)) co_return other;
  }
  co_return known;
}

Task<absl::Status> MarkPlace(Archive* archive, int64_t marked) {
  const pb::Manifest empty;
  const std::string own = absl::StrCat(marked);
  CO_RETURN_IF_ERROR(co_await archive->WriteManifest(absl::StrCat(kMarkFolder, "/", own), &empty));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> marks, co_await archive->List(kMarkFolder));
  if (!std::ranges::binary_search(marks, own)) {
    co_return archive->Refuse(sqlstate::kNotInPrerequisiteState,
                              absl::StrCat(kMarkFolder, "/", own),
                              "was written, but the store does not list it");
  }
  for (const std::string& mark : marks) {
    if (mark < own) (co_await archive->Delete(absl::StrCat(kMarkFolder, "/", mark))).IgnoreError();
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<bool>> SeesPlace(Archive* archive, const KnownPlace* known) {
  if (!known->schedule || !archive->place().url().starts_with('/')) co_return true;
  // A schedule from below level 3 may have no mark yet.
  if (known->schedule->marked() == 0 && known->backups.empty()) co_return true;
  co_return co_await ShowsSchedule(archive, known);
}

Task<absl::StatusOr<Predecessor>> ReadPredecessor(Archive* archive, const KnownPlace* known,
                                                  std::string cluster) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  Predecessor last;
  last.lacks_known = std::ranges::any_of(known->backups, [&names](const pb::Summary& backup) {
    return !ListsBackup(names, backup.name());
  });
  for (const BackupName& name : std::views::reverse(names)) {
    auto manifest = co_await ReadIfFinished(archive, name.text);
    if (!manifest.ok() || manifest->has_value()) last.end = std::max(last.end, name.as_of);
    if (IsFaultOfFile(manifest.status())) {
      if (last.obstacle.empty()) last.obstacle = std::string(manifest.status().message());
      continue;
    }
    CO_ASSIGN_OR_RETURN(last.manifest, std::move(manifest));
    if (last.manifest) break;
  }
  if (last.obstacle.empty() && !known->backups.empty() &&
      (!last.manifest || last.manifest->name() < known->backups.back().name())) {
    last.obstacle = absl::StrCat("backup ", known->backups.back().name(), " is missing");
  }
  if (!last.manifest || last.manifest->cluster() == cluster) co_return last;
  // Only a cluster that was recovered from the other one has its records.
  CO_ASSIGN_OR_RETURN(const std::string recorded, co_await ReadRecordedCluster(archive, known));
  if (recorded != last.manifest->cluster()) {
    co_return archive->Refuse(sqlstate::kInvalidParameter, last.manifest->name() + kManifestFile,
                              "belongs to another cluster: choose another place");
  }
  last.obstacle = "the cluster was recovered since the last backup";
  co_return last;
}

absl::Status CheckSameScope(const Archive& archive, const pb::Manifest& last,
                            const pb::BackupRequest& request, const Catalog& now) {
  if (DescribeScope(last.scope()) == DescribeScope(request.scope())) return absl::OkStatus();
  ScopeFollower before(last);
  ScopeFollower wanted(request.scope(), request.reach());
  before.Advance(now);
  wanted.Advance(now);
  if (before.IsContinuedBy(wanted, now)) return absl::OkStatus();
  return archive.Refuse(sqlstate::kInvalidParameter, last.name() + kManifestFile,
                        absl::StrCat("belongs to another scope (", DescribeContents(last),
                                     "): choose another place"));
}

}  // namespace sql::backup
