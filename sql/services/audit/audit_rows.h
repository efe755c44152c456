// The rows of the audit trail (docs/formats.md).
//
// A transaction writes a record as a *new row*, under a key that no other transaction writes or
// locks. Once the record is in a node's file, that node moves it among the *filed rows*, which are
// sorted by time. Each move is one transaction, so every snapshot has a record exactly once.
//
// The new row of a *spread* record is in one of the stripes (sql/engine/catalog/stripes.h). Its
// filed row is in one of as many series, so splits can share that load too. All other rows are in
// one series. A record never changes its form, so a repeated write has the same key (AUDIT-SPREAD).
#ifndef SQL_SERVICES_AUDIT_AUDIT_ROWS_H_
#define SQL_SERVICES_AUDIT_AUDIT_ROWS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/services/audit/audit_record.h"
#include "txn/gateway/gateway.h"

namespace sql {

// Writes a new row, which commits with the transaction (AUDIT-ATOMIC). This trims the record, and
// sets its source. It replaces the transaction's earlier record with the same `kind`, unless that
// is empty.
absl::Status PutAuditRecord(AuditRecord record, txn::Transaction* transaction,
                            absl::string_view kind = {});
// Writes a record that has its time and its source already.
absl::Status PutTimedAuditRecord(const AuditRecord& record, bool filed,
                                 txn::Transaction* transaction);

// The new rows of one node, or of all: those that are not spread, and the others.
txn::KeyRange NewAuditRows(std::optional<uint32_t> node);
std::vector<txn::KeyRange> SpreadNewAuditRows(std::optional<uint32_t> node);
// The filed rows from `since` on and before `until`.
std::vector<txn::KeyRange> FiledAuditRows(runtime::Timestamp since, runtime::Timestamp until);

// Visits the records from `since` on and before `until`, in one snapshot and in no order. It stops
// at the first error.
runtime::Task<absl::Status> ReadAuditRecords(txn::Gateway* gateway, runtime::Timestamp since,
                                             runtime::Timestamp until,
                                             std::function<absl::Status(AuditRecord)> visit);

}  // namespace sql

#endif  // SQL_SERVICES_AUDIT_AUDIT_ROWS_H_
