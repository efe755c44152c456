#include "sql/backup/chain.h"

#include <algorithm>
#include <ranges>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/time/time.h"
#include "runtime/release.h"
#include "runtime/status_macros.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/types/error.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Whether the first backup is finished, and none has an older parent. An increment that ran beside
// a full backup continues the chain before it.
Task<absl::StatusOr<bool>> NeedNothingOlder(Archive* archive, std::vector<BackupName> names) {
  for (const BackupName& name : names) {
    CO_ASSIGN_OR_RETURN(const auto manifest, co_await ReadIfFinished(archive, name.text));
    if (!manifest && &name == &names.front()) co_return false;
    if (manifest && !name.full && manifest->parent() < names.front().text) co_return false;
  }
  co_return true;
}

}  // namespace

std::string NameOfBackup(Timestamp as_of, bool full) {
  return absl::FormatTime("%E4Y%m%d-%H%M%E9S", absl::FromUnixNanos(as_of.nanoseconds()),
                          absl::UTCTimeZone()) +
         (full ? "-full" : "-incremental");
}

Task<absl::StatusOr<std::vector<BackupName>>> ListBackups(Archive* archive) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> entries, co_await archive->List(""));
  std::vector<BackupName> names;
  for (const std::string& entry : entries) {
    absl::Time time;
    if (!absl::ParseTime("%E4Y%m%d-%H%M%E*S", entry.substr(0, entry.rfind('-')), &time, nullptr))
      continue;
    const BackupName name{entry, Timestamp(absl::ToUnixNanos(time)), entry.ends_with("-full")};
    if (NameOfBackup(name.as_of, name.full) == entry) names.push_back(name);
  }
  co_return names;
}

Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadIfFinished(Archive* archive,
                                                                 std::string name) {
  absl::StatusOr<pb::Manifest> manifest = co_await archive->ReadManifest(name + kManifestFile);
  if (!manifest.ok() && HasState(manifest.status(), sqlstate::kUndefinedFile)) {
    CO_ASSIGN_OR_RETURN(const std::vector<std::string> files, co_await archive->List(name));
    const auto marks = [](const std::string& file) {
      return ("/" + file).starts_with(kUnfinishedFile);
    };
    if (files.empty() || std::ranges::any_of(files, marks)) co_return std::nullopt;
    // The backup may have finished in between.
    manifest = co_await archive->ReadManifest(name + kManifestFile);
  }
  CO_RETURN_IF_ERROR(manifest.status());
  co_return *std::move(manifest);
}

Task<absl::StatusOr<std::optional<pb::Manifest>>> ReadNewest(Archive* archive) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  for (const BackupName& name : std::views::reverse(names)) {
    CO_ASSIGN_OR_RETURN(auto manifest, co_await ReadIfFinished(archive, name.text));
    if (manifest) co_return manifest;
  }
  co_return std::nullopt;
}

Task<absl::StatusOr<pb::Manifest>> FindBackup(Archive* archive, std::optional<Timestamp> as_of) {
  const std::string place = NameOfPlace(archive->place());
  const auto uncovered = [&](absl::string_view nearest, int64_t time) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("no backup in \"", place, "\" covers ", ExactText(*as_of), ": ",
                                 nearest, ExactText(Timestamp(time))));
  };
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  for (const BackupName& name : names) {
    if (!as_of || name.as_of < *as_of) continue;
    CO_ASSIGN_OR_RETURN(auto manifest, co_await ReadIfFinished(archive, name.text));
    if (!manifest) continue;
    // A timestamptz, as in isochron.backups, lacks the nanoseconds.
    if (Timestamp(manifest->since()) <= *as_of ||
        manifest->since() / 1000 * 1000 == as_of->nanoseconds())
      co_return *std::move(manifest);
    co_return uncovered("the next one starts at ", manifest->since());
  }
  CO_ASSIGN_OR_RETURN(auto newest, co_await ReadNewest(archive));
  if (newest && as_of) co_return uncovered("the last one ends at ", newest->as_of());
  if (newest) co_return *std::move(newest);
  if (names.empty()) {
    co_return SqlError(
        sqlstate::kUndefinedFile,
        absl::StrCat("\"", place, "\" has no backup: no folder in it has a MANIFEST"));
  }
  co_return archive->Refuse(sqlstate::kUndefinedFile, names.back().text + kManifestFile,
                            "is missing: the backup is unfinished");
}

const pb::Span* FindSpan(const pb::Manifest& manifest, uint64_t id) {
  const auto found = std::partition_point(manifest.spans().begin(), manifest.spans().end(),
                                          [id](const pb::Span& span) { return span.id() < id; });
  return found != manifest.spans().end() && found->id() == id ? &*found : nullptr;
}

Task<absl::StatusOr<pb::Manifest>> ReadChain(Archive* archive, std::string name) {
  CO_ASSIGN_OR_RETURN(pb::Manifest chain, co_await archive->ReadManifest(name + kManifestFile));
  if (chain.level() > runtime::NumberOf(runtime::kNewestLevel)) {
    co_return archive->Refuse(sqlstate::kInvalidParameter, name + kManifestFile,
                              "was written by a later release");
  }
  for (pb::Manifest child = chain; !child.parent().empty();) {
    CO_ASSIGN_OR_RETURN(pb::Manifest parent,
                        co_await archive->ReadManifest(child.parent() + kManifestFile));
    const absl::Status foreign =
        archive->Refuse(sqlstate::kDataCorrupted, parent.name() + kManifestFile,
                        "is not the backup that " + child.name() + " continues");
    if (parent.cluster() != child.cluster() || parent.as_of() != child.since() ||
        parent.name() >= child.name()) {
      co_return foreign;
    }
    *chain.add_earlier_files() = parent.catalog();
    for (const pb::Span& span : parent.spans()) {
      const pb::Span* const later = FindSpan(chain, span.id());
      if (later == nullptr || later->has_base())
        chain.mutable_earlier_files()->MergeFrom(span.files());
    }
    for (pb::Span& span : *chain.mutable_spans()) {
      if (span.has_base()) continue;
      const pb::Span* const older = FindSpan(parent, span.id());
      if (older == nullptr) co_return foreign;
      span.mutable_files()->MergeFrom(older->files());
      span.set_has_base(older->has_base());
    }
    child = std::move(parent);
  }
  co_return chain;
}

Task<absl::Status> EmptyBackup(Archive* archive, std::string name) {
  const pb::Manifest empty;
  CO_RETURN_IF_ERROR(co_await archive->WriteManifest(name + kUnfinishedFile, &empty));
  CO_RETURN_IF_ERROR(co_await archive->Delete(name + kManifestFile));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> files, co_await archive->List(name));
  for (const std::string& file : files) {
    if ("/" + file == kUnfinishedFile) continue;
    CO_RETURN_IF_ERROR(co_await archive->Delete(absl::StrCat(name, "/", file)));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<std::string>> ExpireBackups(Archive* archive, Timestamp kept) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  for (size_t first = names.size(); first-- > 1;) {
    if (!names[first].full || names[first].as_of > kept) continue;
    const std::vector later(names.begin() + static_cast<ptrdiff_t>(first), names.end());
    CO_ASSIGN_OR_RETURN(const bool enough, co_await NeedNothingOlder(archive, later));
    if (!enough) continue;
    // Increments go before their parents, so an interruption leaves whole chains.
    for (size_t i = first; i-- > 0;) {
      CO_RETURN_IF_ERROR(co_await EmptyBackup(archive, names[i].text));
      CO_RETURN_IF_ERROR(co_await archive->Delete(names[i].text + kUnfinishedFile));
    }
    co_return names[first].text;
  }
  co_return "";
}

}  // namespace sql::backup
