#include "sql/frame/identity.h"

#include <chrono>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/cluster_level.h"
#include "runtime/deadline.h"
#include "runtime/status_macros.h"
#include "sql/catalog/rights.h"
#include "sql/frame/settings/settings.h"
#include "sql/frame/settings/stored_defaults.h"

namespace sql {

using runtime::Task;

namespace {

constexpr char kAuthorizationSetting[] = "session_authorization";

// Returns null if a user without limits has to do without it. Such a user can go on reading a
// snapshot while the catalog's shard is out of reach.
Task<absl::StatusOr<std::shared_ptr<const Catalog>>> NewestForRights(Frame* frame) {
  constexpr runtime::Duration kWaitMax = std::chrono::seconds(1);
  constexpr runtime::Duration kTryEvery = std::chrono::seconds(10);
  SessionState& session = frame->session();
  SessionState::Login& login = session.login;
  VersionedCatalog& catalogs = session.database.catalogs();
  if (std::optional<CatalogLease> leased = catalogs.Leased()) co_return std::move(leased->catalog);
  if (std::optional<CatalogLease> kept = catalogs.Kept()) co_return std::move(kept->catalog);
  const bool is_other = frame->user() != session.record.user;
  if (login.limited || is_other || !Rights(frame->catalog()).is_superuser()) {
    CO_ASSIGN_OR_RETURN(CatalogLease newest, co_await catalogs.Newest());
    co_return std::move(newest.catalog);
  }
  if (login.role == ObjectId() || login.next_try > runtime::Now()) co_return nullptr;
  absl::StatusOr<CatalogLease> newest = co_await runtime::WithTimeout(kWaitMax, catalogs.Newest());
  if (newest.ok()) co_return std::move(newest->catalog);
  login.next_try = runtime::Now() + kTryEvery;
  co_return nullptr;
}

// A superuser keeps the snapshot as it is, so that a dump is consistent.
bool IsSuperuserIn(const Catalog& catalog, const Frame& frame) {
  return Rights(catalog, frame.login_user()).is_superuser() &&
         Rights(catalog, frame.user()).is_superuser();
}

}  // namespace

absl::Status NoteLogin(const std::shared_ptr<const Catalog>& catalog, SessionState* session) {
  const std::string& user = session->record.user;
  if (const Role* const role = catalog->FindRole(user)) session->login.role = role->id;
  session->login.limited = !Rights(*catalog, user).is_superuser();
  if (!session->login.limited) return absl::OkStatus();
  session->settings.Fix("is_superuser", "off");
  const Catalog as_user(*catalog, {.database = session->scope.database(), .user = user});
  for (const Settings::Line& line : session->settings.All()) {
    if (line.source == SettingSource::kClient)
      RETURN_IF_ERROR(RequireRightToSet(as_user, std::string(line.name)));
  }
  return absl::OkStatus();
}

Task<absl::Status> UseRightsInForce(Frame* frame) {
  LoopShared& database = frame->session().database;
  SqlTransaction* const transaction = frame->transaction();
  const bool may_change =
      database.world().level().Allows(runtime::feature::kRights) &&
      (frame->user() != kBootstrapRole || frame->login_user() != kBootstrapRole);
  if (!may_change || transaction == nullptr || !transaction->has_old_catalog())
    co_return CheckIdentity(*frame);
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> newest, co_await NewestForRights(frame));
  const std::shared_ptr<const Catalog> seen = frame->stored_catalog();
  const Catalog& committed = transaction->committed_catalog();
  if (newest != nullptr && newest->enforces_rights() && newest->version() > committed.version() &&
      !(IsSuperuserIn(*newest, *frame) && IsSuperuserIn(*seen, *frame))) {
    frame->UseCatalog(
        seen->With(database.catalogs().NewDraftVersion(), NewerRights(*seen, committed, *newest)));
  }
  co_return CheckIdentity(*frame);
}

absl::Status CheckIdentity(const Frame& frame) {
  const Catalog& catalog = *frame.stored_catalog();
  SessionState& session = frame.session();
  const std::string& login = session.record.user;
  if (!catalog.enforces_rights()) return absl::OkStatus();
  const Role* const role = catalog.FindRole(login);
  const bool is_past = session.ReadOptions().time.is_past();
  if (role == nullptr ||
      (session.login.role != ObjectId() && session.login.role != role->id && !is_past)) {
    session.record.terminate();
    return SqlError(sqlstate::kAdminShutdown,
                    absl::StrCat("the session's role \"", login, "\" does not exist any more"));
  }
  if (!catalog.is_draft() && !is_past) {
    session.login.role = role->id;
    session.login.limited = !role->attributes.superuser;
  }
  const SettingEffects& effects = session.settings.effects();
  if (effects.user == login && effects.session_user == login) return absl::OkStatus();
  RETURN_IF_ERROR(
      CheckMayBecome(frame.catalog(), login, effects.session_user, /*of_session=*/true));
  return CheckMayBecome(frame.catalog(), effects.session_user, effects.user, /*of_session=*/false);
}

bool SettingNeedsRoles(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values) {
  if (!values || values->empty()) return false;
  if (name == "session_replication_role") return true;
  return (name == "role" || name == kAuthorizationSetting) &&
         values->front() != frame.login_user() && values->front() != "none";
}

absl::Status SetAsUser(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values, bool local) {
  Settings& settings = frame.settings();
  const bool of_session = name == kAuthorizationSetting;
  const bool checked = SettingNeedsRoles(frame, name, values);
  if (name != "role" && !of_session) {
    if (checked) RETURN_IF_ERROR(RequireRightToSet(frame.catalog(), name));
    RETURN_IF_ERROR(settings.Set(name, values, local));
    if (values) WarnOfSetting(name, absl::StrJoin(*values, ", "), &frame.notices());
    return absl::OkStatus();
  }
  if (frame.acts_as_owner()) {
    return SqlError(
        sqlstate::kInsufficientPrivilege,
        absl::StrCat("cannot set parameter \"", name, "\" within security-definer function"));
  }
  if (checked) {
    const std::string& from = of_session ? frame.login_user() : settings.effects().session_user;
    RETURN_IF_ERROR(CheckMayBecome(frame.catalog(), from, values->front(), of_session));
  }
  RETURN_IF_ERROR(settings.Set(name, values, local));
  const bool is_login = frame.user() == frame.login_user() || frame.stored_catalog() == nullptr;
  settings.ShowSuperuser(
      is_login ? !frame.session().login.limited : Rights(frame.catalog()).is_superuser(), local);
  return absl::OkStatus();
}

}  // namespace sql
