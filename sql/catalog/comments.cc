#include "sql/catalog/comments.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/catalog/oids.h"
#include "storage/key_encoding.h"
#include "txn/gateway/gateway.h"

namespace sql {

using runtime::Task;

storage::Key CommentKey(TableId table, CommentOn kind, absl::string_view name) {
  storage::Key key = SystemKey(SystemRows::kComments, table.value());
  key.push_back(static_cast<char>(kind));
  key.append(name.data(), name.size());
  return key;
}

storage::Key CommentKey(TableId table, ColumnId column) {
  return CommentKey(table, CommentOn::kColumn, absl::StrCat(column.value()));
}

storage::Key CommentKey(const Object& object, TableId database) {
  if (object.id == kInitialDatabase) return CommentKey(TableId(0), CommentOn::kDatabase);
  if (object.kind != Table::Kind::kSchema || object.id.value() >= kFirstTableId) {
    return CommentKey(object.id, CommentOn::kTable);
  }
  return CommentKey(database == kInitialDatabase ? TableId(0) : database, CommentOn::kSchema,
                    object.name);
}

std::map<storage::Key, ObjectAddress> CommentableObjects(const Object& object) {
  std::map<storage::Key, ObjectAddress> objects;
  objects[CommentKey(object.id, CommentOn::kTable)] = {.oid = OidOf(object)};
  if (const auto* const database = object.As<DatabaseDefinition>();
      database != nullptr && database->initial_schema) {
    objects[CommentKey(object.id, CommentOn::kSchema, "public")] = {.kind = ObjectClass::kSchema,
                                                                    .oid = OidOfSchema("public")};
  }
  if (!Table::HasKind(object.kind)) return objects;
  const Table& table = *object.As<Table>();
  for (const Column& column : table.columns) {
    objects[CommentKey(table.id, column.id)] = {.oid = OidOf(table), .column = column.id.value()};
  }
  for (const Index& index : table.indexes) {
    objects[CommentKey(table.id, CommentOn::kIndex, index.name)] = {.oid = OidOf(table, index)};
    if (!index.constraint) continue;
    objects[CommentKey(table.id, CommentOn::kConstraint, index.name)] = {
        .kind = ObjectClass::kConstraint, .oid = OidOf(table, index)};
  }
  for (size_t i = 0; i < table.checks.size(); ++i) {
    objects[CommentKey(table.id, CommentOn::kConstraint, table.checks[i].name)] = {
        .kind = ObjectClass::kConstraint, .oid = OidOfCheck(table, i)};
  }
  for (const ForeignKey& key : table.foreign_keys) {
    objects[CommentKey(table.id, CommentOn::kConstraint, key.name)] = {
        .kind = ObjectClass::kConstraint, .oid = key.oid};
  }
  return objects;
}

TableId CommentedObject(absl::string_view key) {
  uint64_t id = 0;
  for (const char byte : key.substr(SystemPrefix(SystemRows::kComments).size(), sizeof(id))) {
    id = id << 8 | static_cast<uint8_t>(byte);
  }
  return TableId(id);
}

Task<absl::StatusOr<CommentRows>> ReadComments(txn::ReadOnly* reads) {
  CommentRows rows;
  txn::ScanQuery query{.range = storage::PrefixRange(SystemPrefix(SystemRows::kComments))};
  for (;;) {
    CO_ASSIGN_OR_RETURN(txn::ScanPage page, co_await reads->Scan(query));
    for (txn::ScannedRow& row : page.rows) rows.emplace(std::move(row.key), std::move(row.value));
    if (!page.rest) co_return rows;
    query.range = *page.rest;
  }
}

}  // namespace sql
