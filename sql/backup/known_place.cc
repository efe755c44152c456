#include "sql/backup/known_place.h"

#include <algorithm>
#include <cstddef>
#include <memory>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/backup/selection.h"
#include "sql/backup/system_rows.h"
#include "sql/history/holds.h"
#include "sql/types/error.h"
#include "txn/gateway/read_only.h"

namespace sql::backup {

using runtime::Task;

namespace {

constexpr char kMarkFolder[] = "isochron-schedule";

// Views show the result, so it lacks a password that the URL may have.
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

}  // namespace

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
  for (const JobSchedule& schedule : schedules) {
    if (schedule.name != known.name && schedule.name != longer) continue;
    CO_ASSIGN_OR_RETURN(auto request, ParseMessage<pb::BackupRequest>(schedule.spec.arguments));
    const std::string endpoint = EndpointOfPlace(request.place());
    if (schedule.name == known.name) owner = endpoint;
    if (endpoint != known.endpoint) continue;
    known.schedule = std::move(request);
    uses_longer = schedule.name == longer;
  }
  if (uses_longer || owner != known.endpoint) known.name = longer;
  for (pb::Summary& summary : summaries) {
    const bool has_name = summary.place() == known.name;
    const bool is_here = summary.has_endpoint()
                             ? summary.endpoint() == known.endpoint &&
                                   (has_name || summary.place() == NameOfPlace(place))
                             : has_name;
    if (is_here) known.backups.push_back(std::move(summary));
  }
  known.held = known.schedule || std::ranges::count(holds, known.name, &HistoryHold::name) > 0;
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
  const int64_t marked = known->schedule->marked();
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> marks, co_await archive->List(kMarkFolder));
  if (std::ranges::binary_search(marks, absl::StrCat(marked))) co_return true;
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  // A schedule from below level 3 may have no mark yet.
  if (marked == 0 && known->backups.empty()) co_return true;
  co_return std::ranges::any_of(known->backups, [&](const pb::Summary& backup) {
    return backup.as_of() > marked && ListsBackup(names, backup.name());
  });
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
