#include "sql/engine/session/database.h"

#include <algorithm>
#include <functional>
#include <iterator>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/features.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/results/held_results.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/shared/learned_locks_keeper.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/session/session.h"
#include "sql/engine/session/statement_jobs.h"
#include "sql/engine/session/vector_rebalancer.h"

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

// Runs a statement as the built-in superuser, and returns the first value of its result.
Task<absl::StatusOr<Datum>> AskAsNode(Database* database, std::string text) {
  // It is a superuser's session, so it must not find the functions and operators of users.
  Session session(database, {.application_name = "login", .settings = {{"search_path", ""}}});
  FirstValue first;
  CO_RETURN_IF_ERROR(co_await session.Run(std::move(text), &first));
  co_return first.value().value_or(Datum());
}

std::string QuotedText(const std::string& text) {
  return absl::StrCat("'", absl::StrReplaceAll(text, {{"'", "''"}}), "'");
}

struct SessionLimit {
  int32_t sessions_max;
  std::string holder;     // For the error.
  std::string condition;  // It selects the rows of isochron.sessions that count.
  // This node's logins that count. Some may not have their sessions yet.
  std::vector<std::weak_ptr<const CountedLogin>> earlier = {};
};

// A session has the name that its client gave, and any name may be an alias of the first database.
std::string ClientsOf(const Catalog& catalog, const DatabaseDefinition& database) {
  std::string condition = "client_address IS NOT NULL AND database ";
  if (database.id != kInitialDatabase) return condition + "= " + QuotedText(database.name);
  condition += "NOT IN ('template1'";
  for (const DatabaseDefinition* const other : catalog.databases()) {
    if (other->id != kInitialDatabase) absl::StrAppend(&condition, ", ", QuotedText(other->name));
  }
  return condition + ")";
}

Task<absl::Status> CheckRoomUnder(Database* database, const SessionLimit* limit) {
  if (limit->sessions_max < 0) co_return absl::OkStatus();
  // It has the process ids of this node, and -1 for each session of another node.
  CO_ASSIGN_OR_RETURN(
      const Datum found,
      co_await AskAsNode(database, absl::StrCat("SELECT array_agg(CASE node WHEN ",
                                                database->core().world().node().value(),
                                                " THEN session ELSE -1 END) FROM isochron.sessions "
                                                "WHERE ",
                                                limit->condition)));
  std::multiset<int64_t> open;
  if (!found.is_null()) {
    for (const Datum& process_id : found.array().elements) open.insert(process_id.integer());
  }
  const auto is_missing = [&open](const std::weak_ptr<const CountedLogin>& earlier) {
    const std::shared_ptr<const CountedLogin> login = earlier.lock();
    return login != nullptr && !open.contains(login->process_id);
  };
  if (std::ssize(open) + std::ranges::count_if(limit->earlier, is_missing) < limit->sessions_max)
    co_return absl::OkStatus();
  co_return SqlError(sqlstate::kTooManyConnections, "too many connections for " + limit->holder);
}

}  // namespace

Database::Database(runtime::World* world, truetime::TrueTime* truetime, txn::Gateway* gateway,
                   ClusterServices* cluster, Services services, const DatabaseOptions& options)
    : core_(std::make_unique<LoopShared>(
          world, truetime, gateway, cluster, std::move(services), options,
          options.primary != nullptr ? &options.primary->core() : nullptr,
          std::bind_front(&DropTemporarySchema, this))) {
  rebalancer_ = std::make_unique<VectorRebalancer>(core_.get());
  if (options.primary != nullptr) return;
  JobRunner* const runner = core_->job_runner();
  RegisterStatementJobs(this, runner);
  for (const ServiceJob& job : core_->services().jobs)
    runner->Register(std::string(job.kind), job.make(this));
  for (const auto start : core_->services().background) background_.push_back(start(this));
  learned_locks_keeper_ =
      std::make_unique<LearnedLocksKeeper>(world, gateway, &core_->shared().learned_locks());
}

Database::~Database() = default;

Task<void> Database::Close() {
  co_await rebalancer_->Close();
  if (JobRunner* const runner = core_->job_runner()) co_await runner->Close();
  if (HistoryKeeper* const keeper = core_->history_keeper()) co_await keeper->Close();
  co_await core_->temporary_schemas().Close();
  NodeShared::LoopPart& part = core_->shared().PartOfThisLoop();
  CHECK(part.sessions.empty());
  part.sizes = nullptr;
  part.gateway = nullptr;
  if (learned_locks_keeper_ != nullptr) co_await learned_locks_keeper_->Close();
  for (size_t left = background_.size(); left > 0; --left) co_await background_[left - 1]->Close();
  co_await core_->long_texts().Close();
  co_await core_->sizes().Close();
  if (StatisticsKeeper* const keeper = core_->own_keeper()) co_await keeper->Close();
  co_await core_->schema().Close();
  if (core_->options().primary == nullptr) co_await core_->coordination().Close();
  if (core_->options().primary == nullptr) co_await core_->liveness().Close();
  co_await core_->catalogs().Close();
  if (core_->options().primary == nullptr && core_->schema_lease() != nullptr) {
    co_await core_->schema_lease()->Close();
  }
}

Task<absl::StatusOr<std::optional<Role>>> Database::FindRole(std::string name) {
  CO_ASSIGN_OR_RETURN(std::optional<Role> role,
                      co_await core_->catalogs().NewestRole(std::move(name)));
  if (role && role->attributes.valid_until.value_or(INT64_MAX) < ToTimestamptz(core_->Now()))
    role->verifier.clear();
  co_return role;
}

Task<absl::Status> Database::Admit(SessionOptions* session) {
  std::shared_ptr<const Catalog> catalog = session->defaults.value_or(nullptr);
  if (catalog == nullptr) co_return absl::OkStatus();
  if (!catalog->enforces_rights()) {
    if (!options().enforce_rights || !core_->world().level().Allows(runtime::feature::kRights))
      co_return absl::OkStatus();
    // Any privilege statement will do, and this one changes nothing else.
    CO_RETURN_IF_ERROR(
        (co_await AskAsNode(this, "REASSIGN OWNED BY isochron TO isochron")).status());
    CO_ASSIGN_OR_RETURN(catalog, co_await NewestCatalog());
    session->defaults = catalog;
  }
  const Role* const role = catalog->FindRole(session->user);
  if (role == nullptr || !role->can_login) {
    co_return SqlError(
        sqlstate::kInvalidAuthorization,
        absl::StrCat("role \"", session->user,
                     role == nullptr ? "\" does not exist" : "\" is not permitted to log in"));
  }
  if (role->attributes.superuser) co_return absl::OkStatus();
  if (session->replication && !role->attributes.replicates) {
    co_return SqlError(sqlstate::kInsufficientPrivilege,
                       "must be superuser or replication role to start walsender");
  }
  const Catalog as_user(*catalog, {.database = session->database_id, .user = role->name});
  if (Rights(as_user).On(*catalog->Find(session->database_id)) & privilege::kConnect)
    co_return co_await CheckConnectionLimits(catalog.get(), role, session);
  co_return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied for database \"", session->database, "\""),
       .detail = "User does not have CONNECT privilege."});
}

Task<absl::Status> Database::CheckConnectionLimits(const Catalog* catalog, const Role* role,
                                                   SessionOptions* session) {
  const DatabaseDefinition& database =
      *catalog->Find(session->database_id)->As<DatabaseDefinition>();
  if (role->attributes.connection_limit < 0 && database.connection_limit < 0)
    co_return absl::OkStatus();
  SessionLimit of_role{role->attributes.connection_limit, "role \"" + role->name + "\"",
                       "user_name = " + QuotedText(role->name)};
  SessionLimit of_database{database.connection_limit, "database \"" + database.name + "\"",
                           ClientsOf(*catalog, database)};
  std::erase_if(counted_logins_, [](const auto& login) { return login.expired(); });
  for (const std::weak_ptr<const CountedLogin>& earlier : counted_logins_) {
    const std::shared_ptr<const CountedLogin> login = earlier.lock();
    if (login == nullptr) continue;
    if (login->user == role->name) of_role.earlier.push_back(earlier);
    if (login->database == database.id) of_database.earlier.push_back(earlier);
  }
  auto counted = std::make_shared<CountedLogin>(role->name, database.id);
  counted_logins_.push_back(counted);
  CO_RETURN_IF_ERROR(co_await CheckRoomUnder(this, &of_role));
  CO_RETURN_IF_ERROR(co_await CheckRoomUnder(this, &of_database));
  session->counted = std::move(counted);
  co_return absl::OkStatus();
}

const DatabaseOptions& Database::options() const { return core_->options(); }

const Services& Database::services() const { return core_->services(); }

Task<bool> Database::CancelStatement(int32_t process_id) {
  return core_->shared().Signal(process_id, SessionSignal::kCancel);
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Database::NewestCatalog() {
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await core_->catalogs().Newest());
  co_return std::move(lease.catalog);
}

Task<absl::StatusOr<std::shared_ptr<const Catalog>>> Database::CatalogForLogin() {
  CO_ASSIGN_OR_RETURN(CatalogLease lease, co_await core_->catalogs().NewestOrKept());
  co_return std::move(lease.catalog);
}

Task<std::shared_ptr<const Catalog>> Database::CatalogIfInReach() {
  constexpr runtime::Duration kLoginWait = std::chrono::seconds(1);
  co_return (co_await runtime::WithTimeout(kLoginWait, CatalogForLogin())).value_or(nullptr);
}

}  // namespace sql
