// SessionState: what a session keeps between its statements. All frames of the session share it.
//
// Owner:       a Session.
// Concurrency: the session's loop.
#ifndef SQL_ENGINE_FRAME_SESSION_STATE_H_
#define SQL_ENGINE_FRAME_SESSION_STATE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "runtime/base/time.h"
#include "runtime/tasks/task.h"
#include "sql/engine/expression/row_addresses.h"
#include "sql/engine/frame/command_runner.h"
#include "sql/engine/frame/observer.h"
#include "sql/engine/frame/seeded_random.h"
#include "sql/engine/frame/session_hooks.h"
#include "sql/engine/frame/settings/search_path.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/shared/session_record.h"
#include "sql/engine/frame/shared/statement_counts.h"
#include "sql/engine/frame/transaction/step_inputs.h"
#include "sql/engine/frame/validity.h"
#include "sql/engine/plan/trees/isolation.h"
#include "txn/gateway/timeline.h"
#include "txn/kernel/transaction_id.h"

namespace sql {

class HeldLocks;
class LoopShared;
class Replayer;
class Route;
class SessionChannels;
class SessionSequences;
class TransactionBlock;
struct BoundStatement;
struct SqlTransactionOptions;

struct SessionState {
  // Lists the session among those of the node, until it is destroyed. An `identity` that has a
  // process id makes a guest instead, which runs the statements of another node's sessions.
  SessionState(LoopShared* shared, SessionRecord identity, TableId database_id,
               std::vector<std::string> aliases);
  ~SessionState();
  SessionState(const SessionState&) = delete;
  SessionState& operator=(const SessionState&) = delete;

  // Updates `format` and `record`. Call it after each change of the settings.
  void ApplySettings();
  // Returns a setting as SHOW prints it, or nullopt for an unknown one.
  std::optional<std::string> Setting(absl::string_view name) const;
  // The part of set_config() that needs no frame. Fails for what a running query must not change.
  absl::Status CheckSetConfig(const std::string& name,
                              const std::optional<std::string>& value) const;
  // Returns the name of the session's temporary schema, which it chooses on the first call.
  std::string TemporarySchema();

  // Shows the catalog to the `hooks`.
  void NoteCatalog(const Catalog& catalog) const;

  // Releases the advisory locks whose scope has ended. Call it before the client is answered.
  runtime::Task<void> ReleaseLocks();

  // --- The mode of transactions (TX-LEVELS) ---

  // Returns the level that the session gets when it names one: SERIALIZABLE unless it has opted in.
  Isolation IsolationFor(Isolation named) const;
  Isolation default_isolation() const { return IsolationFor(settings.effects().isolation); }
  // These two describe the open block, or else the next transaction.
  Isolation isolation() const;
  bool read_only() const;
  bool default_read_only() const { return settings.effects().read_only || on_standby; }
  // The options for a single query that only reads.
  SqlTransactionOptions ReadOptions() const;
  SqlTransactionOptions WriteOptions();
  SqlTransactionOptions BlockOptions(bool only_reads, Isolation level);
  // Follows default_transaction_read_only and default_transaction_isolation.
  SqlTransactionOptions DefaultOptions();

  LoopShared& database;
  const std::vector<std::string> database_aliases;  // See SessionOptions.
  const bool is_guest;
  SessionRecord record;
  SessionScope scope;
  Settings settings;
  Settings::Mark applied_settings;  // As of the last ApplySettings().
  TimeZone time_zone;               // `format` refers to it.
  FormatOptions format;
  std::vector<ErrorReport> notices;  // Those that the client has not taken yet.
  size_t notice_bytes = 0;           // The size of those that routines have added.
  size_t omission_notice = 0;  // The position of the notice that says that warnings are missing.
  int query_runs = 0;          // The number of running queries and open cursors.
  // The session has its own random stream, because a statement may compute beside the loop.
  StepInputs inputs;

  // Whether the cluster was a standby when the request began. The session may only read then. One
  // of the `hooks` keeps this up to date, unless the session is the one that writes on a standby.
  bool on_standby = false;
  bool writes_on_standby = false;

  // The client's current request. Inner statements add to it, and only the Session resets it.
  struct Request {
    int64_t statement_start = 0;      // As a timestamptz.
    runtime::MonotonicTime began;     // The same moment, on the loop's clock.
    runtime::Duration lock_waited{};  // See SqlTransactionOptions.
    bool lasting = false;             // It has done something that no error undoes, or may have.
    bool wants_timeline = false;      // EXPLAIN ANALYZE needs the timeline of the next commit.
    // A routine must not end the transaction, because other statements of the same text share it or
    // because EXECUTE runs the routine.
    bool atomic = false;
    // The statement of the portal that is running. The block's log shares it instead of copying it.
    std::shared_ptr<const BoundStatement> statement = {};
  };
  Request request;
  // Set while a statement runs that may be forwarded, or has been (forwarding.h).
  Route* route = nullptr;
  // Call this before the statement uses something that only the session's own node has.
  absl::Status StayHome() const;

  // What the session has learned about the role that logged in (identity.h).
  struct Login {
    ObjectId role = {};    // 0 until a catalog has shown it, and for a trusted user without a role.
    bool limited = false;  // The role is no superuser.
    // The newest catalog was out of reach, and a superuser does not ask for it again before this.
    std::optional<runtime::MonotonicTime> next_try = {};
  };
  Login login;
  // The last result of UsePresentRights(), which a routine may need for each row.
  struct PresentRights {
    std::weak_ptr<const Catalog> seen;
    std::weak_ptr<const Catalog> newest;
    std::shared_ptr<const Catalog> merged;
  };
  PresentRights present_rights;
  Validity validity;

  // The age of the last transaction, if it was aborted. A retry in this session inherits the age,
  // so it eventually wins under wound-wait.
  std::optional<txn::Age> lost_age;
  std::optional<runtime::Timestamp> last_commit;
  std::optional<txn::TransactionId> last_transaction;
  std::vector<txn::TimelineStep> timeline;  // The steps of the last commit that recorded them.
  StatementTally tally;

  // The owner of the parts below. Include the header of each part that you use.
  struct Parts;
  const std::unique_ptr<Parts> parts;
  SessionChannels& channels;    // transaction/channels.h
  TransactionBlock& block;      // transaction/transaction_block.h
  HeldLocks& locks;             // sql/engine/coordination/held_locks.h
  SessionSequences& sequences;  // session_sequences.h
  Replayer& replayer;           // replayer.h

  // The Session sets this before the first statement.
  CommandRunner* commands = nullptr;

  std::string server_address;  // Where the client has connected. Empty without a TCP connection.
  std::optional<SeededRandom> seeded;  // Only random() uses it, so UUIDs stay unique.
  int64_t rising_clock = 0;            // The last result of Frame::RisingClock().
  RowAddresses row_addresses;

  // The services' parts of the session. The constructor makes them last, and they never change.
  std::unique_ptr<SessionObserver> observer;
  std::vector<std::unique_ptr<SessionHooks>> hooks;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SESSION_STATE_H_
