// Frame: one running statement, and all that it needs in order to run. Functions see it as their
// SessionFacts.
//
// Frames form a stack. The session's base frame runs no statement. A client's statement runs in a
// frame above it, and a statement that DO or a function runs lies above that of its caller. A frame
// starts with what its parent has, and changes only its own, so a caller goes on as it left off.
// Settings belong to the transaction, as in PostgreSQL: all frames see a SET.
//
// Lifetime:    a frame ends with its statement. The work of a BlockStep may be repeated later, so
//              it receives its frame as an argument and must not capture another.
// Concurrency: the session's loop. A plan that computes beside the loop may use the SessionFacts.
#ifndef SQL_ENGINE_FRAME_FRAME_H_
#define SQL_ENGINE_FRAME_FRAME_H_

#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/frame/bound_statement.h"
#include "sql/engine/frame/session_state.h"
#include "sql/engine/types/error.h"
#include "txn/gateway/read_point.h"

namespace sql {

class SqlTransaction;  // Defined in transaction/sql_transaction.h.
struct TriggerCall;    // Defined in sql/engine/exec/trigger_call.h.

class Frame final : public SessionFacts {
 public:
  // How many statements and routines may run inside each other.
  static constexpr int kDepthMax = 1000;

  // Makes the base frame of a session.
  explicit Frame(SessionState* session);
  // Makes a frame for `statement`, in the parent's transaction if it has one. RunStatement() is the
  // way to run a statement (run_statement.h).
  Frame(Frame* parent, const BoundStatement* statement);
  // Makes a frame for one step of the parent's statement. `statement` may be null.
  Frame(Frame* parent, const BoundStatement* statement, SqlTransaction* transaction);
  Frame(const Frame&) = delete;
  Frame& operator=(const Frame&) = delete;

  SessionState& session() const { return session_; }
  Settings& settings() const { return session_.settings; }
  TransactionBlock& block() const { return session_.block; }
  Frame& base() const { return base_; }
  // 1 for a client's statement.
  int depth() const { return depth_; }

  const BoundStatement& statement() const { return *statement_; }
  // The statement that the client has sent. It may be this frame's.
  const BoundStatement& ClientStatement() const;
  // This frame's statement, or else that of the nearest frame below. Null if none has one.
  const BoundStatement* NearestStatement() const {
    return statement_ != nullptr || parent_ == nullptr ? statement_ : parent_->NearestStatement();
  }
  // The statement's syntax, which must be of this kind.
  template <typename Node>
  const Node& node() const {
    return std::get<Node>(statement_->statement->node);
  }

  // Null unless the frame runs in a step of Transact(), or inside a statement that does.
  SqlTransaction* transaction() const { return transaction_; }
  // Fails with 25006 in a read-only transaction. `command` is a name such as "COPY FROM".
  absl::Status CheckWritable(absl::string_view command) const;
  // Fails with 25P01 outside a transaction block.
  absl::Status RequireBlock(absl::string_view command) const;

  // Makes this the frame's catalog. The base frame gets it too, to name the objects in the results
  // and errors that go to the client.
  void UseCatalog(std::shared_ptr<const Catalog> catalog);
  // Takes the catalog of transaction(). This and the next pass the gate of identity.h.
  runtime::Task<absl::Status> UseCatalogOfTransaction();
  // Makes sure that this catalog has the roles and comments (Reader::CatalogWithRoles()).
  runtime::Task<absl::Status> UseCatalogWithRoles();
  // The catalog without a search path. Null until a statement of the session has used one.
  const std::shared_ptr<const Catalog>& stored_catalog() const;
  // The catalog with the session's database and search path.
  const std::shared_ptr<const Catalog>& visible_catalog() const;
  // Whether a query that this frame runs inside names the table, or reaches it by a foreign key.
  bool IsUsedByCaller(TableId table) const;
  // Whether such a query has opened the table as a partition (open_partitions.h).
  bool IsOpenedByCaller(TableId table) const;
  // Tells those queries that this frame changes the schema.
  void NoteSchemaChange() const;
  // Whether one of them, or the frame's own query, uses a view or a policy.
  bool ServesViewOrPolicy() const;
  // Makes this the frame of a query, whose plan must outlive it.
  void set_plan(const PlannedStatement* plan) { plan_ = plan; }
  const PlannedStatement* plan() const { return plan_; }
  // Whether the frame runs a plan that changes the table.
  bool IsChanging(TableId table) const {
    return plan_ != nullptr && std::ranges::count(plan_->targets, table) > 0;
  }
  // The same, but the partitions of a changed table count too.
  bool IsChangingRowsOf(TableId table) const { return plan_ != nullptr && plan_->Changes(table); }
  bool has_locking_clause() const { return plan_ != nullptr && plan_->has_locking_clause; }
  // What the frame's query sees: the writes before this point, and at the weaker levels this time.
  const txn::ReadPoint& read_point() const { return read_point_; }
  runtime::Timestamp snapshot() const { return snapshot_; }

  // The call of the trigger whose function runs in this frame. It is null for a function that a
  // query calls, also inside a trigger.
  const TriggerCall* trigger() const { return plan_ == nullptr ? trigger_ : nullptr; }
  void EnterTrigger(const TriggerCall* call) {
    trigger_ = call;
    ++trigger_depth_;
  }
  // Hides the call and its transition tables, from another routine or from a stored definition.
  void ForgetTrigger() { trigger_ = nullptr; }
  // No trigger fires for this frame and those that start above it.
  void SuppressTriggers() { suppresses_triggers_ = true; }
  // The same only for statement triggers, and not for the statements that a trigger runs.
  void SuppressStatementTriggers() { suppresses_statement_triggers_ = true; }

  // Makes the owner of `object` the current user of this frame and of those that start above it, as
  // for SECURITY DEFINER. The frame must have a catalog.
  void ActAsOwnerOf(const Object& object);
  bool acts_as_owner() const { return acting_user_ != nullptr; }
  // Does the same for maintenance that runs the owner's code, if the cluster enforces rights. As in
  // PostgreSQL's security-restricted operations, that code can leave nothing in the session that
  // its user would run later: no setting, temporary object, prepared statement or deferred trigger.
  // Its changes of settings last as long as this frame, and only its own code sees them.
  void RestrictToOwnerOf(const Object& object);
  bool is_restricted() const { return restricted_; }

  // Makes this the frame of a routine's body.
  void EnterRoutine(const Routine& routine);
  // Whether the owner of that routine changes what a name means (NameScope::author).
  bool has_names_of_author() const { return author_ != 0 && catalog().scope().author != 0; }
  // Like EnterRoutine(), for a built-in function that runs queries. It counts as stable.
  void EnterStableFunction() { in_stable_routine_ = true; }
  // Whether the innermost routine is stable or immutable. It must not write then, and its queries
  // see the rows that the query that called it sees.
  bool in_stable_routine() const { return in_stable_routine_; }

  std::vector<ErrorReport>& notices() const { return *notices_; }
  // Sends the notices of this frame and its inner frames to `notices` and not to the client.
  void DivertNotices(std::vector<ErrorReport>* notices) { notices_ = notices; }
  void Warn(absl::string_view sqlstate, absl::string_view message) const;

  MemoryLimits memory_limits() const;

  // --- The SessionFacts interface ---

  const FormatOptions& format() const override {
    return has_own_settings() ? own_->format : session_.format;
  }
  int64_t transaction_start() const override { return session_.format.now; }
  int64_t statement_start() const override;
  int64_t clock() const override;
  int64_t RisingClock() const override;
  runtime::Random& random() const override { return session_.inputs.random(); }
  const std::string& user() const override {
    return acting_user_ != nullptr ? *acting_user_ : settings().effects().user;
  }
  const std::string& login_user() const override { return session_.record.user; }
  const std::string& database() const override { return session_.record.database; }
  int32_t process_id() const override { return session_.record.process_id; }
  int64_t NewRowId() const override;
  std::optional<std::string> Setting(absl::string_view name) const override;
  const Catalog& catalog() const override { return *visible_catalog(); }
  runtime::Task<absl::StatusOr<Datum>> Call(const Function* function, Row arguments) const override;
  runtime::Task<absl::StatusOr<std::vector<Row>>> ReadView(
      const ViewRequest* request) const override;
  bool Fires(const Trigger& trigger) const override {
    if (suppresses_statement_triggers_ && trigger_depth_ == 0 && !trigger.for_each_row)
      return false;
    return !suppresses_triggers_ && trigger.IsEnabled(settings().effects().replica);
  }
  runtime::Task<absl::StatusOr<Datum>> Fire(const TriggerCall* call) const override;
  int trigger_depth() const override { return trigger_depth_; }
  absl::Status BeginAction(const Table& child) const override;
  void EndAction() const override;
  bool ignores_foreign_keys() const override { return settings().effects().replica; }
  absl::StatusOr<Datum> KeyOfCurrentRow(const Table& table, size_t position) const override;
  absl::Status SetConfig(const std::string& name, const std::optional<std::string>& value,
                         bool local) const override;
  VectorUpkeep* vector_upkeep() const override;
  absl::StatusOr<Datum> DrawFraction() const override;
  absl::StatusOr<RowAddresses*> UseRowAddresses() const override;

 private:
  friend class Containment;
  friend class QueryRun;  // A cursor's frame moves from one FETCH to the next.

  // The settings that restricted code has left, for its next call.
  struct OwnSettings {
    std::optional<Settings> values;  // Nullopt until the code has changed one.
    FormatOptions format;
  };

  // Whether the settings in effect for this frame are those of `own_`, and not the session's.
  bool has_own_settings() const { return restricted_ && !contained_ && own_->values.has_value(); }
  // Gives each query that this frame runs inside a read point, unless it has one.
  void HideWritesFromCallers();
  // Returns the frame of the query whose view of the rows this one shares, or null.
  const Frame* CallingQuery() const;

  SessionState& session_;
  Frame& base_;
  Frame* parent_ = nullptr;
  int depth_ = 0;
  uint32_t author_ = 0;  // The OID of the owner of the routine that runs, or 0.
  std::shared_ptr<const std::string> acting_user_;  // Null unless ActAsOwnerOf() has set it.
  const BoundStatement* statement_ = nullptr;
  SqlTransaction* transaction_ = nullptr;
  std::shared_ptr<const Catalog> catalog_;  // Null while the frame uses its parent's.
  const PlannedStatement* plan_ = nullptr;  // Set in the frame of a QueryRun.
  OpenPartitions* partitions_ = nullptr;    // Likewise.
  // Which of the transaction's writes the plan reads. A point keeps old versions of rows, so there
  // is none until something may be written that the plan must not see.
  txn::ReadPoint read_point_;
  runtime::Timestamp snapshot_ = runtime::Timestamp::Min();  // The plan reads at it (TX-LEVELS).
  std::vector<ErrorReport>* notices_;
  bool in_stable_routine_ = false;
  // In the frame of a QueryRun, the call whose transition tables the query can name.
  const TriggerCall* trigger_ = nullptr;
  int trigger_depth_ = 0;
  bool suppresses_triggers_ = false;
  bool suppresses_statement_triggers_ = false;
  bool restricted_ = false;
  bool contained_ = false;  // A Containment of this frame or of one below it restores the settings.
  std::shared_ptr<OwnSettings> own_;  // Set with `restricted_`.
};

// Gives the session the settings of a restricted frame, and takes them back at its end. Only the
// outermost one of such a frame does anything.
class Containment {
 public:
  explicit Containment(Frame* frame);
  ~Containment();
  Containment(const Containment&) = delete;
  Containment& operator=(const Containment&) = delete;

 private:
  Frame& frame_;
  std::optional<Settings::Mark> before_;
};

// Returns 42501 for what a restricted frame must not do. `action` is such as "execute LISTEN".
absl::Status RestrictedViolation(absl::string_view action);

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_FRAME_H_
