// SlotKeeper: a node's background work on replication slots. It exports their lag, renews the
// temporary slots of the node's sessions, and drops the slots whose session or database is gone.
//
// Owner:       the primary Database, which outlives it.
// Concurrency: that Database's loop.
#ifndef SQL_SERVICES_CHANGES_SLOT_KEEPER_H_
#define SQL_SERVICES_CHANGES_SLOT_KEEPER_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/status.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/shared/services.h"
#include "sql/services/changes/slot_rows.h"

namespace sql::changes {

// How long after its last renewal the user of a slot counts as gone.
inline runtime::Duration LeaseLengthOf(const Slot& slot) {
  return std::chrono::seconds(slot.temporary ? 60 : 5);
}

// What a node knows at one moment about which users of slots still exist.
struct SlotUsers {
  static runtime::Task<SlotUsers> Find(LoopShared* database);
  // If the slot's user is gone, frees the slot, or removes a temporary one.
  void ForgetIfGone(std::optional<Slot>* slot) const;

  uint32_t node;
  runtime::Timestamp now;
  std::vector<SessionRecord> sessions;
};

class SlotKeeper final : public BackgroundWork {
 public:
  explicit SlotKeeper(LoopShared* database);
  runtime::Task<void> Close() override { return scope_.Close(); }

 private:
  runtime::Task<void> Run();
  runtime::Task<absl::Status> Inspect();
  runtime::Task<absl::Status> Tend(Slot seen);

  LoopShared& database_;
  runtime::Gauge& lag_;
  std::optional<runtime::Timestamp> slowest_;  // The lowest confirmed position, when last read.
  runtime::TaskScope scope_{runtime::Executor::Current()};
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_SLOT_KEEPER_H_
