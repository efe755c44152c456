#include "sql/services/changes/replication_commands.h"

#include <algorithm>
#include <memory>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/frame/identity.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/history/snapshot_name.h"
#include "sql/services/audit/auditing.h"
#include "sql/services/changes/command_words.h"
#include "sql/services/changes/sender.h"
#include "sql/services/changes/slots.h"
#include "sql/services/changes/standby_feed.h"
#include "sql/services/changes/standby_keys.h"

namespace sql::changes {

using runtime::Task;
using runtime::Timestamp;

namespace {

absl::Status RefusePhysical() { return NotSupported("physical replication"); }

// Reads an optional list like (name 'value', flag), which ends the command.
absl::Status ReadLastOptions(CommandWords* words, NamedOptions* options) {
  if (!words->Take("(")) return words->End();
  do {
    ASSIGN_OR_RETURN(const std::string name, words->TakeName());
    RETURN_IF_ERROR(options->Add(name, words->TakeName().value_or("true")));
  } while (words->Take(","));
  RETURN_IF_ERROR(words->Expect(")"));
  return words->End();
}

Task<absl::Status> SendOneRow(std::vector<std::string> names, Row row, ResultSink* sink) {
  std::vector<OutputColumn> columns;
  for (std::string& name : names) {
    const bool is_number = row[columns.size()].kind() == Datum::Kind::kInteger;
    columns.push_back({std::move(name), is_number ? Type{TypeId::kInteger} : kTextType});
  }
  CO_RETURN_IF_ERROR(co_await sink->Columns(ShareColumns(std::move(columns))));
  co_return co_await sink->Rows({std::move(row)});
}

Task<absl::Status> IdentifySystem(Frame* frame, CommandWords words, ResultSink* sink) {
  CO_RETURN_IF_ERROR(words.End());
  LoopShared& database = frame->session().database;
  CO_ASSIGN_OR_RETURN(
      const std::string identifier,
      co_await SystemIdentifier(&database.gateway(), database.world().random().Next()));
  CO_ASSIGN_OR_RETURN(const Timestamp end, co_await AwaitEndOfStream(frame));
  co_return co_await SendOneRow(
      {"systemid", "timeline", "xlogpos", "dbname"},
      {Datum(identifier), Datum(int64_t{1}), Datum(LsnText(end)), Datum(frame->database())}, sink);
}

// Reads the options of CREATE_REPLICATION_SLOT in either syntax. Returns that of SNAPSHOT.
absl::StatusOr<std::string> ReadSnapshotUse(CommandWords words, TransactionBlock* block) {
  NamedOptions options;
  if (words.Take("EXPORT_SNAPSHOT")) RETURN_IF_ERROR(options.Add("snapshot", "export"));
  if (words.Take("NOEXPORT_SNAPSHOT")) RETURN_IF_ERROR(options.Add("snapshot", "nothing"));
  if (words.Take("USE_SNAPSHOT")) RETURN_IF_ERROR(options.Add("snapshot", "use"));
  if (words.Take("TWO_PHASE")) return NotSupported("two_phase");
  RETURN_IF_ERROR(ReadLastOptions(&words, &options));
  ASSIGN_OR_RETURN(const bool two_phase, options.TakeBoolean("two_phase"));
  if (two_phase) return NotSupported("two_phase");
  std::string use = options.Take("snapshot").value_or("export");
  RETURN_IF_ERROR(options.RefuseRest());
  if (use != "export" && use != "use" && use != "nothing") {
    return SqlError(sqlstate::kInvalidParameter, "SNAPSHOT must be 'export', 'use' or 'nothing'");
  }
  if (use == "use" && (!block->is_explicit() || block->begun())) {
    return SqlError(sqlstate::kActiveTransaction,
                    "SNAPSHOT 'use' must be the first command of a transaction");
  }
  return use;
}

Task<absl::Status> CreateReplicationSlot(Frame* frame, CommandWords words, ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const std::string name, words.TakeName());
  const bool temporary = words.Take("TEMPORARY");
  if (words.Take("PHYSICAL")) co_return RefusePhysical();
  CO_RETURN_IF_ERROR(words.Expect("LOGICAL"));
  CO_ASSIGN_OR_RETURN(const std::string plugin, words.TakeName());
  CO_ASSIGN_OR_RETURN(const std::string use, ReadSnapshotUse(words, &frame->block()));
  CO_ASSIGN_OR_RETURN(const Timestamp start, co_await CreateSlot(frame, name, plugin, temporary));
  const std::string snapshot = SnapshotName(start);
  if (use == "use") {
    const absl::Status set =
        co_await RunText(frame, "SET TRANSACTION SNAPSHOT '" + snapshot + "'", nullptr);
    if (!set.ok()) (co_await DropSlot(frame, name)).IgnoreError();
    CO_RETURN_IF_ERROR(set);
  }
  const Datum exported = use == "export" ? Datum(snapshot) : Datum();
  co_return co_await SendOneRow({"slot_name", "consistent_point", "snapshot_name", "output_plugin"},
                                {Datum(name), Datum(LsnText(start)), exported, Datum(plugin)},
                                sink);
}

Task<absl::Status> DropReplicationSlot(Frame* frame, CommandWords words, ResultSink* /*sink*/) {
  CO_ASSIGN_OR_RETURN(const std::string name, words.TakeName());
  const bool waits = words.Take("WAIT");
  CO_RETURN_IF_ERROR(words.End());
  while (true) {
    const absl::Status dropped = co_await DropSlot(frame, name);
    if (!waits || !HasState(dropped, sqlstate::kObjectInUse)) co_return dropped;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(std::chrono::milliseconds(100)));
  }
}

Task<absl::Status> StreamFrom(Frame* frame, Slot* slot, Timestamp after, NamedOptions options,
                              ResultSink* sink) {
  CO_ASSIGN_OR_RETURN(const Timestamp end, EndOfStream(*frame));
  // Such a position comes from another cluster. Confirming it would skip changes.
  if (after > end + std::chrono::minutes(1)) {
    co_return SqlError(sqlstate::kInvalidParameter,
                       absl::StrCat("the starting point ", LsnText(after), " is in the future"));
  }
  const std::string plugin = slot != nullptr ? slot->plugin : "json";
  std::unique_ptr<MessageStream> stream;
  if (plugin == kStandbyPlugin) {
    CO_RETURN_IF_ERROR(options.RefuseRest());
    CO_RETURN_IF_ERROR(co_await PrepareToFeedStandby(frame, "START_REPLICATION"));
    stream = OpenStandbyStream(frame, after);
  } else {
    CO_ASSIGN_OR_RETURN(stream, ChangeStream::Open(frame, plugin, std::move(options), after));
  }
  CO_RETURN_IF_ERROR(co_await SendStream(frame, stream.get(), slot, sink));
  co_return co_await sink->Complete("COPY 0");
}

Task<absl::Status> StartReplication(Frame* frame, CommandWords words, ResultSink* sink) {
  std::optional<std::string> name;
  if (words.Take("SLOT")) {
    CO_ASSIGN_OR_RETURN(name, words.TakeName());
  }
  if (!words.Take("LOGICAL")) co_return RefusePhysical();
  CO_ASSIGN_OR_RETURN(const std::string position, words.TakeName());
  CO_ASSIGN_OR_RETURN(const Lsn start, ParseLsn(position));
  NamedOptions options;
  CO_RETURN_IF_ERROR(ReadLastOptions(&words, &options));
  if (frame->block().open()) {
    co_return SqlError(sqlstate::kActiveTransaction,
                       "START_REPLICATION cannot run inside a transaction block");
  }
  if (!name) co_return co_await StreamFrom(frame, nullptr, TimestampAt(start), options, sink);
  CO_ASSIGN_OR_RETURN(Slot slot, co_await AcquireSlot(frame, *name));
  absl::Status status;
  if (slot.plugin == kStandbyPlugin)
    status = co_await CheckSlotCanFeedStandby(frame, &slot, TimestampAt(start));
  if (status.ok()) {
    status = co_await StreamFrom(frame, &slot, std::max(slot.confirmed, TimestampAt(start)),
                                 options, sink);
  }
  status.Update(co_await ReleaseSlot(frame, slot));
  co_return status;
}

struct ReplicationCommand {
  const char* keyword;
  Task<absl::Status> (*run)(Frame*, CommandWords, ResultSink*);  // Null for physical replication.
  bool audited = true;
};
constexpr ReplicationCommand kReplicationCommands[] = {
    {"IDENTIFY_SYSTEM", IdentifySystem, /*audited=*/false},
    {"CREATE_REPLICATION_SLOT", CreateReplicationSlot},
    {"DROP_REPLICATION_SLOT", DropReplicationSlot},
    {"START_REPLICATION", StartReplication},
    {kStandbyCopyCommand, CopyForStandby, /*audited=*/false},  // It writes its own record.
    {"READ_REPLICATION_SLOT", nullptr},
    {"TIMELINE_HISTORY", nullptr},
    {"BASE_BACKUP", nullptr},
};

const ReplicationCommand* TakeCommand(CommandWords* words) {
  for (const ReplicationCommand& command : kReplicationCommands) {
    if (words->Take(command.keyword)) return &command;
  }
  return nullptr;
}

}  // namespace

bool IsReplicationCommand(const std::string& text) {
  CommandWords words(text);
  return TakeCommand(&words) != nullptr;
}

Task<absl::Status> RunReplicationCommand(Frame* frame, std::string text, ResultSink* sink) {
  CommandWords words(text);
  const ReplicationCommand* const command = TakeCommand(&words);
  if (command == nullptr || command->run == nullptr) co_return RefusePhysical();
  CO_RETURN_IF_ERROR(CheckAccepted(frame->block(), syntax::Statement()));
  // The catalog of an open block would fix its snapshot, which a new slot may have to choose.
  CO_ASSIGN_OR_RETURN(const CatalogLease newest,
                      co_await frame->session().database.catalogs().Newest());
  frame->UseCatalog(newest.catalog);
  CO_RETURN_IF_ERROR(CheckIdentity(*frame));
  CO_RETURN_IF_ERROR(co_await CheckMayReplicate(frame));
  if (command->audited) AuditNote(*frame, {.event = "stream", .command = command->keyword});
  CO_RETURN_IF_ERROR(co_await command->run(frame, words, sink));
  co_return co_await sink->Complete(command->keyword);
}

}  // namespace sql::changes
