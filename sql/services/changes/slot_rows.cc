#include "sql/services/changes/slot_rows.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/history/holds.h"
#include "sql/engine/migration/commits.h"
#include "sql/services/changes/slot.pb.h"
#include "storage/key_encoding.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

storage::Key SlotKey(const std::string& name) {
  return SystemPrefix(SystemRows::kSlots) + "s" + name;
}

std::string EncodeSlot(const Slot& slot) {
  isochron::sql::SlotRecord out;
  out.set_name(slot.name);
  out.set_plugin(slot.plugin);
  out.set_database(slot.database.value());
  out.set_temporary(slot.temporary);
  out.set_confirmed(slot.confirmed.nanoseconds());
  if (!slot.user) return out.SerializeAsString();
  out.set_lease_end(slot.lease_end.nanoseconds());
  out.mutable_user()->set_node(slot.user->node);
  out.mutable_user()->set_process_id(slot.user->process_id);
  out.mutable_user()->set_connected(slot.user->connected.nanoseconds());
  out.mutable_user()->set_role(slot.user->role);
  if (slot.progress) {
    out.mutable_progress()->set_application_name(slot.progress->application_name);
    out.mutable_progress()->set_sent(slot.progress->sent.nanoseconds());
    out.mutable_progress()->set_replied(slot.progress->replied.nanoseconds());
  }
  return out.SerializeAsString();
}

absl::StatusOr<Slot> DecodeSlot(const std::string& bytes) {
  isochron::sql::SlotRecord in;
  if (!in.ParseFromString(bytes)) return absl::DataLossError("invalid replication slot record");
  Slot slot{in.name(), in.plugin(), ObjectId(in.database()), in.temporary(),
            Timestamp(in.confirmed())};
  slot.lease_end = Timestamp(in.lease_end());
  if (const auto& user = in.user(); in.has_user()) {
    slot.user = {user.node(), user.process_id(), Timestamp(user.connected()), user.role()};
  }
  if (const auto& shown = in.progress(); in.has_progress()) {
    slot.progress = {shown.application_name(), Timestamp(shown.sent()), Timestamp(shown.replied())};
  }
  return slot;
}

Task<absl::Status> EditSlotIn(std::string name, SlotEdit edit, txn::Transaction* transaction) {
  const std::vector<storage::Key> keys = {SlotKey(name)};
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(keys, txn::LockMode::kExclusive));
  std::optional<Slot> slot;
  if (values[0]) {
    CO_ASSIGN_OR_RETURN(slot, DecodeSlot(*values[0]));
  }
  CO_RETURN_IF_ERROR(edit(&slot));
  const std::string hold = "slot " + name;
  if (!slot) {
    CO_RETURN_IF_ERROR(DeleteHold(hold, transaction));
    co_return transaction->Delete(keys[0]);
  }
  CO_RETURN_IF_ERROR(PutHold({hold, "stream", slot->confirmed}, transaction));
  co_return transaction->Put(keys[0], EncodeSlot(*slot));
}

Task<absl::Status> SettleIdentifier(std::string* identifier, txn::Transaction* transaction) {
  const std::vector<storage::Key> keys = {SystemPrefix(SystemRows::kSlots) + "i"};
  CO_ASSIGN_OR_RETURN(const txn::Values values,
                      co_await transaction->Get(keys, txn::LockMode::kExclusive));
  if (!values[0]) co_return transaction->Put(keys[0], *identifier);
  *identifier = *values[0];
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::StatusOr<std::vector<Slot>>> ReadSlots(txn::Gateway* gateway, txn::ReadBound bound) {
  const auto reads = gateway->BeginReadOnly(bound);
  CO_ASSIGN_OR_RETURN(const std::vector<txn::ScannedRow> rows,
                      co_await txn::ReadAllRows(reads.get(), storage::PrefixRange(SlotKey(""))));
  std::vector<Slot> slots;
  for (const txn::ScannedRow& row : rows) {
    CO_ASSIGN_OR_RETURN(slots.emplace_back(), DecodeSlot(row.value));
  }
  co_return slots;
}

Task<absl::Status> EditSlot(txn::Gateway* gateway, std::string name, SlotEdit edit) {
  return RunExactlyOnce(gateway, std::bind_front(&EditSlotIn, std::move(name), std::move(edit)));
}

Task<absl::StatusOr<std::string>> SystemIdentifier(txn::Gateway* gateway, uint64_t drawn) {
  std::string identifier = absl::StrCat(drawn >> 1);  // Clients read it as a signed number.
  CO_RETURN_IF_ERROR(
      co_await RunExactlyOnce(gateway, std::bind_front(&SettleIdentifier, &identifier)));
  co_return identifier;
}

}  // namespace sql::changes
