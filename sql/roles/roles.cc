#include "sql/roles/roles.h"

#include <algorithm>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/versioned_catalog.h"
#include "sql/roles/role.pb.h"
#include "sql/roles/scram.h"
#include "sql/types/error.h"
#include "storage/key_encoding.h"

namespace sql {

using runtime::Task;

namespace {

constexpr char kReservedName[] = "42939";  // PostgreSQL's SQLSTATE reserved_name.
constexpr uint32_t kFirstOid = 16384;      // As in PostgreSQL, lower OIDs are reserved.

storage::Key KeyOf(absl::string_view name) {
  storage::Key key = SystemPrefix(SystemRows::kRoles);
  key.append(name.data(), name.size());
  return key;
}

std::string Encode(const Role& role) {
  isochron::sql::Role record;
  record.set_oid(role.oid);
  record.set_can_login(role.can_login);
  record.set_verifier(role.verifier);
  return record.SerializeAsString();
}

absl::StatusOr<Role> Decode(absl::string_view key, const std::string& value) {
  isochron::sql::Role record;
  if (!record.ParseFromString(value)) return absl::DataLossError("a role's record is damaged");
  const size_t prefix = SystemPrefix(SystemRows::kRoles).size();
  return Role{.name = std::string(key.substr(prefix)),
              .oid = record.oid(),
              .can_login = record.can_login(),
              .verifier = record.verifier()};
}

absl::Status CheckName(const std::string& name) {
  if (!absl::StartsWith(name, "pg_") && name != "public" && name != "none") return absl::OkStatus();
  return SqlError(kReservedName, absl::StrCat("role name \"", name, "\" is reserved"));
}

// Returns a role with default attributes and an unused OID, for CREATE ROLE.
Task<absl::StatusOr<Role>> NewRole(RowAccess* rows, std::string name) {
  CO_RETURN_IF_ERROR(CheckName(name));
  // Locking all roles prevents another transaction from choosing the same OID.
  CO_ASSIGN_OR_RETURN(const std::vector<Role> roles, co_await ReadRoles(rows, RowLock::kExclusive));
  Role role{.name = std::move(name), .oid = kFirstOid};
  for (const Role& other : roles) {
    if (other.name == role.name) {
      co_return SqlError(sqlstate::kDuplicateObject,
                         absl::StrCat("role \"", role.name, "\" already exists"));
    }
    role.oid = std::max(role.oid, other.oid + 1);
  }
  co_return role;
}

Task<absl::StatusOr<Role>> KnownRole(RowAccess* rows, std::string name) {
  CO_ASSIGN_OR_RETURN(std::optional<Role> role, co_await FindRole(rows, name, RowLock::kExclusive));
  if (role.has_value()) co_return *std::move(role);
  co_return SqlError(
      {.sqlstate = sqlstate::kUndefinedObject,
       .message = absl::StrCat("role \"", name, "\" does not exist"),
       .hint = "A trusted client can log in without a role. Create the role with CREATE ROLE."});
}

}  // namespace

Task<absl::StatusOr<std::optional<Role>>> FindRole(RowAccess* rows, std::string name,
                                                   RowLock lock) {
  const storage::Key key = KeyOf(name);
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await rows->Get({key}, lock));
  if (!values.front().has_value()) co_return std::nullopt;
  co_return Decode(key, *values.front());
}

Task<absl::StatusOr<std::optional<Role>>> FindNewestRole(VersionedCatalog* catalogs,
                                                         std::string name) {
  const storage::Key key = KeyOf(name);
  CO_ASSIGN_OR_RETURN(const std::optional<std::string> row, co_await catalogs->NewestRoleRow(key));
  if (!row.has_value()) co_return std::nullopt;
  co_return Decode(key, *row);
}

Task<absl::StatusOr<std::vector<Role>>> ReadRoles(RowAccess* rows, RowLock lock) {
  std::vector<Role> roles;
  txn::ScanQuery query{.range = storage::PrefixRange(SystemPrefix(SystemRows::kRoles))};
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await rows->Scan(query, lock));
    for (const txn::ScannedRow& row : page.rows) {
      CO_ASSIGN_OR_RETURN(roles.emplace_back(), Decode(row.key, row.value));
    }
    if (!page.rest) co_return roles;
    query.range = *page.rest;
  }
}

absl::StatusOr<std::string> VerifierOf(const std::string& password, std::string salt) {
  if (password.empty()) return password;
  if (const absl::StatusOr<ScramVerifier> given = ParseScramVerifier(password); given.ok()) {
    // The check below cannot be cancelled, and takes time in proportion to the iterations.
    constexpr int kIterationsMax = 10'000'000;
    if (given->iterations > kIterationsMax) {
      return NotSupported("a SCRAM verifier with more than 10000000 iterations");
    }
    // An empty password means no password, also when the client has hashed it.
    const ScramVerifier empty = MakeScramVerifier("", given->salt, given->iterations);
    return empty.stored_key == given->stored_key ? "" : password;
  }
  constexpr size_t kMd5Bytes = 35;
  if (absl::StartsWith(password, "md5") && password.size() == kMd5Bytes) {
    return NotSupported("a password that was hashed with MD5");
  }
  return FormatScramVerifier(MakeScramVerifier(password, std::move(salt)));
}

Task<absl::Status> ChangeRole(RowAccess* rows, const syntax::ChangeRole* change,
                              const std::string* verifier) {
  CO_ASSIGN_OR_RETURN(Role role, co_await (change->create ? NewRole(rows, change->name)
                                                          : KnownRole(rows, change->name)));
  if (change->can_login.has_value()) role.can_login = *change->can_login;
  if (change->password.has_value()) role.verifier = *verifier;
  co_return rows->Put(KeyOf(role.name), Encode(role));
}

Task<absl::Status> RenameRole(RowAccess* rows, std::string from, std::string to) {
  CO_ASSIGN_OR_RETURN(const Role role, co_await KnownRole(rows, from));
  CO_RETURN_IF_ERROR((co_await NewRole(rows, to)).status());
  CO_RETURN_IF_ERROR(rows->Delete(KeyOf(from)));
  co_return rows->Put(KeyOf(to), Encode(role));
}

Task<absl::StatusOr<bool>> DropRole(RowAccess* rows, std::string name) {
  CO_ASSIGN_OR_RETURN(const std::optional<Role> role,
                      co_await FindRole(rows, name, RowLock::kExclusive));
  if (!role.has_value()) co_return false;
  CO_RETURN_IF_ERROR(rows->Delete(KeyOf(name)));
  co_return true;
}

}  // namespace sql
