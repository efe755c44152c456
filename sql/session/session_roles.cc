// CREATE ROLE, ALTER ROLE and DROP ROLE, which run as part of the current transaction, and the
// stored defaults of roles and databases.
#include <algorithm>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/blocking.h"
#include "runtime/cluster_level.h"
#include "runtime/random.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/expression/functions/identifier.h"
#include "sql/frame/settings/stored_defaults.h"
#include "sql/roles/roles.h"
#include "sql/session/session_core.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

constexpr char kObjectInUse[] = "55006";  // PostgreSQL's SQLSTATE object_in_use.

absl::Status RefuseReadOnly(const SqlTransaction& transaction, absl::string_view tag) {
  if (!transaction.read_only()) return absl::OkStatus();
  return SqlError(sqlstate::kReadOnlyTransaction,
                  absl::StrCat("cannot execute ", tag, " in a read-only transaction"));
}

// A salt must be unique but need not be secret.
std::string NewSalt(runtime::Random* random) {
  std::string salt;
  for (int i = 0; i < 16; ++i) salt.push_back(static_cast<char>(random->Uniform(0, 255)));
  return salt;
}

// Locks the role whose defaults change. A trusted client may have logged in without a stored role.
// It gets one with its first default, so that others can see and drop that default.
Task<absl::Status> LockRoleOfDefault(RowAccess* rows, std::string name, bool is_own, bool resets) {
  CO_ASSIGN_OR_RETURN(const std::optional<Role> role,
                      co_await FindRole(rows, name, RowLock::kExclusive));
  if (role.has_value() || (is_own && resets)) co_return absl::OkStatus();
  const syntax::ChangeRole change{.create = is_own, .name = std::move(name), .can_login = true};
  co_return co_await ChangeRole(rows, &change, nullptr);  // Fails for another's missing role.
}

Task<absl::Status> MoveRoleComment(RowAccess* rows, const syntax::RenameRole* rename) {
  const storage::Key old = CommentKey(TableId(0), CommentOn::kRole, rename->from);
  CO_ASSIGN_OR_RETURN(const txn::Values found, co_await rows->Get({old}, RowLock::kExclusive));
  const std::optional<std::string>& text = found.front();
  if (!text.has_value()) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(rows->Delete(old));
  co_return rows->Put(CommentKey(TableId(0), CommentOn::kRole, rename->to), *text);
}

}  // namespace

Task<absl::Status> Session::Core::ChangeRole(const syntax::ChangeRole* change, ResultSink* sink) {
  const std::string tag = change->create ? syntax::kCreateRole : syntax::kAlterRole;
  syntax::ChangeRole named = *change;
  if (named.name.empty()) named.name = user();
  std::string verifier;
  if (change->password.has_value()) {
    // Hash the password once, outside the transaction's retry loop.
    CO_ASSIGN_OR_RETURN(
        verifier, co_await runtime::RunBlocking(
                      &database_.world().blocking(),
                      [password = *change->password, salt = NewSalt(&database_.world().random())] {
                        return VerifierOf(password, salt);
                      }));
  }
  const Work work = [&](SqlTransaction* transaction, ResultSink*) {
    return WriteRole(transaction, &named, &verifier, &tag);
  };
  CO_RETURN_IF_ERROR(co_await Transact(work, /*writes=*/true, sink));
  co_return co_await sink->Complete(tag);
}

Task<absl::Status> Session::Core::WriteRole(SqlTransaction* transaction,
                                            const syntax::ChangeRole* change,
                                            const std::string* verifier, const std::string* tag) {
  CO_RETURN_IF_ERROR(RefuseReadOnly(*transaction, *tag));
  co_return co_await sql::ChangeRole(transaction, change, verifier);
}

Task<absl::Status> Session::Core::DropRoles(const syntax::DropRole* drop, ResultSink* sink) {
  std::vector<std::string> missing;
  const Work work = [&](SqlTransaction* transaction, ResultSink*) {
    return DeleteRoles(transaction, drop, &missing);
  };
  CO_RETURN_IF_ERROR(co_await Transact(work, /*writes=*/true, sink));
  for (const std::string& name : missing) {
    Warn("00000", absl::StrCat("role \"", name, "\" does not exist, skipping"));
  }
  co_return co_await sink->Complete(syntax::kDropRole);
}

Task<absl::Status> Session::Core::DeleteRoles(SqlTransaction* transaction,
                                              const syntax::DropRole* drop,
                                              std::vector<std::string>* missing) {
  missing->clear();  // Discard the names from an earlier attempt.
  CO_RETURN_IF_ERROR(RefuseReadOnly(*transaction, syntax::kDropRole));
  for (const std::string& name : drop->names) {
    if (name.empty() || name == user()) {
      co_return SqlError(kObjectInUse, "current user cannot be dropped");
    }
    CO_RETURN_IF_ERROR(co_await ResetDefaultsOf(name, transaction));
    CO_ASSIGN_OR_RETURN(const bool dropped, co_await DropRole(transaction, name));
    if (!dropped && !drop->if_exists) {
      co_return SqlError(sqlstate::kUndefinedObject,
                         absl::StrCat("role \"", name, "\" does not exist"));
    }
    if (!dropped) missing->push_back(name);
    CO_RETURN_IF_ERROR(transaction->Delete(CommentKey(TableId(0), CommentOn::kRole, name)));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::ResetDefaultsOf(std::string role, SqlTransaction* transaction) {
  // With the role locked, nobody adds a default that the catalog below lacks.
  CO_RETURN_IF_ERROR((co_await FindRole(transaction, role, RowLock::kExclusive)).status());
  CO_ASSIGN_OR_RETURN(catalog_, co_await transaction->Catalog());
  std::set<std::string> places;
  for (const DatabaseDefinition* const keeper : catalog_->databases()) {
    for (const StoredSetting& setting : keeper->settings) {
      if (setting.role != role) continue;
      places.insert(setting.every_database ? "" : " IN DATABASE " + QuoteIdentifier(keeper->name));
    }
  }
  for (const std::string& place : places) {
    CO_RETURN_IF_ERROR(co_await RunSilently(
        absl::StrCat("ALTER ROLE ", QuoteIdentifier(role), place, " RESET ALL"), transaction));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> Session::Core::UpdateRoles(const syntax::Statement* statement,
                                              SqlTransaction* transaction) {
  if (const auto* const rename = syntax::CommandAs<syntax::RenameRole>(*statement)) {
    if (rename->from == user()) {
      co_return SqlError(sqlstate::kFeatureNotSupported, "session user cannot be renamed");
    }
    CO_RETURN_IF_ERROR(co_await RenameRole(transaction, rename->from, rename->to));
    // A concurrent ALTER ROLE ... SET may have stored a default that this rename has missed.
    const uint64_t edited = transaction->migration().catalog().committed()->version();
    CO_RETURN_IF_ERROR((co_await transaction->Catalog()).status());
    if (transaction->migration().catalog().committed()->version() != edited) {
      co_return absl::AbortedError("the catalog changed while the role was renamed");
    }
    co_return co_await MoveRoleComment(transaction, rename);
  }
  const auto* const alter = syntax::CommandAs<syntax::AlterDefaults>(*statement);
  if (alter == nullptr) co_return absl::OkStatus();
  if (!alter->resets()) {
    CO_RETURN_IF_ERROR(co_await database_.world().level().Require(
        runtime::Level::k2, std::get<syntax::SchemaChange>(statement->node).tag + " ... SET"));
  }
  if (!alter->role.has_value()) co_return absl::OkStatus();
  const std::string& role = alter->role->empty() ? user() : *alter->role;
  co_return co_await LockRoleOfDefault(transaction, role, role == user(), alter->resets());
}

void Session::Core::TakeDefaults(const Catalog* catalog) {
  lacks_defaults_ = catalog == nullptr;
  if (lacks_defaults_) return;
  for (ErrorReport& warning :
       ApplyStoredDefaults(*catalog, scope_.database(), user(), &settings_)) {
    notices_.push_back(std::move(warning));
  }
  UpdateFormat();
}

// SET, SHOW and reads of the past work without the newest catalog, so they do not wait for it.
Task<absl::Status> Session::Core::CatchUpOnDefaults(const ParsedText* statements) {
  bool reads_past = ReadOptions().time.is_past();
  bool waits = false;
  for (const ParsedStatementPtr& parsed : *statements) {
    const syntax::Statement::Node& node = parsed->statement().node;
    if (const auto* const set = std::get_if<syntax::Set>(&node)) {
      reads_past |= set->name.starts_with("isochron.read_");
    } else {
      waits |= !std::holds_alternative<syntax::Show>(node);
    }
  }
  if (!waits || reads_past || block_.open()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await database_.catalogs().Newest());
  TakeDefaults(lease.catalog.get());
  co_return absl::OkStatus();
}

}  // namespace sql
