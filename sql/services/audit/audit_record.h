// AuditRecord: one entry of the audit trail, with its stored form and its JSON line.
#ifndef SQL_SERVICES_AUDIT_AUDIT_RECORD_H_
#define SQL_SERVICES_AUDIT_AUDIT_RECORD_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"

namespace sql {

// docs/operate/audit.md explains the fields.
struct AuditRecord {
  std::string event;
  std::string command = {};
  std::vector<std::string> objects = {};
  std::string statement = {};
  std::string detail = {};

  std::string user = {};  // The role that logged in.
  std::string role = {};  // The current user.
  std::string database = {};
  std::string client_address = {};
  std::string application_name = {};
  uint32_t node = 0;
  int32_t process_id = 0;

  // The record has committed with a change, and `time` is their commit timestamp.
  bool of_change = false;
  runtime::Timestamp time = {};
  // These two identify the record. The source is a transaction, or one run of a node.
  std::string source = {};
  uint64_t number = 0;
  // Its rows have the keys of level 4 (audit_rows.h). This is not stored, but follows from a key.
  bool is_spread = false;

  std::string id() const;
  // Removes secrets, and cuts long texts and lists. Each cut leaves a mark.
  void Trim();
};

// The result starts with the pending stamp, which the commit replaces (TX-STAMP).
std::string EncodeAuditRecord(const AuditRecord& record);
// Takes a value that has its stamp.
absl::StatusOr<AuditRecord> DecodeAuditRecord(absl::string_view value);

// Returns one JSON object, without a newline.
std::string AuditLine(const AuditRecord& record);

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_AUDIT_RECORD_H_
