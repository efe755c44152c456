// CREATE ROLE, ALTER ROLE and DROP ROLE, which run as part of the current transaction.
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/blocking.h"
#include "runtime/random.h"
#include "runtime/status_macros.h"
#include "sql/catalog/comments.h"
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

}  // namespace sql
