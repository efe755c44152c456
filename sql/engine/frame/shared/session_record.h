// SessionRecord: what a session shows of itself to the other sessions of its node.
#ifndef SQL_ENGINE_FRAME_SHARED_SESSION_RECORD_H_
#define SQL_ENGINE_FRAME_SHARED_SESSION_RECORD_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/time.h"
#include "sql/engine/migration/index_progress.h"
#include "txn/kernel/transaction_id.h"

namespace sql {

// A session's entry in pg_stat_progress_copy.
struct CopyProgress {
  bool running = false;
  bool from = false;
  int64_t relation = 0;
  int64_t bytes = 0;
  int64_t rows = 0;
};

// A lock of LOCK TABLE, as pg_locks shows it.
struct ShownTableLock {
  int64_t database = 0;
  int64_t relation = 0;
  std::string mode;  // Such as "AccessExclusiveLock".
  bool granted = false;

  friend bool operator==(const ShownTableLock&, const ShownTableLock&) = default;
};

// Why a session's statement is not getting on (runtime/admission).
enum class AdmissionWait : uint8_t { kNone, kQueue, kRest };

// A session's entry in isochron.sessions and pg_stat_activity.
struct SessionRecord {
  int32_t process_id = 0;
  AdmissionWait wait =
      AdmissionWait::kNone;  // Only the copies of NodeShared::Sessions() show kRest.
  bool tls = false;
  std::string user = {};
  std::string application_name = {};
  std::string client_address = {};
  std::string state = "idle";                            // As in pg_stat_activity.state.
  std::string query = {};                                // The most recent query text.
  runtime::Timestamp since = runtime::Timestamp::Min();  // When `state` last changed.
  runtime::Timestamp connected = runtime::Timestamp::Min();
  // When the block or the lone statement began. It means nothing while the session is idle.
  runtime::Timestamp began = runtime::Timestamp::Min();
  std::optional<txn::TransactionId> transaction = {};  // The open transaction, if any.
  std::string database = {};
  CopyProgress copy = {};
  IndexProgress index = {};
  std::vector<ShownTableLock> table_locks = {};
  int64_t replays = 0;  // How often a block of the session has gone on in a new attempt.
  // Call these only on the session's loop, and never through a copy of the record.
  std::function<void()> cancel = {};
  std::function<void()> terminate = {};
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_SESSION_RECORD_H_
