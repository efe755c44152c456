#include "sql/session/database.h"

#include <functional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/check.h"
#include "runtime/deadline.h"
#include "runtime/status_macros.h"
#include "sql/frame/results/held_results.h"
#include "sql/frame/shared/loop_shared.h"
#include "sql/session/session.h"
#include "sql/system/session_builtins.h"

namespace sql {

using runtime::Task;

namespace {

Task<absl::Status> DropTemporarySchema(Database* owner, TableId database, std::string name) {
  Session session(owner, {.application_name = "temporary schema cleanup", .database_id = database});
  HeldResults unread(nullptr, SIZE_MAX);
  const absl::Status dropped =
      co_await session.Run(absl::StrCat("DROP SCHEMA IF EXISTS ", name, " CASCADE"), &unread);
  co_return HasState(dropped, sqlstate::kInvalidDatabase) ? absl::OkStatus() : dropped;
}

}  // namespace

Database::Database(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                   ClusterServices* cluster, const DatabaseOptions& options)
    : core_(std::make_unique<LoopShared>(
          world, truetime, gateway, cluster,
          cluster != nullptr ? &cluster->builtins() : &SessionBuiltins(), options,
          options.primary != nullptr ? &options.primary->core() : nullptr,
          std::bind_front(&DropTemporarySchema, this))) {}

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
  co_return co_await core_->catalogs().NewestRole(std::move(name));
}

const DatabaseOptions& Database::options() const { return core_->options(); }

Task<bool> Database::CancelStatement(int32_t process_id) {
  return core_->shared().Signal(process_id, SessionSignal::kCancel);
}

Task<std::vector<Row>> Database::ReadSessions() const { return core_->ReadSessions(); }

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Database::NewestCatalog() {
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await core_->catalogs().Newest());
  co_return std::move(lease.catalog);
}

Task<std::shared_ptr<const Catalog>> Database::CatalogIfInReach() {
  constexpr runtime::Duration kLoginWait = std::chrono::seconds(1);
  co_return (co_await runtime::WithTimeout(kLoginWait, NewestCatalog())).value_or(nullptr);
}

}  // namespace sql
