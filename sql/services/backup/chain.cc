#include "sql/services/backup/chain.h"

#include <algorithm>
#include <utility>

#include "absl/time/time.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "sql/engine/jobs/passing_error.h"
#include "sql/engine/types/error.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

std::string NameOfBackup(Timestamp as_of, bool full) {
  return absl::FormatTime("%E4Y%m%d-%H%M%E9S", absl::FromUnixNanos(as_of.nanoseconds()),
                          absl::UTCTimeZone()) +
         (full ? "-full" : "-incremental");
}

bool IsFaultOfFile(const absl::Status& error) {
  if (error.ok() || IsMarkedAsPassing(error)) return false;
  return HasState(error, sqlstate::kDataCorrupted) || HasState(error, sqlstate::kUndefinedFile) ||
         HasState(error, sqlstate::kIoError);
}

bool IsLastingFault(const absl::Status& error) {
  return IsFaultOfFile(error) || HasState(error, sqlstate::kInvalidParameter);
}

Task<absl::StatusOr<std::vector<BackupName>>> ListBackups(Archive* archive) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> entries, co_await archive->List(""));
  std::vector<BackupName> names;
  for (const std::string& entry : entries) {
    absl::Time time;
    if (!absl::ParseTime("%E4Y%m%d-%H%M%E*S", entry.substr(0, entry.rfind('-')), &time, nullptr))
      continue;
    const BackupName name{entry, Timestamp(absl::ToUnixNanos(time)), entry.ends_with("-full")};
    const bool repeated = !names.empty() && names.back().text == entry;
    if (!repeated && NameOfBackup(name.as_of, name.full) == entry) names.push_back(name);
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

const pb::Span* FindSpan(const pb::Manifest& manifest, uint64_t id) {
  const auto found = std::partition_point(manifest.spans().begin(), manifest.spans().end(),
                                          [id](const pb::Span& span) { return span.id() < id; });
  return found != manifest.spans().end() && found->id() == id ? &*found : nullptr;
}

absl::Status CheckLink(const Archive& archive, const pb::Manifest& parent,
                       const pb::Manifest& child) {
  const auto has_start = [&parent](const pb::Span& span) {
    return span.has_base() || FindSpan(parent, span.id()) != nullptr;
  };
  if (parent.cluster() == child.cluster() && parent.as_of() == child.since() &&
      parent.name() < child.name() && std::ranges::all_of(child.spans(), has_start)) {
    return absl::OkStatus();
  }
  return archive.Refuse(sqlstate::kDataCorrupted, parent.name() + kManifestFile,
                        "is not the backup that " + child.name() + " continues");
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
    CO_RETURN_IF_ERROR(CheckLink(*archive, parent, child));
    *chain.add_earlier_files() = parent.catalog();
    chain.mutable_stamps()->MergeFrom(parent.stamps());
    for (const pb::Span& span : parent.spans()) {
      const pb::Span* const later = FindSpan(chain, span.id());
      if (later == nullptr || later->has_base())
        chain.mutable_earlier_files()->MergeFrom(span.files());
    }
    for (pb::Span& span : *chain.mutable_spans()) {
      if (span.has_base()) continue;
      const pb::Span* const older = FindSpan(parent, span.id());
      span.mutable_files()->MergeFrom(older->files());
      span.set_has_base(older->has_base());
    }
    child = std::move(parent);
  }
  co_return chain;
}

}  // namespace sql::backup
