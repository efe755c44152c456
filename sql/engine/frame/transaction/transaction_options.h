// SqlTransactionOptions: what is fixed when an attempt of an SQL transaction is made.
#ifndef SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_OPTIONS_H_
#define SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_OPTIONS_H_

#include <optional>
#include <vector>

#include "runtime/base/time.h"
#include "sql/engine/frame/transaction/read_time.h"
#include "sql/engine/plan/trees/isolation.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/timeline.h"

namespace sql {

class HeldLocks;
class Route;
struct SessionRecord;
class Settings;
struct StatementTally;
class StepInputs;

struct SqlTransactionOptions {
  bool read_only = false;
  ReadTime time = {};  // Applies only to a read-only transaction.
  const std::vector<runtime::NodeId>* neighbours = nullptr;  // Must be set if `time` is bounded.
  Isolation isolation = Isolation::kSerializable;
  bool one_query = false;  // If read-only, the transaction needs just one snapshot at any level.
  // A read-only transaction may write temporary tables. In place of SERIALIZABLE it then runs at
  // REPEATABLE READ, which reads the same snapshot, and no other session sees those tables.
  bool writes_temporary = false;
  // At SERIALIZABLE, the plain reads of a block may defer their locks, and give way (TX-DEFER,
  // TX-GIVE-WAY).
  bool of_block = false;
  // From SET TRANSACTION SNAPSHOT. A read-only transaction has it in `time` too.
  std::optional<runtime::Timestamp> imported = {};
  // Carries the age across retries (TX-LOCKS). The transaction inherits an age stored here, and
  // stores its own if it is aborted. If null, it starts as the youngest transaction.
  std::optional<txn::Age>* lost_age = nullptr;
  // If not null, receives the timeline of a read-write transaction's commit.
  std::vector<txn::TimelineStep>* timeline = nullptr;
  // If not null, learns of the commit or the abort of a read-write transaction.
  StatementTally* tally = nullptr;
  // If not null, holds the transaction's id while it has one, for the session views.
  std::optional<txn::TransactionId>* shown_id = nullptr;
  // If not null, the session that the error of a deadlock names for this transaction.
  const SessionRecord* session = nullptr;
  // If not null, writes commit only while these advisory locks are held.
  const HeldLocks* advisory_locks = nullptr;
  // If not null, the time that the statement's aborted attempts have waited for locks. It counts
  // against lock_timeout, which would otherwise start anew with each attempt.
  runtime::Duration* lock_waited = nullptr;
  // If not null, sees the keys that plans use. The transaction is the statement's own.
  Route* route = nullptr;
  std::optional<txn::Delegation> delegation = {};  // Set if the statement was forwarded.
  // If not null, counts the values that the statements draw, for LockMarks and TX-DRAW.
  const StepInputs* inputs = nullptr;
  // If not null, names the shortcuts that are off when the transaction begins.
  const Settings* settings = nullptr;

  // The level at which the transaction runs.
  Isolation level() const {
    const Isolation served = Served(isolation);
    return writes_temporary && served == Isolation::kSerializable ? Isolation::kRepeatableRead
                                                                  : served;
  }
  // Whether the transaction is a single snapshot that can take no lock.
  bool is_snapshot() const {
    return read_only && (level() == Isolation::kSerializable || one_query || time.is_past());
  }
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_TRANSACTION_TRANSACTION_OPTIONS_H_
