// Dispatches one statement by its kind, and runs those that change the session's state.
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/interrupt.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/identifier.h"
#include "sql/frame/settings/exact_time.h"
#include "sql/frame/settings/setting_table.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;
using Control = syntax::TransactionControl;

namespace {

template <typename... Handlers>
struct Overloaded : Handlers... {
  using Handlers::operator()...;
};

// Whether a failed transaction block accepts the statement.
bool EndsFailure(const syntax::Statement& statement) {
  const auto* const control = std::get_if<Control>(&statement.node);
  return control != nullptr &&
         (control->kind == Control::Kind::kCommit || control->kind == Control::Kind::kRollback ||
          control->kind == Control::Kind::kRollbackTo);
}

Task<absl::Status> Answer(absl::Status status, std::string tag, ResultSink* sink) {
  CO_RETURN_IF_ERROR(status);
  co_return co_await sink->Complete(std::move(tag));
}

absl::StatusOr<bool> IsOn(const SettingDefinition& setting,
                          const std::vector<std::string>& values) {
  ASSIGN_OR_RETURN(const std::string value, setting.check(setting, values));
  return value == "on";
}

// DEFERRABLE asks for a read-only transaction that cannot be aborted, which every snapshot is.
absl::Status SetDeferrable(std::optional<bool> deferrable, bool as_default, Settings* settings) {
  if (!deferrable) return absl::OkStatus();
  const std::vector<std::string> value = {*deferrable ? "on" : "off"};
  return settings->Set(as_default ? "default_transaction_deferrable" : "transaction_deferrable",
                       value, /*local=*/!as_default);
}

}  // namespace

absl::Status Session::Core::CheckAccepted(const syntax::Statement& statement) const {
  if (!block_.failed() || EndsFailure(statement)) return absl::OkStatus();
  return SqlError(
      sqlstate::kFailedTransaction,
      "current transaction is aborted, commands ignored until end of transaction block");
}

Task<absl::Status> Session::Core::RunStatement(const BoundStatement* bound, ResultSink* sink) {
  CO_RETURN_IF_ERROR(CheckAccepted(*bound->statement));
  const auto query = [&](bool writes) {
    const auto work = [this](const BoundStatement* statement, SqlTransaction* transaction,
                             ResultSink* results) {
      return RunQuery(statement, transaction, results);
    };
    return Transact({.work = work, .statement = bound}, writes, sink);
  };
  co_return co_await std::visit(
      Overloaded{
          [&](const syntax::Select&) { return query(!bound->IsPlainRead()); },
          [&](const syntax::Insert&) { return query(true); },
          [&](const syntax::Update&) { return query(true); },
          [&](const syntax::Delete&) { return query(true); },
          [&](const syntax::Copy&) { return Copy(bound, sink); },
          [&](const syntax::SchemaChange&) {
            return Transact(
                {.work = std::bind_front(&Core::RunSchemaChange, this), .statement = bound},
                /*writes=*/true, sink);
          },
          [&](const Control& control) { return ControlTransaction(&control, sink); },
          [&](const syntax::Set& set) { return RunSet(&set, sink); },
          [&](const syntax::Show& show) { return Show(&show, sink); },
          [&](const syntax::Prepare&) { return PrepareInSql(bound, sink); },
          [&](const syntax::Execute&) { return ExecuteInSql(bound, sink); },
          [&](const syntax::Deallocate& node) {
            return Answer(Deallocate(node.name),
                          node.name.empty() ? "DEALLOCATE ALL" : "DEALLOCATE", sink);
          },
          [&](const syntax::DeclareCursor&) { return DeclareCursor(bound, sink); },
          [&](const syntax::Fetch& fetch) { return Fetch(&fetch, sink); },
          [&](const syntax::CloseCursor& node) {
            return Answer(CloseCursor(node.name),
                          node.name.empty() ? "CLOSE CURSOR ALL" : "CLOSE CURSOR", sink);
          },
          [&](const syntax::Explain&) { return Explain(bound, sink); },
          [&](const syntax::Discard& discard) { return Discard(&discard, sink); },
          [&](const syntax::Do& block) { return Do(&block, sink); },
          [&](const syntax::ChannelCommand&) { return RunChannelCommand(bound, sink); },
          [&](const syntax::LockTable&) { return LockTables(bound, sink); },
          [&](const syntax::SetConstraints&) { return SetConstraints(bound, sink); },
          [&](const syntax::Comment&) { return Comment(bound, sink); },
          [&](const syntax::Maintenance& command) { return Maintain(&command, sink); },
          [&](const syntax::ChangeRole& role) { return ChangeRole(&role, sink); },
          [&](const syntax::DropRole& drop) { return DropRoles(&drop, sink); },
      },
      bound->statement->node);
}

void Session::Core::Warn(absl::string_view sqlstate, absl::string_view message) {
  notices_.push_back({.sqlstate = std::string(sqlstate), .message = std::string(message)});
}

absl::Status Session::Core::RequireBlock(absl::string_view what) const {
  if (block_.open()) return absl::OkStatus();
  return SqlError(sqlstate::kNoActiveTransaction,
                  absl::StrCat(what, " can only be used in transaction blocks"));
}

// --- Transactions ---

Task<absl::Status> Session::Core::ControlTransaction(const Control* control, ResultSink* sink) {
  absl::Status status;
  std::string tag;
  switch (control->kind) {
    case Control::Kind::kBegin:
      status = Begin(*control);
      status.Update(SetDeferrable(control->deferrable, /*as_default=*/false, &settings_));
      tag = control->start ? "START TRANSACTION" : "BEGIN";
      break;
    case Control::Kind::kCommit:
    case Control::Kind::kRollback: {
      CO_ASSIGN_OR_RETURN(tag, co_await EndBlock(control));
      break;
    }
    case Control::Kind::kSavepoint:
      status = RequireBlock("SAVEPOINT");
      if (status.ok()) block_.Save(control->savepoint);
      tag = "SAVEPOINT";
      break;
    case Control::Kind::kRelease:
      status = RequireBlock("RELEASE SAVEPOINT");
      if (status.ok()) status = block_.Release(control->savepoint);
      tag = "RELEASE";
      break;
    case Control::Kind::kRollbackTo:
      status = RequireBlock("ROLLBACK TO SAVEPOINT");
      if (status.ok()) status = RollBackTo(control->savepoint);
      tag = "ROLLBACK";
      break;
  }
  co_return co_await Answer(std::move(status), std::move(tag), sink);
}

absl::Status Session::Core::Begin(const Control& control) {
  if (block_.open() && block_.is_explicit()) {
    Warn(sqlstate::kActiveTransaction, "there is already a transaction in progress");
  }
  const bool read_only = control.read_only.value_or(settings_.effects().read_only);
  if (block_.open()) {
    block_.MakeExplicit();
    RETURN_IF_ERROR(SetIsolation(control.isolation));
    if (!control.read_only.has_value()) return absl::OkStatus();
    return block_.SetMode(BlockOptions(read_only, block_.isolation()));
  }
  block_.Open(/*is_explicit=*/true, BlockOptions(read_only, DefaultIsolation()));
  return SetIsolation(control.isolation);
}

Task<absl::StatusOr<std::string>> Session::Core::EndBlock(const Control* control) {
  const bool commits = control->kind == Control::Kind::kCommit && !block_.failed();
  if (control->chain && !block_.is_explicit()) {
    co_return SqlError(sqlstate::kNoActiveTransaction,
                       absl::StrCat(commits ? "COMMIT" : "ROLLBACK",
                                    " AND CHAIN can only be used in transaction blocks"));
  }
  if (!block_.open()) {
    Warn(sqlstate::kNoActiveTransaction, "there is no transaction in progress");
    co_return commits ? "COMMIT" : "ROLLBACK";
  }
  const bool read_only = block_.read_only();
  const Isolation isolation = block_.isolation();
  if (commits) {
    CO_RETURN_IF_ERROR(co_await CommitBlock());
  } else {
    RollBackBlock();
  }
  if (control->chain) {
    calls_.locks().EndTransaction();
    block_.Open(/*is_explicit=*/true, BlockOptions(read_only, isolation));
  }
  co_return commits ? "COMMIT" : "ROLLBACK";
}

Task<absl::Status> Session::Core::CommitBlock() {
  absl::Status status = co_await KeepHeldCursors();
  const auto work = [this](const BoundStatement*, SqlTransaction* transaction, ResultSink*) {
    return Commit(transaction);
  };
  BlockStep commit{.work = work, .kind = BlockStep::Kind::kCommit};
  if (status.ok()) status = co_await replayer_.Run(std::move(commit), /*sink=*/nullptr);
  if (!status.ok()) {
    RollBackBlock();
    co_return status;
  }
  block_.EndCommitted();
  for (auto& [name, portal] : portals_) portal.committed = true;
  co_return absl::OkStatus();
}

void Session::Core::RollBackBlock() {
  ClosePortals();
  block_.RollBack();
}

absl::Status Session::Core::RollBackTo(const std::string& savepoint) {
  ASSIGN_OR_RETURN(const uint64_t number, block_.RollBackTo(savepoint));
  calls_.locks().RollBackTo(number);
  std::erase_if(portals_, [number](const auto& entry) { return entry.second.savepoint >= number; });
  return absl::OkStatus();
}

// --- LISTEN and NOTIFY ---

Task<absl::Status> Session::Core::RunChannelCommand(const BoundStatement* bound, ResultSink* sink) {
  using Kind = syntax::ChannelCommand::Kind;
  const auto* const command = &std::get<syntax::ChannelCommand>(bound->statement->node);
  // Connection pools send UNLISTEN after each use, so it must be cheap when there is nothing to do.
  const bool has_channels = channels_.listening() || !block_.loss().ok() ||
                            (block_.open() && !block_.transaction()->channel_commands().empty());
  if (command->kind != Kind::kUnlisten || has_channels) {
    const auto work = [this, command](const BoundStatement*, SqlTransaction* transaction,
                                      ResultSink*) {
      return AddChannelCommand(command, transaction);
    };
    BlockStep step{.work = work, .statement = bound};
    CO_RETURN_IF_ERROR(co_await Transact(std::move(step), /*writes=*/true, sink));
  }
  if (command->kind == Kind::kNotify) co_return co_await sink->Complete("NOTIFY");
  co_return co_await sink->Complete(command->kind == Kind::kListen ? "LISTEN" : "UNLISTEN");
}

Task<absl::Status> Session::Core::AddChannelCommand(const syntax::ChannelCommand* command,
                                                    SqlTransaction* transaction) {
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  CO_RETURN_IF_ERROR(co_await transaction->FixSnapshot());
  transaction->Begin();
  co_return transaction->channel_commands().Add(&channels_, process_id(), *command);
}

// --- Settings ---

absl::Status Session::Core::Set(const syntax::Set& set) {
  if (set.name == "transaction" || set.name == "session characteristics")
    return SetTransaction(set);
  if (set.name == "transaction_read_only" && set.values.has_value()) {
    ASSIGN_OR_RETURN(const bool read_only,
                     IsOn(SettingDefinitions()[*FindSetting(set.name)], *set.values));
    return SetTransaction({.name = "transaction", .read_only = read_only});
  }
  if (set.name == "transaction_isolation" && set.values.has_value()) {
    const SettingDefinition& setting = SettingDefinitions()[*FindSetting(set.name)];
    ASSIGN_OR_RETURN(const std::string name, setting.check(setting, *set.values));
    return SetIsolation(name);
  }
  if (set.name.empty()) {
    settings_.ResetAll();
    UpdateFormat();
    return absl::OkStatus();
  }
  if (set.local && !block_.open()) {
    Warn(sqlstate::kNoActiveTransaction, "SET LOCAL can only be used in transaction blocks");
    return absl::OkStatus();
  }
  std::optional<std::vector<std::string>> values = set.values;
  if (set.name == "search_path" && values.has_value()) {
    for (std::string& schema : *values) schema = QuoteIdentifier(schema);
  }
  RETURN_IF_ERROR(settings_.Set(set.name, values, set.local));
  UpdateFormat();  // Later statements of the same text use the new format.
  // A read-only block that has not read yet adopts the new read timestamp.
  if (absl::StartsWith(set.name, "isochron.read_") && block_.open() && block_.read_only()) {
    return block_.SetMode(BlockOptions(/*read_only=*/true, block_.isolation()));
  }
  return absl::OkStatus();
}

absl::Status Session::Core::SetConfig(const std::string& name,
                                      const std::optional<std::string>& value, bool local) {
  const runtime::OnLoop on_loop;
  // These settings would replace the transaction in which the calling query runs.
  if (name == "transaction_read_only" ||
      (absl::StartsWith(name, "isochron.read_") && block_.is_explicit() && block_.read_only())) {
    return NotSupported(absl::StrCat("set_config() of ", name, " for the current transaction"));
  }
  if (name == "transaction_isolation") return SetIsolationInQuery(value);
  std::optional<std::vector<std::string>> values;
  if (value.has_value()) values.emplace(1, *value);
  inputs_.NoteEffect({Datum(name), value ? Datum(*value) : Datum(), Datum(local)});
  RETURN_IF_ERROR(settings_.Set(name, values, local));
  UpdateFormat();
  return absl::OkStatus();
}

absl::Status Session::Core::SetTransaction(const syntax::Set& set) {
  if (set.name == "session characteristics") {
    RETURN_IF_ERROR(SetDeferrable(set.deferrable, /*as_default=*/true, &settings_));
    if (set.isolation.has_value()) {
      RETURN_IF_ERROR(settings_.Set("default_transaction_isolation", {{*set.isolation}}, false));
    }
    if (!set.read_only.has_value()) return absl::OkStatus();
    return settings_.Set("default_transaction_read_only", {{*set.read_only ? "on" : "off"}}, false);
  }
  if (!block_.open()) {
    Warn(sqlstate::kNoActiveTransaction, "SET TRANSACTION can only be used in transaction blocks");
    return absl::OkStatus();
  }
  RETURN_IF_ERROR(SetIsolation(set.isolation));
  RETURN_IF_ERROR(SetDeferrable(set.deferrable, /*as_default=*/false, &settings_));
  if (!set.read_only.has_value()) return absl::OkStatus();
  return block_.SetMode(BlockOptions(*set.read_only, block_.isolation()));
}

std::optional<std::string> Session::Core::Setting(absl::string_view name) const {
  if (absl::EqualsIgnoreCase(name, "transaction_read_only")) {
    return read_only() ? "on" : "off";
  }
  if (absl::EqualsIgnoreCase(name, "transaction_isolation")) {
    return std::string(IsolationName(CurrentIsolation()));
  }
  if (absl::EqualsIgnoreCase(name, "default_transaction_isolation")) {
    return std::string(IsolationName(DefaultIsolation()));
  }
  if (absl::EqualsIgnoreCase(name, "isochron.commit_timestamp")) {
    return last_commit_.has_value() ? ExactText(*last_commit_) : "";
  }
  if (absl::EqualsIgnoreCase(name, "isochron.transaction_id")) {
    const SqlTransaction* const transaction = block_.transaction();
    if (transaction != nullptr && transaction->id().has_value()) {
      return txn::ToText(*transaction->id());
    }
    return last_transaction_.has_value() ? txn::ToText(*last_transaction_) : "";
  }
  return settings_.Get(name);
}

Task<absl::Status> Session::Core::Show(const syntax::Show* show, ResultSink* sink) {
  const bool all = show->name == "all";
  CO_ASSIGN_OR_RETURN(StatementDescription description, DescribeShow(show->name));
  std::vector<Row> rows;
  if (all) {
    for (const Settings::Line& line : settings_.All()) {
      rows.push_back({Datum(std::string(line.name)), Datum(*Setting(line.name)),
                      Datum(std::string(line.description))});
    }
  } else {
    rows.push_back({Datum(*Setting(show->name))});
  }
  CO_RETURN_IF_ERROR(co_await sink->Columns(*std::move(description.columns)));
  CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  co_return co_await sink->Complete("SHOW");
}

absl::StatusOr<StatementDescription> Session::Core::DescribeShow(const std::string& name) const {
  const auto text = [](absl::string_view column) {
    return OutputColumn{.name = std::string(column), .type = kTextType};
  };
  if (name == "all") {
    return StatementDescription{.parameters = {},
                                .columns = {{text("name"), text("setting"), text("description")}}};
  }
  if (!Setting(name).has_value()) {
    return SqlError(sqlstate::kUndefinedObject,
                    absl::StrCat("unrecognized configuration parameter \"", name, "\""));
  }
  const std::optional<size_t> index = FindSetting(name);
  return StatementDescription{
      .parameters = {},
      .columns = {{text(index.has_value() ? SettingDefinitions()[*index].name : name)}}};
}

absl::Status Session::Core::DiscardAll() {
  if (block_.open()) {
    return SqlError(sqlstate::kActiveTransaction,
                    "DISCARD ALL cannot run inside a transaction block");
  }
  portals_.clear();
  statements_.clear();
  channels_.UnlistenAll();
  calls_.ForgetSequences();
  calls_.locks().UnlockAll();
  settings_.ResetAll();
  return absl::OkStatus();
}

}  // namespace sql
