#include "sql/engine/catalog/records/legacy_rows.h"

#include <functional>
#include <utility>
#include <vector>

#include "absl/strings/numbers.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/catalog.pb.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/catalog/objects/comments.h"
#include "sql/engine/catalog/records/catalog_rows.h"
#include "storage/key_encoding.h"
#include "txn/gateway/gateway.h"
#include "txn/gateway/snapshots/range_reader.h"

namespace sql {

using runtime::Task;

namespace {

// The row of the initial database's own comment has this key under id 0.
constexpr char kInitialDatabaseComment[] = "d";

storage::Key LegacyRoleKey(std::string_view name) {
  return SystemPrefix(SystemRows::kRoles).append(name);
}

// One scan covers both kinds of row. No kind lies between them.
txn::KeyRange RangeOfLegacyRows() {
  return {SystemPrefix(SystemRows::kRoles),
          storage::PrefixRange(SystemPrefix(SystemRows::kComments)).end};
}

storage::Key LegacyCommentKey(const Object& holder, const std::string& key) {
  const auto row = [](uint64_t id, std::string_view rest) {
    return SystemKey(SystemRows::kComments, id).append(rest);
  };
  if (holder.kind == Object::Kind::kRole) {
    return row(0, CommentKey(CommentOn::kUserWithoutRole, holder.name));
  }
  if (holder.id != kInitialDatabase) return row(holder.id.value(), key);
  if (key == CommentKey()) return row(0, kInitialDatabaseComment);
  const size_t dot = key.find('.');
  uint64_t view = 0;
  const bool on_view = key.starts_with(static_cast<char>(CommentOn::kSystemView)) &&
                       absl::SimpleAtoi(key.substr(1, dot - 1), &view);
  return on_view ? row(view, key.substr(dot + 1)) : row(0, key);
}

// The inverse of LegacyCommentKey(). `row` is the key without its prefix. Returns nullopt if the
// object is gone.
std::optional<CommentPlace> PlaceOfLegacyComment(const Catalog& catalog, std::string_view row) {
  uint64_t id = 0;
  if (row.size() <= sizeof(id)) return std::nullopt;
  for (const char byte : row.substr(0, sizeof(id))) id = id << 8 | static_cast<uint8_t>(byte);
  std::string key(row.substr(sizeof(id)));
  if (id != 0) {
    const Object* const object = catalog.Find(ObjectId(id));
    if (object == nullptr) return std::nullopt;
    return PlaceOfComment(*object, object->database, std::move(key));
  }
  if (key.starts_with(static_cast<char>(CommentOn::kUserWithoutRole))) {
    return PlaceOfRoleComment(catalog, key.substr(1));
  }
  return CommentPlace{kInitialDatabase, key == kInitialDatabaseComment ? CommentKey() : key};
}

absl::StatusOr<CatalogChanges> ReplacementsOfRoles(const Catalog& catalog, const LegacyRows& rows) {
  CatalogChanges changes;
  for (const Role* old : catalog.roles()) changes[old->id] = nullptr;
  const storage::Key prefix = SystemPrefix(SystemRows::kRoles);
  for (const auto& [key, value] : rows) {
    if (!key.starts_with(prefix)) continue;
    isochron::sql::Role record;
    if (!record.ParseFromString(value)) return absl::DataLossError("a role's record is damaged");
    const Role role{{.id = IdOfRole(record.oid()),
                     .schema = "",
                     .name = key.substr(prefix.size()),
                     .kind = Object::Kind::kRole,
                     .revision = std::hash<std::string>()(key + value) >> 1},
                    record.can_login(),
                    record.verifier()};
    changes[role.id] = CopyObject(role);
  }
  return changes;
}

CatalogChanges ReplacementsOfComments(const Catalog& catalog, const LegacyRows& rows) {
  std::map<ObjectId, Comments> held;
  for (const Object* object : catalog.objects().Listed()) {
    if (!object->comments.empty()) held.try_emplace(object->id);
  }
  const storage::Key prefix = SystemPrefix(SystemRows::kComments);
  for (const auto& [key, text] : rows) {
    if (!key.starts_with(prefix)) continue;
    if (const auto place = PlaceOfLegacyComment(catalog, key.substr(prefix.size()))) {
      held[place->holder][place->key] = text;
    }
  }
  CatalogChanges changes;
  for (auto& [id, comments] : held) {
    const Object& old = *catalog.Find(id);
    if (old.comments == comments) continue;
    const std::shared_ptr<Object> object = CopyObject(old);
    object->comments = std::move(comments);
    changes[id] = object;
  }
  return changes;
}

}  // namespace

void AddLegacyRows(const Object& object, LegacyRows* rows) {
  for (const auto& [key, text] : object.comments) (*rows)[LegacyCommentKey(object, key)] = text;
  const Role* const role = object.As<Role>();
  if (role == nullptr || role->id == kBuiltInOwner) return;
  isochron::sql::Role record;
  record.set_oid(OidOf(*role));
  record.set_can_login(role->can_login);
  record.set_verifier(role->verifier);
  (*rows)[LegacyRoleKey(role->name)] = record.SerializeAsString();
}

absl::StatusOr<std::shared_ptr<const Catalog>> WithLegacyRows(const Catalog& catalog,
                                                              const LegacyRows& rows) {
  ASSIGN_OR_RETURN(const CatalogChanges roles, ReplacementsOfRoles(catalog, rows));
  const std::shared_ptr<const Catalog> with_roles = catalog.With(catalog.version(), roles);
  return with_roles->With(catalog.version(), ReplacementsOfComments(*with_roles, rows));
}

Task<absl::StatusOr<std::optional<LegacyRows>>> ReadLegacyRows(txn::ReadOnly* reads,
                                                               std::optional<std::string> role) {
  std::vector<txn::Key> keys = {DefinitionKey(kBuiltInOwner)};
  if (role) keys.push_back(LegacyRoleKey(*role));
  CO_ASSIGN_OR_RETURN(const txn::Values values, co_await reads->Get(keys));
  if (values.front()) co_return std::nullopt;
  LegacyRows rows;
  if (role) {
    if (const std::optional<std::string>& row = values.back()) rows[keys.back()] = *row;
    co_return rows;
  }
  CO_ASSIGN_OR_RETURN(std::vector<txn::ScannedRow> stored,
                      co_await txn::ReadAllRows(reads, RangeOfLegacyRows()));
  for (txn::ScannedRow& row : stored) rows.emplace(std::move(row.key), std::move(row.value));
  co_return rows;
}

Task<absl::StatusOr<LegacyRows>> LockLegacyRows(txn::Transaction* transaction) {
  LegacyRows rows;
  CO_ASSIGN_OR_RETURN(
      std::vector<txn::ScannedRow> stored,
      co_await txn::ReadAllRows(transaction, RangeOfLegacyRows(), txn::LockMode::kShared));
  for (txn::ScannedRow& row : stored) rows.emplace(std::move(row.key), std::move(row.value));
  co_return rows;
}

absl::Status WriteLegacyRows(txn::Transaction* transaction, const LegacyRows& before,
                             const LegacyRows& after) {
  for (const auto& [key, value] : before) {
    if (!after.contains(key)) RETURN_IF_ERROR(transaction->Delete(key));
  }
  for (const auto& [key, value] : after) {
    const auto old = before.find(key);
    if (old == before.end() || old->second != value) RETURN_IF_ERROR(transaction->Put(key, value));
  }
  return absl::OkStatus();
}

}  // namespace sql
