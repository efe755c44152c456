#include "sql/services/audit/audit_rows.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/stripes.h"
#include "storage/key_encoding.h"
#include "txn/gateway/first_error.h"
#include "txn/gateway/snapshots/range_reader.h"
#include "txn/kernel/stamp.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// Returns the 8 bytes that a system key has for this number.
std::string AuditKeyNumber(uint64_t number) {
  return SystemKey(SystemRows::kAuditRecords, number)
      .substr(SystemPrefix(SystemRows::kAuditRecords).size());
}

// `series` is that of a spread record. Its byte is above the first byte of every time.
txn::Key FiledAuditPrefix(std::optional<uint32_t> series, Timestamp time) {
  txn::Key prefix = SystemPrefix(SystemRows::kAuditRecords);
  if (series) prefix.push_back(static_cast<char>(0x80 + *series));
  return prefix + AuditKeyNumber(static_cast<uint64_t>(std::max<int64_t>(time.nanoseconds(), 0)));
}

// A node moves its rows in batches, and each batch goes to one series.
txn::Key FiledAuditKey(const AuditRecord& record) {
  const auto series = record.is_spread ? std::optional(record.node % kStripes) : std::nullopt;
  return FiledAuditPrefix(series, record.time) + record.id();
}

txn::Key NewAuditPrefix(std::optional<uint32_t> stripe, std::optional<uint32_t> node) {
  const txn::Key prefix = stripe ? StripePrefix(*stripe, Striped::kNewAuditRecords)
                                 : SystemPrefix(SystemRows::kNewAuditRecords);
  return node ? prefix + AuditKeyNumber(*node) : prefix;
}

txn::Key NewAuditKey(const AuditRecord& record, absl::string_view kind) {
  const auto stripe = record.is_spread ? std::optional(StripeFor(record.source)) : std::nullopt;
  return absl::StrCat(NewAuditPrefix(stripe, record.node),
                      kind.empty() ? record.id() : absl::StrCat(record.source, "=", kind));
}

Task<absl::Status> VisitAuditRows(txn::ReadOnly* snapshot, txn::KeyRange range,
                                  const std::function<absl::Status(AuditRecord)>* visit) {
  for (txn::RangeReader rows(snapshot, {.range = std::move(range)}); !rows.done();) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(AuditRecord record, DecodeAuditRecord(row.value));
      CO_RETURN_IF_ERROR((*visit)(std::move(record)));
    }
  }
  co_return absl::OkStatus();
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
  return transaction->Put(filed ? FiledAuditKey(record) : NewAuditKey(record, {}),
                          txn::Stamped(EncodeAuditRecord(record), record.time));
}

txn::KeyRange NewAuditRows(std::optional<uint32_t> node) {
  return storage::PrefixRange(NewAuditPrefix(std::nullopt, node));
}

std::vector<txn::KeyRange> SpreadNewAuditRows(std::optional<uint32_t> node) {
  std::vector<txn::KeyRange> ranges;
  ranges.reserve(kStripes);
  for (uint32_t stripe = 0; stripe < kStripes; ++stripe)
    ranges.push_back(storage::PrefixRange(NewAuditPrefix(stripe, node)));
  return ranges;
}

std::vector<txn::KeyRange> FiledAuditRows(Timestamp since, Timestamp until) {
  std::vector<txn::KeyRange> ranges = {
      {FiledAuditPrefix(std::nullopt, since), FiledAuditPrefix(std::nullopt, until)}};
  for (uint32_t series = 0; series < kStripes; ++series)
    ranges.push_back({FiledAuditPrefix(series, since), FiledAuditPrefix(series, until)});
  return ranges;
}

Task<absl::Status> ReadAuditRecords(txn::Gateway* gateway, Timestamp since, Timestamp until,
                                    std::function<absl::Status(AuditRecord)> visit) {
  absl::Status visited;
  const std::function<absl::Status(AuditRecord)> visit_in_time = [&](AuditRecord record) {
    if (visited.ok() && record.time >= since && record.time < until)
      visited = visit(std::move(record));
    return visited;
  };
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly({});
  // The first read chooses the timestamp, so it runs alone.
  CO_RETURN_IF_ERROR(
      co_await VisitAuditRows(snapshot.get(), NewAuditRows(std::nullopt), &visit_in_time));
  std::vector<txn::KeyRange> ranges = FiledAuditRows(since, until);
  for (txn::KeyRange& range : SpreadNewAuditRows(std::nullopt)) ranges.push_back(std::move(range));
  std::vector<Task<absl::Status>> reads;
  reads.reserve(ranges.size());
  for (txn::KeyRange& range : ranges)
    reads.push_back(VisitAuditRows(snapshot.get(), std::move(range), &visit_in_time));
  co_return co_await txn::AllOrFirstError(std::move(reads));
}

}  // namespace sql
