// AuditFiles: a folder with one file of JSON lines for each day, such as 2026-01-31.jsonl.
//
// A file whose sync has failed may lose later lines too. So after an error the day goes on in a
// further file, such as 2026-01-31_1.jsonl.
//
// Concurrency: a value. Its methods block on the disk; one call at a time.
#ifndef SQL_SERVICES_AUDIT_AUDIT_FILES_H_
#define SQL_SERVICES_AUDIT_AUDIT_FILES_H_

#include <functional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/time.h"
#include "runtime/world/world.h"
#include "sql/services/audit/audit_record.h"

namespace sql {

struct AuditFiles {
  // Appends to the file of the day of `now`, in UTC. After OK, the lines are durable. After an
  // error or a crash, some of them may be there, and the last may be incomplete.
  // `after_error` says that the previous call has failed.
  absl::Status Append(const std::vector<AuditRecord>& records, runtime::Timestamp now,
                      bool after_error = false) const;
  // Removes the files of the days before that of `time`.
  absl::Status RemoveBefore(runtime::Timestamp time) const;

  leveldb::Env* files;
  std::string folder;
  // Creates the folder so that no other user can enter it. If it is null, `files` creates it.
  std::function<absl::Status(const std::string&)> make_folder;
};

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_AUDIT_FILES_H_
