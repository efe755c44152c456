#include "sql/audit/audit_files.h"

#include <leveldb/env.h>

#include <cstdint>
#include <memory>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/time/time.h"
#include "runtime/status_macros.h"
#include "storage/file_names.h"
#include "storage/store/whole_file.h"

namespace sql {
namespace {

std::string AuditFileName(runtime::Timestamp time) {
  return absl::FormatTime("%Y-%m-%d.jsonl", absl::FromUnixNanos(time.nanoseconds()),
                          absl::UTCTimeZone());
}

absl::Status OfAuditFile(const leveldb::Status& status) {
  return status.ok() ? absl::OkStatus() : absl::UnavailableError(status.ToString());
}

absl::StatusOr<bool> EndsWithinLine(leveldb::Env* files, const std::string& path) {
  uint64_t size = 0;
  RETURN_IF_ERROR(OfAuditFile(files->GetFileSize(path, &size)));
  if (size == 0) return false;
  leveldb::RandomAccessFile* opened = nullptr;
  RETURN_IF_ERROR(OfAuditFile(files->NewRandomAccessFile(path, &opened)));
  const std::unique_ptr<leveldb::RandomAccessFile> file(opened);
  char buffer = 0;
  leveldb::Slice last;
  RETURN_IF_ERROR(OfAuditFile(file->Read(size - 1, 1, &last, &buffer)));
  return last != leveldb::Slice("\n");
}

}  // namespace

absl::Status AuditFiles::Append(const std::vector<AuditRecord>& records,
                                runtime::Timestamp now) const {
  const std::string path = absl::StrCat(folder, "/", AuditFileName(now));
  const bool is_new = !storage::FileExists(files, path);
  std::string lines;
  if (is_new) {
    RETURN_IF_ERROR(make_folder ? make_folder(folder) : storage::MakeDirectory(files, folder));
  } else {
    ASSIGN_OR_RETURN(const bool torn, EndsWithinLine(files, path));
    if (torn) lines = "\n";
  }
  for (const AuditRecord& record : records) absl::StrAppend(&lines, AuditLine(record), "\n");
  leveldb::WritableFile* opened = nullptr;
  RETURN_IF_ERROR(OfAuditFile(files->NewAppendableFile(path, &opened)));
  const std::unique_ptr<leveldb::WritableFile> file(opened);
  if (is_new) RETURN_IF_ERROR(storage::SyncDirectory(files, folder));
  RETURN_IF_ERROR(OfAuditFile(file->Append(lines)));
  RETURN_IF_ERROR(OfAuditFile(file->Sync()));
  return OfAuditFile(file->Close());
}

absl::Status AuditFiles::RemoveBefore(runtime::Timestamp time) const {
  if (!storage::FileExists(files, folder)) return absl::OkStatus();
  const std::string first = AuditFileName(time);
  ASSIGN_OR_RETURN(const std::vector<std::string> names, storage::ListNames(files, folder));
  for (const std::string& name : names) {
    if (name.size() == first.size() && name.ends_with(".jsonl") && name < first)
      RETURN_IF_ERROR(storage::RemoveDurably(files, folder, name));
  }
  return absl::OkStatus();
}

}  // namespace sql
