#include "sql/services/backup/expiry.h"

#include <algorithm>
#include <cstddef>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/services/backup/inspection.h"

namespace sql::backup {

using runtime::Task;

namespace {

// Whether the backup `first` is finished, and no later one has an older parent. An increment that
// runs beside a full backup continues the chain before it.
Task<absl::StatusOr<bool>> NeedNothingOlder(Archive* archive, const std::vector<BackupName>* names,
                                            size_t first) {
  for (size_t i = first; i < names->size(); ++i) {
    const std::string& name = (*names)[i].text;
    auto manifest = co_await ReadIfFinished(archive, name);
    if (manifest.ok() && !manifest->has_value()) {
      if (i == first) co_return false;
      manifest = co_await archive->ReadManifest(name + kUnfinishedFile);
    }
    if (IsFaultOfFile(manifest.status())) continue;
    CO_RETURN_IF_ERROR(manifest.status());
    const std::string& parent = (*manifest)->parent();
    if (!parent.empty() && parent < (*names)[first].text) co_return false;
  }
  co_return true;
}

Task<absl::StatusOr<bool>> AreAllUnfinished(Archive* archive,
                                            const std::vector<std::string>* names) {
  for (const std::string& name : *names) {
    const auto manifest = co_await ReadIfFinished(archive, name);
    if (!manifest.ok() && !IsFaultOfFile(manifest.status())) co_return manifest.status();
    if (!manifest.ok() || manifest->has_value()) co_return false;
  }
  co_return true;
}

// Reads a chain that is to replace older backups. If it is damaged, those before it stay.
Task<absl::Status> SpareUnlessIntact(Archive* archive, std::string name, Expired* expired) {
  const auto is_older = [&name](const std::string& other) { return other < name; };
  if (std::ranges::none_of(expired->names, is_older)) co_return absl::OkStatus();
  const absl::Status intact = co_await CheckChain(archive, name, Reading::kAll);
  if (!IsFaultOfFile(intact)) co_return intact;
  std::erase_if(expired->names, is_older);
  expired->obstacle.Update(intact);
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<Expired>> FindExpired(Archive* archive, runtime::Timestamp kept,
                                          const pb::Manifest* newest) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  Expired expired;
  for (size_t first = names.size(); first-- > 1 && expired.names.empty();) {
    if (!names[first].full || names[first].as_of > kept) continue;
    for (size_t i = first; i-- > 0;) {
      const std::string& name = names[i].text;
      const auto has = [&name](const pb::LastCopy& copy) {
        return copy.first() <= name && name <= copy.last();
      };
      if (std::ranges::none_of(newest->last_copies(), has)) expired.names.push_back(name);
    }
    if (expired.names.empty()) break;
    CO_ASSIGN_OR_RETURN(const bool enough, co_await NeedNothingOlder(archive, &names, first));
    if (!enough) expired.names.clear();
    CO_ASSIGN_OR_RETURN(const bool worthless, co_await AreAllUnfinished(archive, &expired.names));
    if (worthless) continue;
    // A key that may not delete would otherwise cost a reading of the full backup in each job.
    CO_RETURN_IF_ERROR(co_await archive->Delete("isochron-probe/probe"));
    CO_RETURN_IF_ERROR(co_await SpareUnlessIntact(archive, names[first].text, &expired));
    for (const pb::LastCopy& copy : newest->last_copies())
      CO_RETURN_IF_ERROR(co_await SpareUnlessIntact(archive, copy.last(), &expired));
  }
  co_return expired;
}

Task<absl::Status> EmptyBackup(Archive* archive, std::string name) {
  const pb::Manifest empty;
  // A full place takes no mark, and needs the deletion most.
  const absl::Status marked = co_await archive->WriteManifest(name + kUnfinishedFile, &empty);
  if (!IsFaultOfFile(marked)) CO_RETURN_IF_ERROR(marked);
  CO_RETURN_IF_ERROR(co_await archive->Delete(name + kManifestFile));
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> files, co_await archive->List(name));
  for (const std::string& file : files) {
    if ("/" + file == kUnfinishedFile) continue;
    CO_RETURN_IF_ERROR(co_await archive->Delete(absl::StrCat(name, "/", file)));
  }
  co_return absl::OkStatus();
}

}  // namespace sql::backup
