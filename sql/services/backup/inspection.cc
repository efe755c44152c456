#include "sql/services/backup/inspection.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <ranges>
#include <set>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/release.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/types/error.h"
#include "sql/services/backup/system_rows.h"

namespace sql::backup {

using runtime::Task;
using runtime::Timestamp;

namespace {

constexpr char kDamageNote[] = ".damaged";

std::vector<const pb::File*> FilesOfManifest(const pb::Manifest& manifest) {
  std::vector<const pb::File*> files = {&manifest.catalog()};
  for (const pb::Span& span : manifest.spans()) {
    for (const pb::File& file : span.files()) files.push_back(&file);
  }
  for (const pb::File& file : manifest.earlier_files()) files.push_back(&file);
  return files;
}

const runtime::ListedFile* FindListed(const std::vector<runtime::ListedFile>& listing,
                                      const std::string& name) {
  const auto found = std::ranges::lower_bound(listing, name, {}, &runtime::ListedFile::name);
  return found != listing.end() && found->name == name ? &*found : nullptr;
}

Task<void> WriteDamageNote(Archive* archive, const pb::File* file, absl::Status error) {
  // A missing file needs no note.
  if (HasState(error, sqlstate::kUndefinedFile)) co_return;
  const pb::Manifest empty;
  // The caller reports the damage, also if the place takes no writes.
  (co_await archive->WriteManifest(NameOfFile(*file) + kDamageNote, &empty)).IgnoreError();
}

// Returns why the backup is not whole, or OK.
// `earlier` has the backups before this one. `last` is the manifest that was read last.
Task<absl::Status> InspectOne(Archive* archive, const std::vector<InspectedBackup>* earlier,
                              pb::Manifest* last, InspectedBackup* backup) {
  CO_ASSIGN_OR_RETURN(auto manifest, co_await ReadIfFinished(archive, backup->name.text));
  backup->finished = manifest.has_value();
  if (!manifest) co_return absl::OkStatus();
  backup->summary = Summarize(*manifest, archive->place());
  pb::Manifest parent = std::exchange(*last, *std::move(manifest));
  if (last->level() > runtime::NumberOf(runtime::kNewestLevel)) {
    co_return archive->Refuse(sqlstate::kInvalidParameter, last->name() + kManifestFile,
                              "was written by a later release");
  }
  CO_RETURN_IF_ERROR((co_await LookUpFiles(archive, last)).status());
  if (last->parent().empty()) co_return absl::OkStatus();
  if (parent.name() != last->parent()) {
    CO_ASSIGN_OR_RETURN(parent, co_await archive->ReadManifest(last->parent() + kManifestFile));
  }
  CO_RETURN_IF_ERROR(CheckLink(*archive, parent, *last));
  for (const InspectedBackup& each : std::views::reverse(*earlier)) {
    if (each.name.text == parent.name() && each.finished) co_return each.problem;
  }
  // The parent has finished during the inspection.
  co_return co_await CheckChain(archive, parent.name(), Reading::kNone);
}

Task<absl::StatusOr<pb::Manifest>> FindNewestBackup(Archive* archive,
                                                    const std::vector<BackupName>* names) {
  for (const BackupName& name : std::views::reverse(*names)) {
    CO_ASSIGN_OR_RETURN(auto manifest, co_await ReadIfFinished(archive, name.text));
    if (manifest) co_return *std::move(manifest);
  }
  if (names->empty()) {
    co_return SqlError(sqlstate::kUndefinedFile,
                       absl::StrCat("\"", NameOfPlace(archive->place()),
                                    "\" has no backup: no folder in it has a MANIFEST"));
  }
  co_return archive->Refuse(sqlstate::kUndefinedFile, names->back().text + kManifestFile,
                            "is missing: the backup is unfinished");
}

}  // namespace

uint64_t NumberOfHash(absl::string_view hash) {
  uint64_t number = 0;
  for (const char byte : hash.substr(0, sizeof(number)))
    number = number << 8 | static_cast<uint8_t>(byte);
  return number;
}

Task<absl::StatusOr<std::vector<FoundFile>>> LookUpFiles(Archive* archive,
                                                         const pb::Manifest* manifest) {
  std::map<std::string, std::vector<const pb::File*>> folders;
  for (const pb::File* file : FilesOfManifest(*manifest)) folders[file->folder()].push_back(file);
  std::vector<FoundFile> found;
  for (const auto& [folder, files] : folders) {
    CO_ASSIGN_OR_RETURN(const auto listing, co_await archive->ListFiles(folder));
    if (FindListed(listing, std::string(kDoubtedFile).substr(1)) != nullptr)
      co_return RefuseDoubted(*archive, folder);
    for (const pb::File* file : files) {
      const std::string name = NameOfFile(*file);
      const runtime::ListedFile* const entry = FindListed(listing, name.substr(folder.size() + 1));
      if (entry == nullptr) co_return archive->Refuse(sqlstate::kUndefinedFile, name, "is missing");
      if (entry->bytes.value_or(file->bytes()) != file->bytes() ||
          FindListed(listing, entry->name + kDamageNote) != nullptr)
        CO_RETURN_IF_ERROR((co_await archive->ReadData(file)).status());
      found.push_back({file, NumberOfHash(Sha256(name + entry->stamp))});
    }
  }
  co_return found;
}

Task<absl::Status> ReadOrNoteDamage(Archive* archive, const pb::File* file) {
  const absl::Status read = (co_await archive->ReadData(file)).status();
  if (IsFaultOfFile(read)) co_await WriteDamageNote(archive, file, read);
  co_return read;
}

absl::Status RefuseDoubted(const Archive& archive, const std::string& name) {
  return archive.Refuse(sqlstate::kDataCorrupted, name + kDoubtedFile,
                        "says that this backup may lack changes: a later full backup found other "
                        "rows in the tables than its chain has");
}

Task<absl::Status> CheckChain(Archive* archive, std::string name, Reading reading) {
  CO_ASSIGN_OR_RETURN(const pb::Manifest chain, co_await ReadChain(archive, std::move(name)));
  CO_ASSIGN_OR_RETURN(const std::vector<FoundFile> files, co_await LookUpFiles(archive, &chain));
  if (reading == Reading::kNone) co_return absl::OkStatus();
  for (const FoundFile& found : files)
    CO_RETURN_IF_ERROR(co_await ReadOrNoteDamage(archive, found.file));
  co_return absl::OkStatus();
}

Task<void> NoteDamage(Archive* archive, const pb::Manifest* manifest, absl::Status error) {
  for (const pb::File* file : FilesOfManifest(*manifest)) {
    if (absl::StrContains(error.message(), NameOfFile(*file)))
      co_await WriteDamageNote(archive, file, error);
  }
}

Task<absl::StatusOr<std::vector<InspectedBackup>>> InspectBackups(Archive* archive) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  std::vector<InspectedBackup> backups;
  pb::Manifest last;
  for (const BackupName& name : names) {
    InspectedBackup backup{name};
    backup.problem = co_await InspectOne(archive, &backups, &last, &backup);
    if (!IsLastingFault(backup.problem)) CO_RETURN_IF_ERROR(backup.problem);
    backups.push_back(std::move(backup));
  }
  co_return backups;
}

Task<absl::StatusOr<pb::Manifest>> FindBackup(Archive* archive, std::optional<Timestamp> as_of) {
  CO_ASSIGN_OR_RETURN(const std::vector<BackupName> names, co_await ListBackups(archive));
  if (!as_of) co_return co_await FindNewestBackup(archive, &names);
  const auto uncovered = [&](absl::string_view nearest, int64_t time) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("no backup in \"", NameOfPlace(archive->place()), "\" covers ",
                                 ExactText(*as_of), ": ", nearest, ExactText(Timestamp(time))));
  };
  std::optional<pb::Manifest> broken;  // It may still have the tables that are asked for.
  absl::Status unreadable;
  std::set<int64_t> later_starts;
  for (const BackupName& name : names) {
    if (name.as_of < *as_of) continue;
    auto read = co_await ReadIfFinished(archive, name.text);
    if (!read.ok() && !IsFaultOfFile(read.status())) co_return read.status();
    if (later_starts.empty()) unreadable.Update(read.status());
    if (!read.ok() || !read->has_value()) continue;
    pb::Manifest& manifest = **read;
    // A timestamptz, as in isochron.backups, lacks the nanoseconds.
    if (Timestamp(manifest.since()) > *as_of &&
        manifest.since() / 1000 * 1000 != as_of->nanoseconds()) {
      later_starts.insert(manifest.since());
      continue;
    }
    const absl::Status whole = co_await CheckChain(archive, name.text, Reading::kNone);
    if (whole.ok()) co_return std::move(manifest);
    if (!IsFaultOfFile(whole)) co_return whole;
    if (!broken) broken = std::move(manifest);
  }
  if (broken) co_return *std::move(broken);
  CO_RETURN_IF_ERROR(unreadable);
  if (!later_starts.empty()) co_return uncovered("the next one starts at ", *later_starts.begin());
  CO_ASSIGN_OR_RETURN(const pb::Manifest newest, co_await FindNewestBackup(archive, &names));
  co_return uncovered("the last one ends at ", newest.as_of());
}

Task<absl::StatusOr<std::vector<std::vector<std::string>>>> ListPlace(Archive* archive) {
  archive->DoubtUnreadableFiles();
  CO_ASSIGN_OR_RETURN(const std::vector<InspectedBackup> backups, co_await InspectBackups(archive));
  std::vector<std::vector<std::string>> rows;
  rows.reserve(backups.size());
  for (const InspectedBackup& backup : backups) {
    const char* state = backup.finished ? "whole" : "unfinished";
    if (!backup.problem.ok()) state = IsFaultOfFile(backup.problem) ? "broken" : "unreadable";
    const pb::Summary summary = backup.summary.value_or(pb::Summary());
    const Timestamp since = summary.has_since() ? Timestamp(summary.since()) : backup.name.as_of;
    rows.push_back({backup.name.text, state, summary.scope(),
                    backup.summary ? ExactText(since) : "", ExactText(backup.name.as_of),
                    backup.summary ? absl::StrCat(summary.bytes()) : "",
                    std::string(backup.problem.message())});
  }
  co_return rows;
}

}  // namespace sql::backup
