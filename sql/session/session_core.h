// Session::Core: the implementation of a session. Its methods are grouped by the file that defines
// them.
#ifndef SQL_SESSION_SESSION_CORE_H_
#define SQL_SESSION_SESSION_CORE_H_

#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/cancel_scope.h"
#include "runtime/random.h"
#include "runtime/task.h"
#include "sql/catalog/roles_and_comments.h"
#include "sql/commands/copy/copy_format.h"
#include "sql/commands/cursors/portal.h"
#include "sql/commands/cursors/portal_reader.h"
#include "sql/commands/table_lock.h"
#include "sql/expression/evaluate.h"
#include "sql/frame/catalog_names.h"
#include "sql/frame/query_run.h"
#include "sql/frame/results/held_results.h"
#include "sql/frame/settings/search_path.h"
#include "sql/frame/settings/settings.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/shared/statement_cache.h"
#include "sql/frame/transaction/replayer.h"
#include "sql/frame/transaction/transaction_block.h"
#include "sql/session/session.h"
#include "sql/session/session_views.h"
#include "sql/syntax/role_statement.h"
#include "txn/gateway/timeline.h"

namespace sql {

class Session::Core final : public SessionFacts {
 public:
  Core(LoopShared* database, SessionOptions options);
  ~Core() override;

  const absl::Status& opened() const { return opened_; }

  // --- Defined in session_text.cc ---
  runtime::Task<absl::Status> Run(std::string text, ResultSink* sink);
  runtime::Task<absl::Status> Sync();
  runtime::Task<absl::Status> EndBatch();
  void Failed();
  runtime::Task<void> ReleaseLocks() { return calls_.ReleaseLocks(); }
  void RecordError(const ErrorReport& report);
  void Cancel();
  void OnTerminate(std::function<void()> terminate) { record_.terminate = std::move(terminate); }
  TransactionState state() const;
  Timeout idle_limit() const;
  std::vector<std::pair<std::string, std::string>> TakeParameterStatus();
  std::vector<ErrorReport> TakeNotices();
  absl::StatusOr<std::vector<ChannelMessage>> TakeNotifications();
  void OnNotification(std::function<void()> wake) { channels_.OnMessage(std::move(wake)); }

  // --- Defined in session_portal.cc ---
  runtime::Task<absl::Status> Prepare(std::string name, std::string text, std::vector<Type> types);
  runtime::Task<absl::StatusOr<Type>> FindType(uint32_t oid);
  // Fails with 26000 if the statement does not exist.
  absl::StatusOr<std::shared_ptr<PreparedStatement>> FindStatement(absl::string_view name) const;
  runtime::Task<absl::Status> Revalidate(std::string name);
  absl::Status Bind(std::string portal, const std::string& statement, Row parameters);
  // Fails with 34000 if the portal does not exist.
  absl::StatusOr<Portal*> FindPortal(absl::string_view name);
  runtime::Task<absl::StatusOr<bool>> Execute(std::string name, uint64_t rows_max, ResultSink* sink,
                                              bool last);
  void CloseStatement(const std::string& name) { statements_.erase(name); }
  void ClosePortal(const std::string& name) { portals_.erase(name); }

  // --- The SessionFacts interface ---
  const FormatOptions& format() const override { return format_; }
  int64_t transaction_start() const override { return format_.now; }
  int64_t statement_start() const override { return statement_start_; }
  int64_t clock() const override;
  runtime::Random& random() const override { return inputs_.random(); }
  const std::string& user() const override { return record_.user; }
  const std::string& database() const override { return database_name_; }
  int32_t process_id() const override { return record_.process_id; }
  int64_t NewRowId() const override;
  std::optional<std::string> Setting(absl::string_view name) const override;
  const Catalog& catalog() const override { return *VisibleCatalog(); }
  const RolesAndComments* roles_and_comments() const override { return &roles_and_comments_; }
  bool ignores_foreign_keys() const override { return settings_.effects().replica; }
  const SettingWriter* setting_writer() const override { return &setting_writer_; }

 private:
  // A callback that runs in a transaction. A retry calls it again with a new transaction.
  using Work = std::function<runtime::Task<absl::Status>(SqlTransaction*, ResultSink*)>;

  // --- session_text.cc ---
  // Runs a statement so that Cancel() and statement_timeout end it.
  runtime::Task<absl::Status> Bounded(runtime::Task<absl::Status> statement);
  runtime::Task<absl::StatusOr<std::shared_ptr<const ParsedText>>> Parse(std::string text);
  runtime::Task<absl::Status> ParseLong(std::string text,
                                        std::shared_ptr<const ParsedText>* parsed);
  runtime::Task<absl::Status> RunAll(std::shared_ptr<const ParsedText> statements,
                                     ResultSink* sink);
  void BeginStatement(absl::string_view text);
  void EndStatement();
  void UpdateFormat();
  void SetState(absl::string_view state);
  // Replaces the raw keys in an error message with readable names.
  absl::Status ForPeople(absl::Status error) const;
  // Adds a hint that says what the failed request has left behind, as far as that is known.
  absl::Status WithProgress(absl::Status error) const;

  // --- session_statement.cc ---
  // Fails with 25P02 in a failed block, except for COMMIT, ROLLBACK and ROLLBACK TO.
  absl::Status CheckAccepted(const syntax::Statement& statement) const;
  runtime::Task<absl::Status> RunStatement(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> ControlTransaction(const syntax::TransactionControl* control,
                                                 ResultSink* sink);
  absl::Status Begin(const syntax::TransactionControl& control);
  // Runs COMMIT or ROLLBACK, and returns the command tag for the action actually taken.
  runtime::Task<absl::StatusOr<std::string>> EndBlock(const syntax::TransactionControl* control);
  // These two always end the block, even if the commit fails.
  runtime::Task<absl::Status> CommitBlock();
  void RollBackBlock();
  absl::Status RollBackTo(const std::string& savepoint);
  absl::Status Set(const syntax::Set& set);
  absl::Status SetConfig(const std::string& name, const std::optional<std::string>& value,
                         bool local);
  absl::Status SetTransaction(const syntax::Set& set);
  runtime::Task<absl::Status> Show(const syntax::Show* show, ResultSink* sink);
  absl::StatusOr<StatementDescription> DescribeShow(const std::string& name) const;
  runtime::Task<absl::Status> RunChannelCommand(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> AddChannelCommand(const syntax::ChannelCommand* command,
                                                SqlTransaction* transaction);
  absl::Status DiscardAll();
  void Warn(absl::string_view sqlstate, absl::string_view message);
  absl::Status RequireBlock(absl::string_view what) const;

  // --- Defined in session_isolation.cc ---
  // Returns the level that the session gets when it names one: SERIALIZABLE unless it has opted in.
  Isolation IsolationFor(Isolation named) const;
  Isolation DefaultIsolation() const;
  Isolation CurrentIsolation() const;
  SqlTransactionOptions BlockOptions(bool read_only, Isolation isolation);
  // Sets the level of the current transaction. Does nothing for nullopt.
  absl::Status SetIsolation(const std::optional<std::string>& name);
  absl::Status SetIsolationInQuery(const std::optional<std::string>& name);
  // Runs SET. The opt-in to the weaker levels may have to wait for the cluster's level.
  runtime::Task<absl::Status> RunSet(const syntax::Set* set, ResultSink* sink);

  // --- Defined in session_tables.cc ---
  runtime::Task<absl::Status> LockTables(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> TakeLocks(const syntax::LockTable* lock, SqlTransaction* transaction);

  // --- Defined in session_schema.cc ---
  runtime::Task<absl::Status> RunSchemaChange(const BoundStatement* bound,
                                              SqlTransaction* transaction, ResultSink* sink);
  // Returns the command tag.
  runtime::Task<absl::StatusOr<std::string>> ChangeSchema(const BoundStatement* bound,
                                                          SqlTransaction* transaction);
  // Waits while another transaction runs an online build on one of the statement's tables.
  runtime::Task<absl::StatusOr<SchemaStep>> DefineStep(const BoundStatement* bound,
                                                       SqlTransaction* transaction);
  // Runs the INSERT of CREATE TABLE AS or REFRESH, and returns its number of rows.
  runtime::Task<absl::StatusOr<uint64_t>> Populate(const syntax::Statement* insert,
                                                   const BoundStatement* bound,
                                                   SqlTransaction* transaction);
  runtime::Task<absl::Status> Comment(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> WriteComment(const syntax::Comment* comment,
                                           SqlTransaction* transaction);
  // Sets `catalog_` to the block's catalog, or outside a block to the newest one.
  runtime::Task<absl::Status> UseNewestCatalog();
  runtime::Task<absl::Status> UseCatalogOf(SqlTransaction* transaction);
  runtime::Task<absl::Status> Maintain(const syntax::Maintenance* command, ResultSink* sink);
  runtime::Task<absl::Status> SetConstraints(const BoundStatement* bound, ResultSink* sink);
  // `transaction` is null outside a block.
  runtime::Task<absl::Status> ApplyConstraints(const syntax::SetConstraints* set,
                                               SqlTransaction* transaction);

  // --- Defined in session_do.cc ---
  class DoRun;
  runtime::Task<absl::Status> Do(const syntax::Do* statement, ResultSink* sink);

  // --- Defined in session_temporary.cc ---
  // Returns the name of the session's temporary schema, which it chooses on the first call.
  std::string TemporarySchema();
  // Runs queries and schema changes, and discards their results and notices.
  runtime::Task<absl::Status> RunSilently(std::string text, SqlTransaction* transaction);
  runtime::Task<absl::Status> RunOnCommitActions(SqlTransaction* transaction);
  runtime::Task<absl::Status> Discard(const syntax::Discard* discard, ResultSink* sink);

  // --- Defined in session_roles.cc ---
  runtime::Task<absl::Status> ChangeRole(const syntax::ChangeRole* change, ResultSink* sink);
  runtime::Task<absl::Status> WriteRole(SqlTransaction* transaction,
                                        const syntax::ChangeRole* change,
                                        const std::string* verifier, const std::string* tag);
  runtime::Task<absl::Status> DropRoles(const syntax::DropRole* drop, ResultSink* sink);
  // `missing` receives the names of the roles that did not exist.
  runtime::Task<absl::Status> DeleteRoles(SqlTransaction* transaction, const syntax::DropRole* drop,
                                          std::vector<std::string>* missing);
  runtime::Task<absl::Status> ResetDefaultsOf(std::string role, SqlTransaction* transaction);
  // Does the part of a schema change that concerns the rows of roles.
  runtime::Task<absl::Status> UpdateRoles(const syntax::Statement* statement,
                                          SqlTransaction* transaction);
  // Applies the stored defaults. See SessionOptions::defaults for a null `catalog`.
  void TakeDefaults(const Catalog* catalog);
  runtime::Task<absl::Status> CatchUpOnDefaults(const ParsedText* statements);

  // --- session_query.cc ---
  // Runs a step in the open block, or else in its own transaction, which is retried on conflicts.
  runtime::Task<absl::Status> Transact(BlockStep step, bool writes, ResultSink* sink);
  // For work that refers to its caller's variables. Its block cannot be replayed afterwards.
  runtime::Task<absl::Status> Transact(Work work, bool writes, ResultSink* sink);
  runtime::Task<absl::Status> Alone(BlockStep step, SqlTransactionOptions options,
                                    ResultSink* sink);
  runtime::Task<absl::Status> RunQuery(const BoundStatement* query, SqlTransaction* transaction,
                                       ResultSink* sink);
  runtime::Task<absl::Status> RunQueries(const ParsedText* queries, SqlTransaction* transaction,
                                         ResultSink* sink);
  // Plans a query and opens its run.
  runtime::Task<absl::StatusOr<std::unique_ptr<QueryRun>>> OpenQuery(const BoundStatement* query,
                                                                     SqlTransaction* transaction,
                                                                     bool measure);
  runtime::Task<absl::Status> Commit(SqlTransaction* transaction);
  void Committed(std::optional<runtime::Timestamp> timestamp);
  // The options for a single query that only reads.
  SqlTransactionOptions ReadOptions() const;
  SqlTransactionOptions WriteOptions();
  // Follows default_transaction_read_only and default_transaction_isolation.
  SqlTransactionOptions DefaultOptions();
  bool read_only() const;
  absl::Status CheckWritable(absl::string_view command) const;
  // `catalog_` with the session's search path.
  const std::shared_ptr<const Catalog>& VisibleCatalog() const;
  QueryEnvironment Environment();

  // --- Defined in session_portal.cc ---
  runtime::Task<absl::StatusOr<StatementDescription>> Describe(const BoundStatement* bound);
  runtime::Task<absl::StatusOr<StatementDescription>> DescribeQuery(const BoundStatement* query);
  // Sets `catalog_` to the catalog that `query`, which may be null, would run with now.
  runtime::Task<absl::Status> LoadCatalog(const BoundStatement* query);
  // Describes `bound` and fixes its parameter types and result columns for later runs.
  runtime::Task<absl::StatusOr<std::shared_ptr<PreparedStatement>>> MakePrepared(
      BoundStatement bound, std::string text);
  runtime::Task<absl::Status> KeepPrepared(std::string name, BoundStatement bound,
                                           std::string text);
  Portal MakePortal(std::shared_ptr<const PreparedStatement> statement) const;
  absl::Status DuplicateCursor(absl::string_view name) const;
  runtime::Task<absl::Status> ExecuteWhole(BoundStatement bound, ResultSink* sink);
  runtime::Task<absl::Status> ExecutePart(Portal* portal, uint64_t rows_max, bool* more,
                                          ResultSink* sink);
  static absl::Status CheckRunnable(const Portal& portal, absl::string_view name);

  // --- session_fetch.cc ---
  // Returns the step that starts the portal's reader. Its sink must be a PortalFiller.
  BlockStep StartPortal(Portal* portal, PortalReader::Extent extent);
  // Appends a batch to `read`, or clears `has_more`. `rows_wanted` is 0 for all rows.
  runtime::Task<absl::Status> ReadBatch(Portal* portal, uint64_t rows_wanted);
  // Called before a statement writes: a portal returns the rows as they were when it was made.
  void HideWritesFromPortals(const SqlTransaction& transaction);
  // Sends up to `rows_max` rows and returns their number. A null `sink` discards them.
  runtime::Task<absl::StatusOr<uint64_t>> GiveRows(Portal* portal, uint64_t rows_max,
                                                   ResultSink* sink);
  // Before a commit, reads the remaining rows of WITH HOLD cursors and closes all other portals.
  runtime::Task<absl::Status> KeepHeldCursors();
  void ClosePortals();

  // --- Defined in session_cursor.cc ---
  runtime::Task<absl::Status> PrepareInSql(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> ExecuteInSql(const BoundStatement* bound, ResultSink* sink);
  // Evaluates the arguments of EXECUTE and converts them to `types`.
  runtime::Task<absl::StatusOr<Row>> EvaluateArguments(const BoundStatement* bound,
                                                       const std::vector<Type>* types);
  absl::Status Deallocate(const std::string& name);
  runtime::Task<absl::Status> DeclareCursor(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> Fetch(const syntax::Fetch* fetch, ResultSink* sink);
  absl::Status CloseCursor(const std::string& name);

  // --- Defined in session_scroll.cc ---
  // These move a forward-only and a scrollable cursor. The sink and result are as for GiveRows().
  runtime::Task<absl::StatusOr<uint64_t>> Advance(Portal* cursor, const syntax::Fetch* fetch,
                                                  ResultSink* sink);
  runtime::Task<absl::StatusOr<uint64_t>> Scroll(Portal* cursor, const syntax::Fetch* fetch,
                                                 ResultSink* sink);

  // --- Defined in session_copy.cc ---
  struct Loading;
  runtime::Task<absl::Status> Copy(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> CopyTo(const syntax::Copy* copy, const BoundStatement* query,
                                     const CopyOptions* options, SqlTransaction* transaction,
                                     ResultSink* sink);
  runtime::Task<absl::Status> CopyFrom(const syntax::Copy* copy, ResultSink* sink);
  runtime::Task<absl::Status> InsertRows(const Loading* loading, SqlTransaction* transaction);

  // --- Defined in session_explain.cc ---
  struct Measured;
  runtime::Task<absl::Status> Explain(const BoundStatement* bound, ResultSink* sink);
  runtime::Task<absl::Status> ExplainQuery(const BoundStatement* query,
                                           const syntax::Explain* explain,
                                           SqlTransaction* transaction, Measured* measured);

  LoopShared& database_;
  const std::string database_name_;
  const std::vector<std::string> database_aliases_;
  mutable SessionScope scope_;
  SessionRecord record_;
  // The session has its own random stream, because a statement may compute beside the loop.
  mutable StepInputs inputs_{database_.world().random().Fork()};
  Settings settings_;
  bool lacks_defaults_ = false;
  // The age of the last transaction, if it was aborted. A retry in this session inherits the age,
  // so it eventually wins under wound-wait.
  std::optional<txn::Age> lost_age_;
  runtime::Duration lock_waited_{};  // See SqlTransactionOptions.
  SessionChannels channels_{&database_.coordination().notifications(),
                            database_.world().node().value(), scope_.database()};
  TransactionBlock block_{&database_, &settings_, &record_};
  absl::Status opened_;

  PreparedStatements statements_;
  Portals portals_;
  const SettingWriter setting_writer_ = std::bind_front(&Core::SetConfig, this);

  // The effects of the current request (a text, or a batch up to Sync) that an error cannot undo.
  struct Progress {
    bool lasting = false;  // The request has committed something, or may have.
  };
  Progress progress_;
  WaitingCalls calls_{&database_, &settings_, &block_, &channels_, &notices_, &inputs_};
  SessionViews views_;

  // The catalog of the current or most recent statement.
  std::shared_ptr<const Catalog> catalog_;
  RolesAndComments roles_and_comments_;
  const CatalogNames names_{this};
  FormatOptions format_;
  TimeZone time_zone_;  // `format_` refers to it.
  int64_t statement_start_ = 0;
  runtime::CancelScope* running_ = nullptr;

  std::optional<runtime::Timestamp> last_commit_;
  std::optional<txn::TransactionId> last_transaction_;
  std::vector<txn::TimelineStep> timeline_;  // The most recently recorded commit timeline.
  bool explaining_ = false;                  // EXPLAIN ANALYZE needs the next commit's timeline.
  std::vector<ErrorReport> notices_;
  Replayer replayer_{{.database = &database_,
                      .block = &block_,
                      .settings = &settings_,
                      .locks = &calls_.locks(),
                      .inputs = &inputs_,
                      .notices = &notices_,
                      .record = &record_,
                      .statement_start = &statement_start_,
                      .apply_settings = [this] { UpdateFormat(); }}};
};

}  // namespace sql

#endif  // SQL_SESSION_SESSION_CORE_H_
