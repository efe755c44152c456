// The options of the participant, the coordinator and the shard server.
#ifndef TXN_LEADER_SHARD_OPTIONS_H_
#define TXN_LEADER_SHARD_OPTIONS_H_

#include <cstddef>
#include <functional>

#include "runtime/base/time.h"
#include "storage/key_range.h"
#include "txn/calls/group_caller.h"
#include "txn/calls/row_program.h"
#include "txn/kernel/lock_conflict.h"
#include "txn/kernel/options.h"
#include "txn/shard/shard_machine.h"

namespace txn {

struct ParticipantOptions {
  LockTableOptions locks;
  // Prevents deadlocks by wounding younger holders, as all leaders do below level 2 (TX-LOCKS).
  bool wound_wait = false;
  // Formats keys in conflict messages (TX-WHY).
  KeyPrinter print_keys = PrintKeys;
  // Limits on the open transactions, and on the ended ones that are remembered so that late
  // requests do not reopen them.
  size_t transactions_max = 20'000;
  size_t ended_max = 20'000;
  // How long a transaction may send nothing before it loses its locks (TX-ALIVE).
  runtime::Duration silence_max = std::chrono::seconds(10);
  // How long the parts of a transaction without locks are kept (TX-STAGE). They block no reader or
  // writer, and their gateway may only be slow.
  runtime::Duration parts_kept_for() const { return 20 * silence_max; }
  // How far into the future a read guard extends (TX-READ-GUARD). A slower commit aborts, and the
  // read locks of an abandoned commit are held for this time.
  runtime::Duration guard_length = std::chrono::seconds(1);
  // How long a prepared participant waits for the outcome before it asks the coordinator's group,
  // and between repeats.
  runtime::Duration inquire_after = std::chrono::seconds(1);
  // How long a non-urgent outcome may wait to be replicated along with another entry.
  runtime::Duration outcome_delay_max = std::chrono::milliseconds(5);
};

struct CoordinatorOptions {
  // How long to wait for the participants' reports before asking the writers for their votes.
  runtime::Duration reports_max = std::chrono::seconds(1);
  size_t commits_max = 10'000;
  // Limits per participant: outcomes in one message, and messages in flight.
  size_t outcomes_per_message = 256;
  size_t outcome_messages_max = 8;
  // The pause between attempts to reach a participant.
  runtime::Duration resolve_pause = std::chrono::milliseconds(200);
};

struct ShardServerOptions {
  // Called on the shards' loop when a local shard's range changes, so the map can be updated.
  std::function<void(storage::GroupId)> range_changed = {};
  // For the simulator's invariants: called whenever a local replica has applied a commit.
  std::function<void(const TransactionId&, runtime::Timestamp)> committed = {};
  // The keys below this one are the cluster's own records, which a full disk still takes.
  storage::Key records_end = {};
  ShardOptions machine;
  ParticipantOptions participant;
  CoordinatorOptions coordinator;
  GroupCallerOptions calls;
  // Parses the row programs of remote reads. If null, reads with a program are refused.
  RowProgramReader programs = {};
};

}  // namespace txn

#endif  // TXN_LEADER_SHARD_OPTIONS_H_
