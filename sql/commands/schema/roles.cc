#include "sql/commands/schema/roles.h"

#include <cstdint>
#include <optional>
#include <set>
#include <string>
#include <utility>
#include <variant>

#include "absl/strings/str_cat.h"
#include "runtime/blocking.h"
#include "runtime/cluster_level.h"
#include "runtime/random.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
#include "sql/expression/functions/identifier.h"
#include "sql/frame/run_statement.h"
#include "sql/frame/transact.h"
#include "sql/roles/roles.h"
#include "sql/syntax/schema_statement.h"
#include "sql/types/error.h"

namespace sql {

using runtime::Task;

namespace {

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

Task<absl::Status> ResetDefaultsOf(Frame* frame, std::string role) {
  // With the role locked, nobody adds a default that the catalog below lacks.
  CO_RETURN_IF_ERROR((co_await FindRole(frame->transaction(), role, RowLock::kExclusive)).status());
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  std::set<std::string> places;
  for (const DatabaseDefinition* const keeper : frame->catalog().databases()) {
    for (const StoredSetting& setting : keeper->settings) {
      if (setting.role != role) continue;
      places.insert(setting.every_database ? "" : " IN DATABASE " + QuoteIdentifier(keeper->name));
    }
  }
  for (const std::string& place : places) {
    CO_RETURN_IF_ERROR(co_await RunText(
        frame, absl::StrCat("ALTER ROLE ", QuoteIdentifier(role), place, " RESET ALL"),
        /*sink=*/nullptr));
  }
  co_return absl::OkStatus();
}

Task<absl::Status> DeleteRoles(Frame* frame, ResultSink*) {
  const auto& drop = frame->node<syntax::DropRole>();
  SqlTransaction* const transaction = frame->transaction();
  for (const std::string& name : drop.names) {
    if (name.empty() || name == frame->user()) {
      co_return SqlError(sqlstate::kObjectInUse, "current user cannot be dropped");
    }
    CO_RETURN_IF_ERROR(co_await ResetDefaultsOf(frame, name));
    CO_ASSIGN_OR_RETURN(const bool dropped, co_await DropRole(transaction, name));
    if (!dropped) {
      const std::string missing = absl::StrCat("role \"", name, "\" does not exist");
      if (!drop.if_exists) co_return SqlError(sqlstate::kUndefinedObject, missing);
      frame->Warn("00000", missing + ", skipping");
    }
    CO_RETURN_IF_ERROR(transaction->Delete(CommentKey(TableId(0), CommentOn::kRole, name)));
  }
  co_return absl::OkStatus();
}

}  // namespace

Task<absl::Status> RunChangeRole(Frame* frame, ResultSink* sink) {
  runtime::World& world = frame->session().database.world();
  syntax::ChangeRole change = frame->node<syntax::ChangeRole>();
  if (change.name.empty()) change.name = frame->user();
  std::string verifier;
  if (change.password.has_value()) {
    // Hash the password once, outside the transaction's retry loop.
    const auto hash = [password = *change.password, salt = NewSalt(&world.random())] {
      return VerifierOf(password, salt);
    };
    CO_ASSIGN_OR_RETURN(verifier, co_await runtime::RunBlocking(&world.blocking(), hash));
  }
  BlockStep step{.kind = BlockStep::Kind::kUnrepeatable};
  step.work = [&](Frame* inner, ResultSink*) {
    return ChangeRole(inner->transaction(), &change, &verifier);
  };
  CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  co_return co_await sink->Complete(change.create ? syntax::kCreateRole : syntax::kAlterRole);
}

Task<absl::Status> RunDropRole(Frame* frame, ResultSink* sink) {
  BlockStep step{.work = &DeleteRoles,
                 .statement = &frame->statement(),
                 .kind = BlockStep::Kind::kUnrepeatable};
  CO_RETURN_IF_ERROR(co_await Transact(frame, std::move(step), /*writes=*/true, sink));
  co_return co_await sink->Complete(syntax::kDropRole);
}

Task<absl::Status> RequireRole(Frame* frame, std::string name) {
  if (name == frame->user()) co_return absl::OkStatus();
  CO_ASSIGN_OR_RETURN(const std::optional<Role> role,
                      co_await FindRole(frame->transaction(), name, RowLock::kShared));
  if (role.has_value()) co_return absl::OkStatus();
  co_return SqlError(sqlstate::kUndefinedObject,
                     absl::StrCat("role \"", name, "\" does not exist"));
}

Task<absl::Status> UpdateRoles(Frame* frame) {
  const syntax::Statement* const statement = frame->statement().statement;
  SqlTransaction* const transaction = frame->transaction();
  if (const auto* const rename = syntax::CommandAs<syntax::RenameRole>(*statement)) {
    if (rename->from == frame->user()) {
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
    CO_RETURN_IF_ERROR(co_await frame->session().database.world().level().Require(
        runtime::Level::k2, std::get<syntax::SchemaChange>(statement->node).tag + " ... SET"));
  }
  if (!alter->role.has_value()) co_return absl::OkStatus();
  const std::string& role = alter->role->empty() ? frame->user() : *alter->role;
  co_return co_await LockRoleOfDefault(transaction, role, role == frame->user(), alter->resets());
}

}  // namespace sql
