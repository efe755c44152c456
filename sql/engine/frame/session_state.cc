#include "sql/engine/frame/session_state.h"

#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/executor.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/features.h"
#include "sql/engine/frame/replayer.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/settings/history_settings.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/frame/transaction/channels.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/error.h"

namespace sql {

namespace {

// The calling query has fixed the level of its transaction, so set_config() can only confirm it.
absl::Status ConfirmIsolation(const SessionState& session, const std::string& name) {
  const SettingDefinition& setting = SettingDefinitions()[*FindSetting("transaction_isolation")];
  ASSIGN_OR_RETURN(const std::string checked, setting.check(setting, {name}));
  const Isolation named = FindIsolation(checked).value_or(Isolation::kSerializable);
  if (session.IsolationFor(named) == session.isolation()) return absl::OkStatus();
  return SqlError(sqlstate::kActiveTransaction,
                  "SET TRANSACTION ISOLATION LEVEL must be called before any query");
}

}  // namespace

struct SessionState::Parts {
  explicit Parts(SessionState* session)
      : channels(&session->database.coordination().notifications(),
                 &session->database.gateway().map(), session->database.world().node().value(),
                 session->scope.database()),
        block(&session->database, &session->settings, &session->record),
        locks(&session->database.coordination().advisory_locks()),
        replayer(session) {}

  SessionChannels channels;
  TransactionBlock block;
  HeldLocks locks;
  SessionSequences sequences;
  Replayer replayer;
};

SessionState::SessionState(LoopShared* shared, SessionRecord identity, TableId database_id,
                           std::vector<std::string> aliases)
    : database(*shared),
      database_aliases(std::move(aliases)),
      is_guest(identity.process_id != 0),
      record(std::move(identity)),
      scope(database_id),
      inputs{database.world().random().Fork()},
      tally{database.counts()},
      parts(std::make_unique<Parts>(this)),
      channels(parts->channels),
      block(parts->block),
      locks(parts->locks),
      sequences(parts->sequences),
      replayer(parts->replayer) {
  if (!is_guest) record.process_id = database.Register(&record);
  settings.Fix("session_authorization", record.user);
  const Services& services = database.services();
  observer = services.observer->ObserveSession();
  hooks.reserve(services.session_hooks.size());
  for (const auto make : services.session_hooks) hooks.push_back(make(this));
}

SessionState::~SessionState() {
  if (!scope.temporary_schema().empty() && !runtime::Executor::Current().crashing()) {
    database.temporary_schemas().Release(scope.database(), scope.temporary_schema());
  }
  if (!is_guest) database.Unregister(record.process_id);
}

void SessionState::ApplySettings() {
  if (settings.AreUntouchedSince(applied_settings)) return;
  applied_settings = settings.Save();
  const SettingEffects& effects = settings.effects();
  time_zone = effects.time_zone;
  record.application_name = effects.application_name;
  format.time_zone = &time_zone;
  format.interval_style = effects.interval_style;
  format.date_order = effects.date_order;
  format.bytea_escape = effects.bytea_escape;
  format.xml_documents = effects.xml_documents;
  format.extra_float_digits = effects.extra_float_digits;
}

std::optional<std::string> SessionState::Setting(absl::string_view name) const {
  if (absl::EqualsIgnoreCase(name, "transaction_read_only")) return read_only() ? "on" : "off";
  if (absl::EqualsIgnoreCase(name, "in_hot_standby")) return on_standby ? "on" : "off";
  if (absl::EqualsIgnoreCase(name, "transaction_isolation")) {
    return std::string(IsolationName(isolation()));
  }
  if (absl::EqualsIgnoreCase(name, "default_transaction_isolation")) {
    return std::string(IsolationName(default_isolation()));
  }
  if (absl::EqualsIgnoreCase(name, "max_connections") ||
      absl::EqualsIgnoreCase(name, "max_wal_senders"))
    return std::to_string(database.shared().connections_max());
  if (absl::EqualsIgnoreCase(name, "port") && absl::StrContains(server_address, ':'))
    return server_address.substr(server_address.rfind(':') + 1);
  if (absl::EqualsIgnoreCase(name, "isochron.commit_timestamp")) {
    return last_commit.has_value() ? ExactText(*last_commit) : "";
  }
  if (absl::EqualsIgnoreCase(name, "isochron.transaction_id")) {
    std::optional<txn::TransactionId> id;
    if (block.transaction() != nullptr) id = block.transaction()->id();
    if (!id.has_value()) id = last_transaction;
    return id.has_value() ? txn::ToText(*id) : "";
  }
  if (absl::EqualsIgnoreCase(name, kHistoryRetention) && settings.Get(name) == "") {
    const int64_t seconds = database.options().history.retention / std::chrono::seconds(1);
    return CheckHistorySetting(kHistoryRetention, absl::StrCat(seconds, "s")).value_or("");
  }
  std::optional<std::string> value = settings.Get(name);
  if (value && syntax::IsSecretSetting(name)) return syntax::ValueUnlessSecret(name, *value);
  return value;
}

absl::Status SessionState::CheckSetConfig(const std::string& name,
                                          const std::optional<std::string>& value) const {
  // These settings would replace the transaction in which the calling query runs.
  if (name == "transaction_read_only" ||
      (IsReadTimeSetting(name) && block.is_explicit() && block.read_only())) {
    return NotSupported(absl::StrCat("set_config() of ", name, " for the current transaction"));
  }
  return name == "transaction_isolation" && value ? ConfirmIsolation(*this, *value)
                                                  : absl::OkStatus();
}

void SessionState::NoteCatalog(const Catalog& catalog) const {
  for (const auto& service : hooks) service->NoteCatalog(catalog);
}

runtime::Task<void> SessionState::ReleaseLocks() {
  if (block.transaction() == nullptr) locks.EndTransaction();
  return locks.Flush();
}

absl::Status SessionState::StayHome() const {
  return route != nullptr ? route->StayHome() : absl::OkStatus();
}

std::string SessionState::TemporarySchema() {
  if (scope.temporary_schema().empty()) {
    scope.set_temporary_schema(database.temporary_schemas().Acquire());
  }
  return scope.temporary_schema();
}

// --- The mode of transactions ---

Isolation SessionState::isolation() const {
  return block.open() ? block.isolation() : default_isolation();
}

bool SessionState::read_only() const {
  return block.open() && !block.is_one_query() ? block.read_only() : default_read_only();
}

Isolation SessionState::IsolationFor(Isolation named) const {
  const bool counts = settings.effects().isolation_levels &&
                      database.world().level().Allows(runtime::feature::kIsolationLevels);
  return counts ? named : Isolation::kSerializable;
}

SqlTransactionOptions SessionState::ReadOptions() const {
  const SettingEffects& effects = settings.effects();
  ReadTime time{.at = effects.read_timestamp, .staleness = effects.read_staleness};
  if (!time.is_past() && effects.max_staleness)
    time = {.staleness = effects.max_staleness, .bounded = true};
  return {.read_only = true,
          .time = time,
          .neighbours = &database.forwarder().neighbours(),
          .isolation = default_isolation(),
          .one_query = true,
          .inputs = &inputs};
}

SqlTransactionOptions SessionState::WriteOptions() {
  const bool keeps_timeline = request.wants_timeline || settings.effects().keep_timeline;
  return {.isolation = default_isolation(),
          .lost_age = &lost_age,
          .timeline = keeps_timeline ? &timeline : nullptr,
          .tally = &tally,
          .session = &record,
          .advisory_locks = &locks,
          .lock_waited = &request.lock_waited,
          .inputs = &inputs,
          .settings = &settings};
}

SqlTransactionOptions SessionState::BlockOptions(bool only_reads, Isolation level) {
  only_reads = only_reads || on_standby;
  SqlTransactionOptions options = only_reads ? ReadOptions() : WriteOptions();
  options.isolation = level;
  options.one_query = false;
  options.writes_temporary = only_reads && !options.time.is_past() &&
                             !scope.temporary_schema().empty() &&
                             database.world().level().Allows(runtime::feature::kTemporaryWrites);
  return options;
}

SqlTransactionOptions SessionState::DefaultOptions() {
  return BlockOptions(settings.effects().read_only, default_isolation());
}

}  // namespace sql
