#include "sql/engine/history/holds.h"

#include <functional>
#include <utility>

#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/system_scan.h"
#include "sql/engine/history/holds.pb.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

txn::Key HoldKey(const std::string& name) { return SystemPrefix(SystemRows::kHolds) + name; }

absl::StatusOr<HistoryHold> DecodeHold(const std::string& bytes) {
  isochron::sql::StoredHold stored;
  if (!stored.ParseFromString(bytes)) return absl::DataLossError("a hold on history is damaged");
  return HistoryHold{.name = stored.name(),
                     .kind = stored.kind(),
                     .at = Timestamp(stored.at()),
                     .expires = Timestamp(stored.expires()),
                     .incarnation = stored.incarnation()};
}

Task<absl::Status> TrySetHold(const HistoryHold* hold, txn::Transaction* transaction) {
  co_return PutHold(*hold, transaction);
}

Task<absl::Status> TryReleaseHold(const std::string* name, Timestamp expired_by,
                                  txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const txn::Values found,
                      co_await transaction->Get({HoldKey(*name)}, txn::LockMode::kExclusive));
  if (!found.front()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const HistoryHold hold, DecodeHold(*found.front()));
  co_return hold.expires <= expired_by ? DeleteHold(*name, transaction) : absl::OkStatus();
}

}  // namespace

absl::Status PutHold(const HistoryHold& hold, txn::Transaction* transaction) {
  isochron::sql::StoredHold stored;
  stored.set_name(hold.name);
  stored.set_kind(hold.kind);
  stored.set_at(hold.at.nanoseconds());
  stored.set_expires(hold.expires.nanoseconds());
  stored.set_incarnation(hold.incarnation);
  return transaction->Put(HoldKey(hold.name), stored.SerializeAsString());
}

absl::Status DeleteHold(const std::string& name, txn::Transaction* transaction) {
  return transaction->Delete(HoldKey(name));
}

Task<absl::Status> PutLeasedHold(HistoryHold hold, LeaseMark mark, txn::Transaction* transaction) {
  CO_RETURN_IF_ERROR(
      (co_await transaction->Get({HoldKey(hold.name)}, txn::LockMode::kExclusive)).status());
  hold.expires = mark.until;
  hold.incarnation = mark.incarnation;
  co_return PutHold(hold, transaction);
}

Task<absl::Status> SetHold(txn::Gateway* gateway, HistoryHold hold) {
  co_return (co_await gateway->Run(std::bind_front(TrySetHold, &hold))).status();
}

Task<absl::Status> ReleaseHold(txn::Gateway* gateway, std::string name, Timestamp expired_by) {
  co_return (co_await gateway->Run(std::bind_front(TryReleaseHold, &name, expired_by))).status();
}

Task<absl::StatusOr<std::vector<HistoryHold>>> ReadHolds(txn::ReadOnly* snapshot) {
  CO_ASSIGN_OR_RETURN(std::vector<HistoryHold> holds,
                      co_await DecodeSystemRows(snapshot, SystemRows::kHolds, DecodeHold));
  std::vector<LeaseMark> marks;
  marks.reserve(holds.size());
  for (const HistoryHold& hold : holds) marks.push_back({hold.expires, hold.incarnation});
  CO_ASSIGN_OR_RETURN(const std::vector<Timestamp> ends,
                      co_await ReadLeaseEnds(snapshot, std::move(marks), kNodeHoldTerms));
  for (size_t i = 0; i < holds.size(); ++i) holds[i].expires = ends[i];
  co_return holds;
}

}  // namespace sql
