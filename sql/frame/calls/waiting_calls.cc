#include "sql/frame/calls/waiting_calls.h"

#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/oids.h"
#include "sql/coordination/coordination.h"
#include "sql/expression/functions/object_text.h"
#include "sql/frame/calls/relation_sizes.h"
#include "sql/frame/frame.h"
#include "sql/frame/shared/cluster_sessions.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/frame/transaction/timeout_scope.h"
#include "sql/frame/transaction/transaction_block.h"
#include "sql/types/value_coding.h"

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

WaitingCalls::WaitingCalls(LoopShared* database, const Settings* settings, TransactionBlock* block,
                           SessionChannels* channels, std::vector<ErrorReport>* notices,
                           StepInputs* inputs)
    : database_(*database),
      settings_(*settings),
      block_(*block),
      channels_(*channels),
      notices_(*notices),
      inputs_(*inputs),
      locks_(&database->coordination().advisory_locks()) {}

Task<absl::StatusOr<Datum>> WaitingCalls::Call(std::string name, Row arguments,
                                               const SessionFacts* session) {
  // A call may have effects that no rollback undoes. A gap in a sequence does no harm.
  if (TransactionOf(session) != nullptr && name != "nextval")
    CO_RETURN_IF_ERROR(co_await TransactionOf(session)->ConfirmReads());
  if (name == "pg_notify" || UsesLargeObjects(name))
    co_return co_await CallInTransaction(std::move(name), std::move(arguments), session);
  if (name == "nextval" || name == "currval" || name == "setval" ||
      name == "pg_sequence_last_value")
    co_return co_await CallOnSequence(std::move(name), std::move(arguments), session);
  co_return co_await CallOutside(std::move(name), std::move(arguments), session);
}

Task<absl::StatusOr<Datum>> WaitingCalls::CallOutside(std::string name, Row arguments,
                                                      const SessionFacts* session) {
  StepInputs::Call call{.text = name};
  for (const Datum& argument : arguments) AppendDatum(argument, &call.text);
  if (std::optional<absl::StatusOr<Datum>> old = inputs_.Recall(call)) co_return *std::move(old);
  if (name == "lastval") {
    call.result = LastValue(session->catalog());
  } else if (name.ends_with("_backend")) {
    const auto signal =
        name == "pg_cancel_backend" ? SessionSignal::kCancel : SessionSignal::kTerminate;
    call.result =
        co_await SignalBackend(&database_.shared(), signal, std::move(arguments), &notices_);
  } else if (name == "pg_blocking_pids" || name == "pg_isolation_test_session_is_blocked") {
    call.result = co_await FindBlockers(std::move(arguments), &database_, session);
  } else if (name.ends_with("_size")) {
    call.result =
        co_await CallSizeFunction(&database_, std::move(name), std::move(arguments), session);
  } else {
    call.result = co_await CallOnLock(std::move(name), std::move(arguments), session);
  }
  co_return inputs_.Note(std::move(call));
}

SqlTransaction* TransactionOf(const SessionFacts* session) {
  return static_cast<const Frame*>(session)->transaction();
}

Task<absl::StatusOr<Datum>> WaitingCalls::CallInTransaction(std::string name, Row arguments,
                                                            const SessionFacts* session) {
  SqlTransaction* const running = TransactionOf(session);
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
  using Kind = StepInputs::Call::Kind;
  CO_ASSIGN_OR_RETURN(const Table* const sequence,
                      SequenceOfOid(session->catalog(), arguments.at(0).integer()));
  StepInputs::Call call{.text = absl::StrCat(name, " ", sequence->schema, ".", sequence->name),
                        .counter = RulesOf(*sequence).key};
  if (name == "nextval") call.kind = Kind::kNextValue;
  if (name == "setval") call.kind = Kind::kSetValue;
  for (size_t i = 1; i < arguments.size(); ++i) AppendDatum(arguments[i], &call.text);
  const bool sets_current =
      call.kind != Kind::kOther && (arguments.size() < 3 || arguments[2].boolean());
  if (std::optional<absl::StatusOr<Datum>> old = inputs_.Recall(call)) {
    if (old->ok() && sets_current) drawn_[sequence->id].value = (*old)->integer();
    if (old->ok() && call.kind == Kind::kNextValue) last_sequence_ = sequence->id;
    co_return *std::move(old);
  }
  call.result = co_await UseSequence(sequence, std::move(name), std::move(arguments));
  co_return inputs_.Note(std::move(call));
}

Task<absl::StatusOr<Datum>> WaitingCalls::UseSequence(const Table* sequence, std::string name,
                                                      Row arguments) {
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
    CO_RETURN_IF_ERROR(co_await sequences.Set(RulesOf(*sequence), position));
    if (position.called) drawn_[id] = {.value = position.value};
    co_return Datum(position.value);
  }
  std::shared_ptr<Sequences::Block> block = drawn_.contains(id) ? drawn_.at(id).block : nullptr;
  CO_ASSIGN_OR_RETURN(const Sequences::Drawn drawn,
                      co_await sequences.Next(RulesOf(*sequence), std::move(block)));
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
      !locks_.empty() || (TransactionOf(session) != nullptr && TransactionOf(session)->id());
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
