#include "sql/services/audit/audit_rows.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/kernel/stamp.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

txn::Key FiledAuditPrefix(Timestamp time) {
  return SystemKey(SystemRows::kAuditRecords,
                   static_cast<uint64_t>(std::max<int64_t>(time.nanoseconds(), 0)));
}

txn::Key NewAuditKey(const AuditRecord& record, absl::string_view kind) {
  return absl::StrCat(SystemKey(SystemRows::kNewAuditRecords, record.node),
                      kind.empty() ? record.id() : absl::StrCat(record.source, "=", kind));
}

}  // namespace

absl::Status PutAuditRecord(AuditRecord record, txn::Transaction* transaction,
                            absl::string_view kind) {
  record.Trim();
  record.source = txn::ToText(transaction->id());
  return transaction->Put(NewAuditKey(record, kind), EncodeAuditRecord(record));
}

absl::Status PutTimedAuditRecord(const AuditRecord& record, bool filed,
                                 txn::Transaction* transaction) {
  return transaction->Put(
      filed ? FiledAuditPrefix(record.time) + record.id() : NewAuditKey(record, {}),
      txn::Stamped(EncodeAuditRecord(record), record.time));
}

txn::KeyRange NewAuditRows(std::optional<uint32_t> node) {
  return storage::PrefixRange(node ? SystemKey(SystemRows::kNewAuditRecords, *node)
                                   : SystemPrefix(SystemRows::kNewAuditRecords));
}

txn::KeyRange FiledAuditRows(Timestamp since, Timestamp until) {
  return {FiledAuditPrefix(since), FiledAuditPrefix(until)};
}

Task<absl::Status> ReadAuditRecords(txn::Gateway* gateway, Timestamp since, Timestamp until,
                                    std::function<absl::Status(AuditRecord)> visit) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  const std::vector<txn::KeyRange> ranges = {NewAuditRows(std::nullopt),
                                             FiledAuditRows(since, until)};
  for (const txn::KeyRange& range : ranges) {
    txn::RangeReader rows(snapshot.get(), {.range = range});
    while (!rows.done()) {
      CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
      for (const txn::ScannedRow& row : page) {
        CO_ASSIGN_OR_RETURN(AuditRecord record, DecodeAuditRecord(row.value));
        if (record.time < since || record.time >= until) continue;
        CO_RETURN_IF_ERROR(visit(std::move(record)));
      }
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
