#include "sql/engine/liveness/liveness_rows.h"

#include <algorithm>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "storage/coding.h"
#include "storage/key_encoding.h"
#include "truetime/truetime.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

txn::Key LivenessKey(uint64_t incarnation) { return SystemKey(SystemRows::kLiveness, incarnation); }

// Returns the time of the record's last renewal.
absl::StatusOr<Timestamp> DecodeRenewal(const std::string& bytes) {
  storage::Decoder record(bytes);
  const Timestamp renewed(static_cast<int64_t>(record.TakeFixed64()));
  record.TakeFixed32();  // The node.
  RETURN_IF_ERROR(record.Finish("the liveness record of a node"));
  return renewed;
}

Task<absl::Status> DeleteUnlessRenewed(const txn::ScannedRow* row, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({row->key}, txn::LockMode::kExclusive));
  co_return found.front() == row->value ? transaction->Delete(row->key) : absl::OkStatus();
}

}  // namespace

std::string EncodeLeaseMark(const LeaseMark& mark) {
  std::string bytes;
  storage::AppendFixed64(static_cast<uint64_t>(mark.until.nanoseconds()), &bytes);
  if (mark.incarnation != 0) storage::AppendFixed64(mark.incarnation, &bytes);
  return bytes;
}

absl::StatusOr<LeaseMark> DecodeLeaseMark(const std::string& bytes) {
  storage::Decoder record(bytes);
  LeaseMark mark{.until = Timestamp(static_cast<int64_t>(record.TakeFixed64()))};
  if (bytes.size() > sizeof(uint64_t)) mark.incarnation = record.TakeFixed64();
  RETURN_IF_ERROR(record.Finish("a lease"));
  return mark;
}

Task<absl::StatusOr<std::vector<Timestamp>>> ReadLeaseEnds(txn::ReadOnly* snapshot,
                                                           std::vector<LeaseMark> marks,
                                                           LeaseTerms terms) {
  std::vector<Timestamp> ends;
  std::vector<txn::Key> keys;
  for (const LeaseMark& mark : marks) {
    ends.push_back(mark.until);
    if (mark.incarnation != 0) keys.push_back(LivenessKey(mark.incarnation));
  }
  if (keys.empty()) co_return ends;
  CO_ASSIGN_OR_RETURN(const txn::Values records, co_await snapshot->Get(std::move(keys)));
  for (size_t i = 0, next = 0; i < marks.size(); ++i) {
    if (marks[i].incarnation == 0) continue;
    const std::optional<std::string>& record = records[next++];
    if (!record) continue;
    CO_ASSIGN_OR_RETURN(const Timestamp renewed, DecodeRenewal(*record));
    ends[i] = std::max(ends[i], renewed + terms.length);
  }
  co_return ends;
}

Task<absl::StatusOr<bool>> HasLeaseEnded(txn::Gateway* gateway, const truetime::TrueTime* truetime,
                                         LeaseMark mark, LeaseTerms terms) {
  // This time precedes the snapshot, which therefore has every renewal that commits up to it.
  const Timestamp past = truetime->Now().earliest;
  if (!truetime->After(mark.until)) co_return false;
  if (mark.incarnation == 0) co_return true;
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly(txn::ReadBound::Strong());
  CO_ASSIGN_OR_RETURN(const std::vector<Timestamp> ends,
                      co_await ReadLeaseEnds(snapshot.get(), {mark}, terms));
  co_return ends.front() < past;
}

Task<absl::StatusOr<bool>> PutLivenessRecord(uint64_t incarnation, runtime::NodeId node,
                                             Timestamp now, txn::Transaction* transaction) {
  // The lock keeps an earlier renewal with an unknown outcome from committing after this one.
  const txn::Key key = LivenessKey(incarnation);
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({key}, txn::LockMode::kExclusive));
  if (found.front()) {
    CO_ASSIGN_OR_RETURN(const Timestamp renewed, DecodeRenewal(*found.front()));
    now = std::max(now, renewed);
  }
  std::string record;
  storage::AppendFixed64(static_cast<uint64_t>(now.nanoseconds()), &record);
  storage::AppendFixed32(node.value(), &record);
  CO_RETURN_IF_ERROR(transaction->Put(key, std::move(record)));
  co_return !found.front().has_value();
}

Task<absl::Status> DeleteOldLivenessRecords(txn::Gateway* gateway, Timestamp now) {
  const std::unique_ptr<txn::ReadOnly> snapshot = gateway->BeginReadOnly(txn::ReadBound::Strong());
  txn::RangeReader rows(snapshot.get(),
                        {.range = storage::PrefixRange(SystemPrefix(SystemRows::kLiveness))});
  while (!rows.done()) {
    CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> page, co_await rows.Next());
    for (const txn::ScannedRow& row : page) {
      CO_ASSIGN_OR_RETURN(const Timestamp renewed, DecodeRenewal(row.value));
      if (renewed + kLeaseLengthMax >= now) continue;
      const txn::Gateway::Body remove = std::bind_front(DeleteUnlessRenewed, &row);
      CO_RETURN_IF_ERROR((co_await gateway->Run(remove)).status());
    }
  }
  co_return absl::OkStatus();
}

}  // namespace sql
