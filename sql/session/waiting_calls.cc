#include "sql/session/waiting_calls.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/oids.h"
#include "sql/coordination/coordination.h"
#include "sql/expression/object_text.h"
#include "sql/session/cluster_sessions.h"
#include "sql/session/database_core.h"
#include "sql/session/relation_sizes.h"
#include "sql/session/timeout_scope.h"
#include "sql/session/transaction_block.h"

namespace sql {

using runtime::Task;

namespace {

SequenceRules RulesOf(const Table& sequence) {
  const SequenceDefinition& defined = *sequence.sequence;
  return {.key = absl::StrCat(CounterPrefix(sequence.id, defined.home), defined.generation),
          .name = sequence.name,
          .first = defined.first,
          .increment = defined.increment,
          .min = defined.min,
          .max = defined.max,
          .cache = defined.cache,
          .cycle = defined.cycle};
}

absl::StatusOr<const Table*> SequenceOfOid(const Catalog& catalog, int64_t oid) {
  const CatalogObject object = FindObject(catalog, static_cast<uint32_t>(oid));
  if (!IsInPgClass(object)) {
    return SqlError(sqlstate::kUndefinedTable,
                    absl::StrCat("relation with OID ", oid, " does not exist"));
  }
  if (object.table->sequence && object.table->database == catalog.scope().database)
    return object.table;
  const std::string& name = object.index != nullptr ? object.index->name : object.table->name;
  return SqlError(sqlstate::kWrongObjectType, absl::StrCat("\"", name, "\" is not a sequence"));
}

absl::Status NotYetDefined(absl::string_view what) {
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  absl::StrCat(what, " is not yet defined in this session"));
}

AdvisoryKey AdvisoryKeyOf(const Row& arguments, const Catalog& catalog) {
  AdvisoryKey key{.database = static_cast<uint32_t>(catalog.scope().database.value()),
                  .number = static_cast<uint64_t>(arguments[0].integer()),
                  .is_pair = arguments.size() == 2};
  if (key.is_pair) key.number = key.number << 32 | static_cast<uint32_t>(arguments[1].integer());
  return key;
}

// pg_cancel_backend(pid) and pg_terminate_backend(pid [, milliseconds to wait]).
Task<absl::StatusOr<Datum>> SignalBackend(NodeShared* node, SessionSignal signal, Row arguments,
                                          std::vector<ErrorReport>* notices) {
  constexpr runtime::Duration kPollEvery = std::chrono::milliseconds(5);
  const auto warn = [notices](std::string message) {
    notices->push_back({.sqlstate = "01000", .message = std::move(message)});
    return Datum(false);
  };
  const auto process_id = static_cast<int32_t>(arguments[0].integer());
  const int64_t timeout = arguments.size() > 1 ? arguments[1].integer() : 0;
  if (timeout < 0) co_return SqlError("22003", "\"timeout\" must not be negative");
  if (!co_await node->Signal(process_id, signal)) {
    co_return warn(absl::StrCat("PID ", process_id, " is not a session of this node"));
  }
  const runtime::MonotonicTime signalled = runtime::Now();
  while (timeout > 0 && co_await node->Signal(process_id, SessionSignal::kNone)) {
    if ((runtime::Now() - signalled) / std::chrono::milliseconds(1) >= timeout) {
      co_return warn(absl::StrCat("backend with PID ", process_id, " did not terminate within ",
                                  timeout, " milliseconds"));
    }
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kPollEvery));
  }
  co_return Datum(true);
}

}  // namespace

WaitingCalls::WaitingCalls(Database::Core* database, const Settings* settings,
                           TransactionBlock* block, SessionChannels* channels,
                           std::vector<ErrorReport>* notices)
    : database_(*database),
      settings_(*settings),
      block_(*block),
      channels_(*channels),
      notices_(*notices),
      locks_(&database->coordination().advisory_locks()) {}

Task<absl::StatusOr<Datum>> WaitingCalls::Call(std::string name, Row arguments,
                                               const SessionFacts* session) {
  if (absl::StrContains(name, "_advisory_"))
    return CallOnLock(std::move(name), std::move(arguments), session);
  if (name == "pg_notify" || UsesLargeObjects(name))
    return CallInTransaction(std::move(name), std::move(arguments), session);
  if (name.ends_with("_backend")) {
    const auto signal =
        name == "pg_cancel_backend" ? SessionSignal::kCancel : SessionSignal::kTerminate;
    return SignalBackend(&database_.shared(), signal, std::move(arguments), &notices_);
  }
  if (name == "pg_blocking_pids" || name == "pg_isolation_test_session_is_blocked")
    return FindBlockers(std::move(arguments), &database_, session);
  if (name.ends_with("_size"))
    return CallSizeFunction(&database_, std::move(name), std::move(arguments), session);
  return CallOnSequence(std::move(name), std::move(arguments), session);
}

void WaitingCalls::BeginAttempt() {
  repeatable_.clear();
  repeated_ = 0;
  locks_.BeginAttempt();
}

void WaitingCalls::UndoAttempt() {
  repeated_ = 0;
  locks_.UndoAttempt();
}

SqlTransaction* WaitingCalls::transaction() {
  return block_.open() ? block_.transaction() : lone_transaction_;
}

Task<absl::StatusOr<Datum>> WaitingCalls::CallInTransaction(std::string name, Row arguments,
                                                            const SessionFacts* session) {
  SqlTransaction* const running = transaction();
  if (running == nullptr) co_return NotSupported(name + "() in this place");
  if (UsesLargeObjects(name)) {
    co_return co_await running->CallOnLargeObject(std::move(name), std::move(arguments), session);
  }
  const auto text = [](const Datum& value) { return value.is_null() ? "" : value.text(); };
  CO_RETURN_IF_ERROR(running->channel_commands().Add(
      &channels_, session->process_id(),
      {syntax::ChannelCommand::Kind::kNotify, text(arguments[0]), text(arguments[1])}));
  if (block_.open()) CO_RETURN_IF_ERROR(co_await running->FixSnapshot());
  running->Begin();
  co_return Datum("");
}

// --- Sequences ---

Task<absl::StatusOr<SequencePosition>> WaitingCalls::ReadSequence(const Table* sequence) {
  return database_.coordination().sequences().Read(RulesOf(*sequence));
}

Task<absl::StatusOr<Datum>> WaitingCalls::CallOnSequence(std::string name, Row arguments,
                                                         const SessionFacts* session) {
  if (name == "lastval") co_return LastValue(session->catalog());
  CO_ASSIGN_OR_RETURN(const Table* const sequence,
                      SequenceOfOid(session->catalog(), arguments.at(0).integer()));
  const TableId id = sequence->id;
  if (name == "currval") {
    if (drawn_.contains(id)) co_return Datum(drawn_.at(id).value);
    co_return NotYetDefined(absl::StrCat("currval of sequence \"", sequence->name, "\""));
  }
  if (name == "pg_sequence_last_value") {
    CO_ASSIGN_OR_RETURN(const SequencePosition position, co_await ReadSequence(sequence));
    co_return position.called ? Datum(position.value) : Datum();
  }
  const bool read_only = block_.open() ? block_.read_only() : settings_.effects().read_only;
  if (read_only && !sequence->temporary()) co_return ReadOnlyViolation(name + "()");
  Sequences& sequences = database_.coordination().sequences();
  if (name == "setval") {
    const SequencePosition position{.value = arguments[1].integer(),
                                    .called = arguments.size() < 3 || arguments[2].boolean()};
    repeatable_.resize(repeated_);
    CO_RETURN_IF_ERROR(co_await sequences.Set(RulesOf(*sequence), position));
    if (position.called) drawn_[id] = {.value = position.value};
    co_return Datum(position.value);
  }
  co_return co_await NextValue(id, RulesOf(*sequence));
}

Task<absl::StatusOr<Datum>> WaitingCalls::NextValue(TableId id, SequenceRules rules) {
  constexpr size_t kRepeatableMax = 1000;
  Sequences::Drawn drawn = drawn_.contains(id) ? drawn_.at(id) : Sequences::Drawn();
  if (repeated_ < repeatable_.size() && repeatable_[repeated_].first == rules.key) {
    drawn.value = repeatable_[repeated_++].second;
  } else {
    CO_ASSIGN_OR_RETURN(drawn,
                        co_await database_.coordination().sequences().Next(rules, drawn.block));
    repeatable_.resize(repeated_);
    if (repeated_ < kRepeatableMax) repeatable_.emplace_back(std::move(rules.key), drawn.value);
    repeated_ = repeatable_.size();
  }
  drawn_[id] = drawn;
  last_sequence_ = id;
  co_return Datum(drawn.value);
}

absl::StatusOr<Datum> WaitingCalls::LastValue(const Catalog& catalog) const {
  const auto found = drawn_.find(last_sequence_);
  if (found == drawn_.end() || catalog.FindTable(last_sequence_) == nullptr)
    return NotYetDefined("lastval");
  return Datum(found->second.value);
}

// --- Advisory locks ---

Task<absl::StatusOr<Datum>> WaitingCalls::CallOnLock(std::string name, Row arguments,
                                                     const SessionFacts* session) {
  const Datum nothing("");  // The value of type void.
  if (name == "pg_advisory_unlock_all") {
    locks_.UnlockAll();
    co_return nothing;
  }
  const AdvisoryLocks::Wanted wanted{.key = AdvisoryKeyOf(arguments, session->catalog()),
                                     .process_id = session->process_id(),
                                     .shared = name.ends_with("_shared"),
                                     .wait = !name.starts_with("pg_try_")};
  if (name.starts_with("pg_advisory_unlock")) {
    if (locks_.Unlock(wanted.key, wanted.shared)) co_return Datum(true);
    notices_.push_back({.sqlstate = "01000",
                        .message = absl::StrCat("you don't own a lock of type ",
                                                wanted.shared ? "ShareLock" : "ExclusiveLock")});
    co_return Datum(false);
  }
  std::optional<uint64_t> savepoint;
  if (absl::StrContains(name, "_xact_")) savepoint = block_.last_savepoint();
  TimeoutScope scope(co_await runtime::CurrentCancelScope(),
                     {.after = wanted.wait ? settings_.effects().lock_timeout : std::nullopt,
                      .sqlstate = sqlstate::kLockNotAvailable,
                      .message = "canceling statement due to lock timeout"});
  runtime::TaskScope watcher(runtime::Executor::Current());
  const bool may_block_others =
      !locks_.empty() || (transaction() != nullptr && transaction()->id());
  if (wanted.wait && may_block_others)
    watcher.Spawn(WatchForRowLockDeadlock(&database_, session, &scope));
  const absl::StatusOr<bool> granted =
      co_await runtime::Under(&scope, locks_.Lock(wanted, savepoint));
  co_await watcher.Close();
  if (!granted.ok()) co_return scope.cancelled() ? scope.reason() : granted.status();
  co_return wanted.wait ? nothing : Datum(*granted);
}

Task<void> WaitingCalls::ReleaseLocks() {
  if (block_.transaction() == nullptr) locks_.EndTransaction();
  return locks_.Flush();
}

}  // namespace sql
