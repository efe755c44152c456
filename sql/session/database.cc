#include "sql/session/database.h"

#include <utility>

#include "runtime/check.h"
#include "runtime/deadline.h"
#include "runtime/log.h"
#include "runtime/status_macros.h"
#include "sql/session/database_core.h"
#include "sql/session/exact_time.h"

namespace sql {

using runtime::Task;

Database::Database(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                   SystemViews* cluster_views, DatabaseOptions options)
    : core_(std::make_unique<Core>(this, world, truetime, gateway, cluster_views, options)) {}

Database::~Database() = default;

Task<void> Database::Close() {
  co_await core_->temporary_schemas().Close();
  NodeShared::LoopPart& part = core_->shared().PartOfThisLoop();
  CHECK(part.sessions.empty());
  part.sizes = nullptr;
  co_await core_->long_texts().Close();
  co_await core_->sizes().Close();
  co_await core_->schema().Close();
  if (core_->options().primary == nullptr) co_await core_->coordination().Close();
  co_await core_->catalogs().Close();
  if (core_->options().primary == nullptr && core_->schema_lease() != nullptr) {
    co_await core_->schema_lease()->Close();
  }
}

Task<absl::StatusOr<std::optional<Role>>> Database::FindRole(std::string name) {
  co_return co_await FindNewestRole(&core_->catalogs(), std::move(name));
}

void Database::Core::RecordInternalError(const ErrorReport& report) {
  internal_errors_.Add();
  world_.log().Write(runtime::Severity::kError, "sql.internal_error",
                     {{"message", report.message}, {"stack", report.detail}});
}

const DatabaseOptions& Database::options() const { return core_->options(); }

Task<bool> Database::CancelStatement(int32_t process_id) {
  return core_->shared().Signal(process_id, SessionSignal::kCancel);
}

Task<std::vector<Row>> Database::ReadSessions() const { return core_->ReadSessions(); }

Task<std::vector<Row>> Database::Core::ReadSessions() {
  std::vector<Row> rows;
  for (const SessionRecord& session : co_await shared_->Sessions()) {
    const auto text = [](const std::string& value) {
      return value.empty() ? Datum() : Datum(value);
    };
    rows.push_back({Datum(int64_t{world_.node().value()}), Datum(int64_t{session.process_id}),
                    Datum(session.user), Datum(session.application_name),
                    text(session.client_address), Datum(session.state),
                    Datum(ToTimestamptz(session.since)), Datum(session.query),
                    session.transaction ? Datum(txn::ToText(*session.transaction)) : Datum(),
                    Datum(session.database), Datum(session.replays)});
  }
  co_return rows;
}

Task<absl::StatusOr<std::vector<Role>>> Database::Core::Roles() {
  const std::unique_ptr<txn::ReadOnly> reads = gateway_.BeginReadOnly(txn::ReadBound::Strong());
  SnapshotRows rows(reads.get());
  co_return co_await ReadRoles(&rows, RowLock::kShared);
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Database::NewestCatalog() {
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await core_->catalogs().Newest());
  co_return std::move(lease.catalog);
}

Task<std::shared_ptr<const Catalog>> Database::CatalogIfInReach() {
  constexpr runtime::Duration kLoginWait = std::chrono::seconds(1);
  co_return (co_await runtime::WithTimeout(kLoginWait, NewestCatalog())).value_or(nullptr);
}

}  // namespace sql
