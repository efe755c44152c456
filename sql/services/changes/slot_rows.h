// Replication slots as system rows (docs/formats.md, "Replication slots").
//
// Guarantee: a slot's row and its hold on history change in one transaction (CS-SLOT).
#ifndef SQL_SERVICES_CHANGES_SLOT_ROWS_H_
#define SQL_SERVICES_CHANGES_SLOT_ROWS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/catalog/objects/object.h"
#include "txn/gateway/gateway.h"

namespace sql::changes {

// The session that uses a slot.
struct SlotUser {
  uint32_t node = 0;
  int32_t process_id = 0;
  runtime::Timestamp connected;  // A restarted node gives out the same process ids again.
  std::string role;

  friend bool operator==(const SlotUser&, const SlotUser&) = default;
};

struct Slot {
  std::string name;
  std::string plugin;
  ObjectId database;
  bool temporary = false;        // It ends with its user.
  runtime::Timestamp confirmed;  // The consumer has all transactions up to this timestamp.
  std::optional<SlotUser> user = {};
  runtime::Timestamp lease_end = {};  // From then on, the user counts as gone.

  // What pg_stat_replication shows while the user streams.
  struct Progress {
    std::string application_name;
    runtime::Timestamp sent;
    runtime::Timestamp replied;
  };
  std::optional<Progress> progress = {};
};

// Returns the slots by name.
runtime::Task<absl::StatusOr<std::vector<Slot>>> ReadSlots(txn::Gateway* gateway,
                                                           txn::ReadBound bound);

// Changes, creates or drops a slot. Nullopt stands for none. `edit` may run several times.
using SlotEdit = std::function<absl::Status(std::optional<Slot>* slot)>;
runtime::Task<absl::Status> EditSlot(txn::Gateway* gateway, std::string name, SlotEdit edit);

// Returns the number by which clients tell this cluster from others. The first call stores `drawn`.
runtime::Task<absl::StatusOr<std::string>> SystemIdentifier(txn::Gateway* gateway, uint64_t drawn);

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_SLOT_ROWS_H_
