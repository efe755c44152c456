#include "sql/services/audit/audit_files.h"

#include <leveldb/env.h>

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "runtime/base/status_macros.h"
#include "storage/file_names.h"
#include "storage/store/guards/whole_file.h"

namespace sql {
namespace {

std::string AuditDay(runtime::Timestamp time) {
  return absl::FormatTime("%Y-%m-%d", absl::FromUnixNanos(time.nanoseconds()), absl::UTCTimeZone());
}

// The files of a day are numbered from 0.
std::string AuditPath(const std::string& folder, const std::string& day, int number) {
  return absl::StrCat(folder, "/", day, number == 0 ? "" : absl::StrCat("_", number), ".jsonl");
}

bool IsAuditFile(const std::string& name, size_t day_bytes) {
  return name.size() > day_bytes && name.ends_with(".jsonl") &&
         (name.substr(day_bytes) == ".jsonl" || name[day_bytes] == '_');
}

absl::Status OfAuditFile(const leveldb::Status& status) {
  return status.ok() ? absl::OkStatus() : absl::UnavailableError(status.ToString());
}

absl::StatusOr<bool> EndsWithinLine(leveldb::Env* files, const std::string& path, uint64_t size) {
  if (size == 0) return false;
  leveldb::RandomAccessFile* opened = nullptr;
  RETURN_IF_ERROR(OfAuditFile(files->NewRandomAccessFile(path, &opened)));
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  char buffer = 0;
  leveldb::Slice last;
  RETURN_IF_ERROR(OfAuditFile(file->Read(size - 1, 1, &last, &buffer)));
  return last != leveldb::Slice("\n");
}

absl::Status AppendLines(const AuditFiles& to, const std::string& path, uint64_t size,
                         const std::vector<AuditRecord>& records) {
  ASSIGN_OR_RETURN(const bool torn, EndsWithinLine(to.files, path, size));
  std::string lines = torn ? "\n" : "";
  for (const AuditRecord& record : records) absl::StrAppend(&lines, AuditLine(record), "\n");
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(OfAuditFile(to.files->NewAppendableFile(path, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  if (size == 0) RETURN_IF_ERROR(storage::SyncDirectory(to.files, to.folder));
  RETURN_IF_ERROR(OfAuditFile(file->Append(lines)));
  RETURN_IF_ERROR(OfAuditFile(file->Sync()));
  return OfAuditFile(file->Close());
}

// Tries to put a new, empty file at `path`.
void StartAnew(leveldb::Env* files, const std::string& path) {
  if (storage::FileExists(files, path) && !files->RemoveFile(path).ok()) return;
  leveldb::WritableFile* opened = nullptr;
  if (!files->NewAppendableFile(path, &opened).ok()) return;
  const std::unique_ptr<leveldb::WritableFile> file(opened);
}

}  // namespace

absl::Status AuditFiles::Append(const std::vector<AuditRecord>& records, runtime::Timestamp now,
                                bool after_error) const {
  const std::string day = AuditDay(now);
  int number = 0;
  while (storage::FileExists(files, AuditPath(folder, day, number + 1))) ++number;
  uint64_t size = 0;
  if (const std::string last = AuditPath(folder, day, number); storage::FileExists(files, last)) {
    RETURN_IF_ERROR(OfAuditFile(files->GetFileSize(last, &size)));
  } else {
    RETURN_IF_ERROR(make_folder ? make_folder(folder) : storage::MakeDirectory(files, folder));
  }
  if (after_error && size > 0) {
    ++number;
    size = 0;
  }
  absl::Status appended = AppendLines(*this, AuditPath(folder, day, number), size, records);
  // The empty file also keeps a restarted node from the failed one. A failed file without earlier
  // lines is replaced, so a disk that keeps failing does not fill the folder.
  if (!appended.ok()) StartAnew(files, AuditPath(folder, day, size > 0 ? number + 1 : number));
  return appended;
}

absl::Status AuditFiles::RemoveBefore(runtime::Timestamp time) const {
  if (!storage::FileExists(files, folder)) return absl::OkStatus();
  const std::string first = AuditDay(time);
  ASSIGN_OR_RETURN(const std::vector<std::string> names, storage::ListNames(files, folder));
  for (const std::string& name : names) {
    if (IsAuditFile(name, first.size()) && name < first)
      RETURN_IF_ERROR(storage::RemoveDurably(files, folder, name));
  }
  return absl::OkStatus();
}

}  // namespace sql
