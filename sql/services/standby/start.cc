#include "sql/services/standby/start.h"

#include <cstdint>
#include <functional>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/levels/release.h"
#include "sql/engine/catalog/features.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/stripes.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/migration/transaction_catalog.h"
#include "sql/engine/types/error.h"
#include "sql/services/changes/lsn.h"
#include "sql/services/changes/slot_rows.h"
#include "sql/services/changes/standby_keys.h"
#include "sql/services/standby/source.h"
#include "sql/services/standby/standby_rows.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql::standby {

using runtime::Task;

namespace {

absl::Status NotNew(const char* reason) {
  return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                   .message = "only a new cluster can become a standby",
                   .detail = reason});
}

// A cluster is new if it has reserved no id and stores no row. A node would keep its reserved ids,
// and the first cluster may assign the same ones.
Task<absl::Status> CheckClusterIsNew(txn::Transaction* transaction) {
  const storage::KeyRange ids{SystemKey(SystemRows::kTableIds, 0),
                              SystemKey(SystemRows::kTableIds, kParts)};
  for (const storage::KeyRange& range : {ids, changes::StandbyDataRanges({}).front()}) {
    txn::RangeReader reader(transaction, {.range = range, .rows_max = 1}, txn::LockMode::kShared);
    reader.Keep([](const txn::ScannedRow& row) { return !IsInStripe(row.key); });
    CO_ASSIGN_OR_RETURN(const auto first, co_await reader.NextFilled());
    if (!first.empty()) co_return NotNew("This one has had objects other than roles.");
  }
  co_return absl::OkStatus();
}

// The consumer of a slot would get the first copy as if it were a series of transactions.
Task<absl::Status> CheckClusterHasNoSlots(txn::Gateway* gateway) {
  CO_ASSIGN_OR_RETURN(const auto slots, co_await changes::ReadSlots(gateway, {}));
  co_return slots.empty() ? absl::OkStatus() : NotNew("This one has replication slots.");
}

// Returns the one value that `query` gives in the first cluster.
Task<absl::StatusOr<std::string>> AskSource(const Source* source, std::string query) {
  CO_ASSIGN_OR_RETURN(const auto rows, co_await source->connection->Query(std::move(query), 1));
  co_return rows.empty() ? "" : rows.front().front().value_or("");
}

// Returns the reason why the first cluster can feed no standby, or else `refusal`, which is its own
// error. That error knows nothing of standbys, or does not say which cluster it means.
Task<absl::Status> ExplainRefusedSlot(const Source* source, absl::Status refusal) {
  const auto version = co_await AskSource(source, "SELECT pg_catalog.version()");
  if (version.ok() && !absl::StrContains(*version, "Isochron")) {
    co_return SqlError({.sqlstate = sqlstate::kFeatureNotSupported,
                        .message = "a standby of a server other than Isochron is not supported",
                        .hint = "Use isochron migrate or CREATE SUBSCRIPTION."});
  }
  const auto text = co_await AskSource(source, "SELECT level FROM isochron.cluster_level");
  const runtime::Level needed = runtime::feature::kStandby.level;
  uint32_t level = 0;
  if (!text.ok() || !absl::SimpleAtoi(*text, &level) || level >= runtime::NumberOf(needed))
    co_return refusal;
  co_return SqlError(
      {.sqlstate = sqlstate::kNotInPrerequisiteState,
       .message = absl::StrCat("the first cluster is at level ", level, ", but a standby needs ",
                               runtime::DescribeLevel(needed)),
       .hint = "Upgrade and finalize the first cluster."});
}

// Returns a timestamp from which the slot keeps all changes. An earlier try may have left the slot.
// If that slot has lost its history, it can feed no standby, and is made anew.
Task<absl::StatusOr<runtime::Timestamp>> CreateSlotInSource(const Source* source,
                                                            std::string slot) {
  const std::string create =
      absl::StrCat("CREATE_REPLICATION_SLOT ", slot, " LOGICAL ", changes::kStandbyPlugin);
  auto rows = co_await source->connection->Query(create, 4);
  if (HasState(rows.status(), sqlstate::kDuplicateObject)) {
    const std::string query = absl::StrCat(
        "SELECT wal_status FROM pg_catalog.pg_replication_slots WHERE slot_name = '", slot, "'");
    CO_ASSIGN_OR_RETURN(const std::string wal_status, co_await AskSource(source, query));
    if (wal_status != "lost") co_return source->now;
    CO_RETURN_IF_ERROR(
        (co_await source->connection->Query("DROP_REPLICATION_SLOT " + slot)).status());
    rows = co_await source->connection->Query(create, 4);
  }
  if (!rows.ok()) co_return co_await ExplainRefusedSlot(source, rows.status());
  if (rows->size() != 1)
    co_return SqlError(sqlstate::kProtocolViolation, "the first cluster did not describe the slot");
  CO_ASSIGN_OR_RETURN(const changes::Lsn start, changes::ParseLsn(rows->front()[1].value_or("")));
  co_return changes::TimestampAt(start);
}

// Returns the record of a cluster that is about to become a standby.
Task<absl::StatusOr<StandbyRecord>> MeetSource(LoopShared* database, const Source* source) {
  txn::Gateway& gateway = database->gateway();
  CO_ASSIGN_OR_RETURN(const std::string own, co_await changes::SystemIdentifier(
                                                 &gateway, database->world().random().Next()));
  if (own == source->identifier)
    co_return SqlError(sqlstate::kInvalidParameter, "a cluster cannot be its own standby");
  CO_ASSIGN_OR_RETURN(const CatalogLease newest, co_await database->catalogs().Newest());
  if (newest.catalog->enforces_rights()) {
    // The predefined roles have records from the first privilege statement on.
    CO_ASSIGN_OR_RETURN(
        const auto rows,
        co_await source->connection->Query(
            "SELECT 1 FROM pg_catalog.pg_roles WHERE rolname = 'pg_database_owner'", 1));
    if (rows.empty()) {
      co_return SqlError(sqlstate::kNotInPrerequisiteState,
                         "this cluster enforces rights, but the first cluster does not");
    }
  }
  StandbyRecord record{
      .connection = "", .slot = "standby_" + own, .source = source->identifier, .copied_at = {}};
  CO_ASSIGN_OR_RETURN(record.copied_at, co_await CreateSlotInSource(source, record.slot));
  co_return record;
}

// Stores the standby's record and its job. A cluster that is a standby already takes only the
// connection from `wanted`.
Task<absl::Status> StoreStart(const StandbyRecord* wanted, JobRecord* job,
                              TransactionCatalog* catalog, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(subscriptions::Progress progress,
                      co_await subscriptions::LockProgress(kStandbyId, transaction));
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyRecord> old, co_await LockStandby(transaction));
  if (old && old->promoted) co_return NotNew("This one has been promoted.");
  if (old && old->source != wanted->source)
    co_return NotNew("This one has begun to follow another cluster.");
  StandbyRecord record = old.value_or(*wanted);
  record.connection = wanted->connection;
  CO_RETURN_IF_ERROR(PutStandby(record, transaction));
  if (progress.job != 0) CO_RETURN_IF_ERROR(co_await CancelJobIn(progress.job, transaction));
  CO_RETURN_IF_ERROR(co_await StartJobIn(job, transaction));
  progress.job = job->id;
  progress.error.clear();
  if (!old) progress.current_as_of = record.copied_at;
  CO_RETURN_IF_ERROR(subscriptions::PutProgress(kStandbyId, progress, transaction));
  if (old) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await CheckClusterIsNew(transaction));
  CO_RETURN_IF_ERROR(co_await catalog->Refresh());
  catalog->Change(ChangeToPhase(*catalog->current(), StandbyPhase::kCopying));
  co_return (co_await catalog->PrepareCommit(transaction)).status();
}

}  // namespace

Task<absl::StatusOr<std::string>> StartStandby(LoopShared* database, std::string connection,
                                               std::string user) {
  CO_RETURN_IF_ERROR(co_await database->world().level().Require(runtime::feature::kStandby));
  txn::Gateway& gateway = database->gateway();
  CO_ASSIGN_OR_RETURN(subscriptions::PublisherAddress address,
                      AddressOfSource(database, connection));
  CO_ASSIGN_OR_RETURN(const std::optional<StandbyState> state, co_await ReadStandby(&gateway));
  if (state && state->record.promoted) co_return NotNew("This one has been promoted.");
  if (!state) {  // These checks come first, so that a refusal leaves no slot in the first cluster.
    CO_RETURN_IF_ERROR((co_await gateway.Run(CheckClusterIsNew)).status());
    CO_RETURN_IF_ERROR(co_await CheckClusterHasNoSlots(&gateway));
  }
  CO_ASSIGN_OR_RETURN(const Source source, co_await ConnectToSource(std::move(address)));
  StandbyRecord record;
  if (state) {
    CO_RETURN_IF_ERROR(CheckSameSource(source, state->record.source));
    record = state->record;
  } else {
    CO_ASSIGN_OR_RETURN(record, co_await MeetSource(database, &source));
  }
  record.connection = connection;
  const std::string shown = subscriptions::WithoutPassword(connection);
  JobRecord job{.spec = {kStandbyJob, shown, std::move(user)},
                .created = database->Now(),
                .node = database->world().node()};
  CO_RETURN_IF_ERROR(co_await RunChangeExactlyOnce(&gateway, &database->catalogs(),
                                                   std::bind_front(StoreStart, &record, &job)));
  database->jobs().Wake();
  co_return absl::StrCat("job ", job.id, " follows ", shown, " through the slot ", record.slot);
}

}  // namespace sql::standby
