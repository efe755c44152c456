#include "sql/history/holds.h"

#include <functional>
#include <utility>

#include "sql/catalog/system_scan.h"
#include "sql/history/holds.pb.h"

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
                     .expires = Timestamp(stored.expires())};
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
  return transaction->Put(HoldKey(hold.name), stored.SerializeAsString());
}

absl::Status DeleteHold(const std::string& name, txn::Transaction* transaction) {
  return transaction->Delete(HoldKey(name));
}

Task<absl::Status> SetHold(txn::Gateway* gateway, HistoryHold hold) {
  co_return (co_await gateway->Run(std::bind_front(TrySetHold, &hold))).status();
}

Task<absl::Status> ReleaseHold(txn::Gateway* gateway, std::string name, Timestamp expired_by) {
  co_return (co_await gateway->Run(std::bind_front(TryReleaseHold, &name, expired_by))).status();
}

Task<absl::StatusOr<std::vector<HistoryHold>>> ReadHolds(txn::ReadOnly* snapshot) {
  return DecodeSystemRows(snapshot, SystemRows::kHolds, DecodeHold);
}

}  // namespace sql
