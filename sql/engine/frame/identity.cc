#include "sql/engine/frame/identity.h"

#include <chrono>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/rights/cluster_privileges.h"
#include "sql/engine/catalog/rights/guarded_settings.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/catalog/snapshot_rights.h"
#include "sql/engine/define/features.h"
#include "sql/engine/frame/settings/settings.h"
#include "sql/engine/frame/settings/stored_defaults.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"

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
         Rights(catalog, frame.user()).is_superuser() &&
         Rights(catalog, frame.settings().effects().user).is_superuser();
}

// Returns the transaction that has supplied the frame's catalog, or null if that is the newest one.
const SqlTransaction* TransactionOfCatalog(const Frame& frame) {
  return frame.transaction() != nullptr ? frame.transaction() : frame.block().transaction();
}

bool MayHaveOldRights(const Frame& frame) {
  const SqlTransaction* const transaction = TransactionOfCatalog(frame);
  return transaction != nullptr && transaction->reader().has_old_catalog() &&
         frame.session().database.world().level().Allows(runtime::feature::kRights) &&
         (frame.user() != kBootstrapRole || frame.login_user() != kBootstrapRole);
}

bool IsIdentitySetting(const std::string& name) {
  return absl::EqualsIgnoreCase(name, "role") ||
         absl::EqualsIgnoreCase(name, kAuthorizationSetting);
}

// Checks that `login` may be the session user and the current user of these settings.
absl::Status CheckUsers(const Catalog& catalog, const std::string& login,
                        const SettingEffects& effects) {
  RETURN_IF_ERROR(CheckMayBecome(catalog, login, effects.session_user, /*of_session=*/true));
  return CheckMayBecome(catalog, effects.session_user, effects.user, /*of_session=*/false);
}

// Ends the session if its role is gone, or if another role has taken its name.
absl::Status CheckLoginRole(const Role* role, SessionState* session) {
  if (role != nullptr && (session->login.role == ObjectId() || session->login.role == role->id))
    return absl::OkStatus();
  session->record.terminate();
  return SqlError(
      sqlstate::kAdminShutdown,
      absl::StrCat("the session's role \"", session->record.user, "\" does not exist any more"));
}

// The session chooses the time, so its user needs the right, also while a routine acts as an owner.
absl::Status CheckRightToPast(const Frame& frame, const ReadTime& time) {
  const Catalog& catalog = frame.catalog();
  const SettingEffects& effects = frame.settings().effects();
  const Rights rights(catalog, effects.user);
  if (time.needs_privilege())
    RETURN_IF_ERROR(RequireClusterPrivilege(rights, catalog, ClusterPrivilege::kReadPast));
  const SnapshotRights* const snapshot = catalog.snapshot_rights();
  if (snapshot == nullptr || rights.is_superuser()) return absl::OkStatus();
  if (const Object* const database = snapshot->then->Find(catalog.scope().database)) {
    const Rights login(catalog, frame.login_user());
    RETURN_IF_ERROR(login.InSnapshot().Require(*database, privilege::kConnect));
  }
  if (rights.role() == nullptr || effects.user == effects.session_user ||
      snapshot->then->Find(rights.role()->id) == nullptr ||
      Rights(catalog, effects.session_user).InSnapshot().IsMemberOf(rights.role()->id)) {
    return absl::OkStatus();
  }
  return SqlError(
      {.sqlstate = sqlstate::kInsufficientPrivilege,
       .message = absl::StrCat("permission denied to read the past as role \"", effects.user, "\""),
       .detail = absl::StrCat("Role \"", effects.session_user, "\" was not a member then.")});
}

// Whether the value of a setting for the read time needs the privilege to read the past.
bool ReachesFarBack(const std::string& name, const std::string& value) {
  Settings trial;
  if (!trial.Set(name, {{value}}, /*local=*/true).ok()) return false;
  const SettingEffects& effects = trial.effects();
  const ReadTime time{
      .at = effects.read_timestamp,
      .staleness = effects.max_staleness ? effects.max_staleness : effects.read_staleness};
  return time.needs_privilege();
}

}  // namespace

absl::Status CheckOldCode(const Frame& frame, ObjectId object) {
  const SnapshotRights* const snapshot = frame.stored_catalog()->snapshot_rights();
  if (snapshot == nullptr || !snapshot->changes.contains(object)) return absl::OkStatus();
  return CheckOldDefinition(frame.catalog(), frame.settings().effects().user, object,
                            frame.acts_as_owner() || frame.ServesViewOrPolicy());
}

absl::Status CheckRightToReadAt(const Catalog& catalog, const std::string& name,
                                const std::string& value) {
  if (!IsReadTimeSetting(absl::AsciiStrToLower(name))) return absl::OkStatus();
  const absl::Status allowed =
      RequireClusterPrivilege(Rights(catalog), catalog, ClusterPrivilege::kReadPast);
  return allowed.ok() || ReachesFarBack(name, value) ? allowed : absl::OkStatus();
}

absl::Status NoteLogin(const std::shared_ptr<const Catalog>& catalog, SessionState* session) {
  const std::string& user = session->record.user;
  if (const Role* const role = catalog->FindRole(user)) session->login.role = role->id;
  session->login.limited = !Rights(*catalog, user).is_superuser();
  if (!catalog->enforces_rights()) return absl::OkStatus();
  const Catalog as_user(*catalog, {.database = session->scope.database(), .user = user});
  RETURN_IF_ERROR(CheckUsers(as_user, user, session->settings.effects()));
  if (!session->login.limited) return absl::OkStatus();
  session->settings.Fix("is_superuser", "off");
  for (const Settings::Line& line : session->settings.All()) {
    if (line.source != SettingSource::kClient) continue;
    const std::string name(line.name);
    RETURN_IF_ERROR(RequireRightToSet(as_user, name));
    RETURN_IF_ERROR(CheckRightToReadAt(as_user, name, session->settings.Get(name).value_or("")));
  }
  return absl::OkStatus();
}

Task<absl::Status> SettleRights(Frame* frame) {
  if (frame->transaction() != nullptr) co_return co_await frame->UseCatalogOfTransaction();
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  co_return co_await UseRightsInForce(frame);
}

Task<absl::Status> UseRightsInForce(Frame* frame) {
  if (!MayHaveOldRights(*frame)) co_return CheckIdentity(*frame);
  CO_RETURN_IF_ERROR(co_await UsePresentRights(frame));
  CO_RETURN_IF_ERROR(CheckIdentity(*frame));
  const ReadTime time = TransactionOfCatalog(*frame)->read_time();
  co_return time.is_past() ? CheckRightToPast(*frame, time) : absl::OkStatus();
}

Task<absl::Status> UsePresentRights(Frame* frame) {
  if (!MayHaveOldRights(*frame)) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::shared_ptr<const Catalog> newest, co_await NewestForRights(frame));
  const std::shared_ptr<const Catalog> seen = frame->stored_catalog();
  const Catalog& committed = TransactionOfCatalog(*frame)->committed_catalog();
  if (newest == nullptr || !newest->enforces_rights()) co_return absl::OkStatus();
  if (const Role* const role = newest->FindRole(frame->session().record.user))
    CO_RETURN_IF_ERROR(CheckLoginRole(role, &frame->session()));
  if (newest->version() <= committed.version() ||
      (IsSuperuserIn(*newest, *frame) && IsSuperuserIn(*seen, *frame))) {
    co_return absl::OkStatus();
  }
  SessionState::PresentRights& last = frame->session().present_rights;
  const bool is_past = TransactionOfCatalog(*frame)->read_time().is_past();
  if (last.seen.lock() != seen || last.newest.lock() != newest ||
      last.merged->snapshot_rights()->is_past != is_past) {
    VersionedCatalog& catalogs = frame->session().database.catalogs();
    last = {seen, newest,
            WithPresentRights(*seen, committed, *newest, frame->session().scope.database(), is_past,
                              catalogs.NewDraftVersion())};
  }
  frame->UseCatalog(last.merged);
  co_return absl::OkStatus();
}

absl::Status CheckIdentity(const Frame& frame) {
  const Catalog& catalog = *frame.stored_catalog();
  SessionState& session = frame.session();
  const std::string& login = session.record.user;
  if (!catalog.enforces_rights()) return absl::OkStatus();
  const Role* const role = catalog.FindRole(login);
  const SqlTransaction* const transaction = TransactionOfCatalog(frame);
  const bool is_past = transaction != nullptr && transaction->read_time().is_past();
  // An earlier role may have had the name. UsePresentRights() has checked today's.
  if (role == nullptr || !is_past) RETURN_IF_ERROR(CheckLoginRole(role, &session));
  if (role != nullptr && !catalog.is_draft() && !is_past) {
    session.login.role = role->id;
    session.login.limited = !role->attributes.superuser;
  }
  const SettingEffects& effects = session.settings.effects();
  if (effects.user == login && effects.session_user == login) return absl::OkStatus();
  return CheckUsers(frame.catalog(), login, effects);
}

bool SettingNeedsRoles(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values) {
  if (!values || values->empty()) return IsStatementLogSetting(name);
  if (IsGuardedSetting(name)) return true;
  if (IsReadTimeSetting(absl::AsciiStrToLower(name))) {
    // Each read checks the right again, so an allowed SET need not wait for the newest catalog.
    const Catalog known(*frame.session().database.catalogs().LastKnown(), {.user = frame.user()});
    return !CheckRightToReadAt(known, name, values->front()).ok();
  }
  if (!IsIdentitySetting(name) || values->front() == "none") return false;
  const std::string& login = frame.login_user();
  // Another session user has no right to the role that logged in.
  return values->front() != login ||
         (absl::EqualsIgnoreCase(name, "role") && frame.settings().effects().session_user != login);
}

absl::Status CheckRightToSet(const Frame& frame, const std::string& name,
                             const std::optional<std::vector<std::string>>& values) {
  if (IsIdentitySetting(name) && frame.acts_as_owner()) {
    return SqlError(sqlstate::kInsufficientPrivilege,
                    absl::StrCat("cannot set parameter \"", absl::AsciiStrToLower(name),
                                 "\" within security-definer function"));
  }
  if (!SettingNeedsRoles(frame, name, values)) return absl::OkStatus();
  if (!IsIdentitySetting(name)) {
    if (values && !values->empty())
      RETURN_IF_ERROR(CheckRightToReadAt(frame.catalog(), name, values->front()));
    return RequireRightToSet(frame.catalog(), name);
  }
  // Until rights are enforced, the user that logged in needs no role.
  if (values->front() == frame.login_user() && !frame.stored_catalog()->enforces_rights())
    return absl::OkStatus();
  const bool of_session = absl::EqualsIgnoreCase(name, kAuthorizationSetting);
  const std::string& from =
      of_session ? frame.login_user() : frame.settings().effects().session_user;
  return CheckMayBecome(frame.catalog(), from, values->front(), of_session);
}

absl::Status SetAsUser(const Frame& frame, const std::string& name,
                       const std::optional<std::vector<std::string>>& values, bool local) {
  Settings& settings = frame.settings();
  RETURN_IF_ERROR(CheckRightToSet(frame, name, values));
  if (!IsIdentitySetting(name)) {
    RETURN_IF_ERROR(settings.Set(name, values, local));
    if (values) WarnOfSetting(name, absl::StrJoin(*values, ", "), &frame.notices());
    return absl::OkStatus();
  }
  const std::string former = settings.effects().user;
  RETURN_IF_ERROR(settings.Set(name, values, local));
  // A pool resets both settings after each client.
  if (values || settings.effects().user != former)
    RETURN_IF_ERROR(frame.session().observer->AfterIdentityChange(frame, name));
  const bool is_login = frame.user() == frame.login_user() || frame.stored_catalog() == nullptr;
  settings.ShowSuperuser(
      is_login ? !frame.session().login.limited : Rights(frame.catalog()).is_superuser(), local);
  return absl::OkStatus();
}

}  // namespace sql
