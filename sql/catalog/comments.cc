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

namespace {

Task<absl::Status> PutComment(txn::Transaction* transaction, storage::Key key, std::string text) {
  if (text.empty()) co_return transaction->Delete(std::move(key));
  co_return transaction->Put(std::move(key), std::move(text));
}

}  // namespace

storage::Key CommentKey(TableId table, CommentOn kind, absl::string_view name) {
  storage::Key key = SystemKey(SystemRows::kComments, table.value());
  key.push_back(static_cast<char>(kind));
  key.append(name.data(), name.size());
  return key;
}

storage::Key CommentKey(TableId table, ColumnId column) {
  return CommentKey(table, CommentOn::kColumn, absl::StrCat(column.value()));
}

std::map<storage::Key, ObjectAddress> CommentableObjects(const Table& table) {
  std::map<storage::Key, ObjectAddress> objects;
  objects[CommentKey(table.id, CommentOn::kTable)] = {.oid = OidOf(table)};
  for (const Column& column : table.columns) {
    objects[CommentKey(table.id, column.id)] = {.oid = OidOf(table), .column = column.id.value()};
  }
  for (const Index& index : table.indexes) {
    if (index.next) continue;
    objects[CommentKey(table.id, CommentOn::kIndex, index.name)] = {.oid = OidOf(table, index)};
    if (!index.constraint) continue;
    objects[CommentKey(table.id, CommentOn::kConstraint, index.name)] = {
        .kind = ObjectClass::kConstraint, .oid = OidOf(table, index)};
  }
  for (size_t i = 0; i < table.checks.size(); ++i) {
    objects[CommentKey(table.id, CommentOn::kConstraint, table.checks[i].name)] = {
        .kind = ObjectClass::kConstraint, .oid = OidOfCheck(table, i)};
  }
  return objects;
}

Task<absl::Status> WriteComment(txn::Gateway* gateway, storage::Key key, std::string text) {
  const txn::Gateway::Body write = [&key, &text](txn::Transaction* transaction) {
    return PutComment(transaction, key, text);
  };
  co_return (co_await gateway->Run(write)).status();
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

Task<absl::Status> DropStaleComments(txn::Transaction* transaction, const Table* before,
                                     const Table* after) {
  // A COMMENT concurrent with a DROP can leave an orphaned row. Checking `before` as well keeps a
  // new object of the same name from inheriting that comment.
  const std::map<storage::Key, ObjectAddress> old_objects = CommentableObjects(*before);
  std::map<storage::Key, ObjectAddress> new_objects;
  if (after != nullptr) new_objects = CommentableObjects(*after);
  txn::ScanQuery query{
      .range = storage::PrefixRange(SystemKey(SystemRows::kComments, before->id.value()))};
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page,
                        co_await transaction->Scan(query, txn::LockMode::kShared));
    for (const txn::ScannedRow& row : page.rows) {
      if (old_objects.contains(row.key) && new_objects.contains(row.key)) continue;
      CO_RETURN_IF_ERROR(transaction->Delete(row.key));
    }
    if (!page.rest) co_return absl::OkStatus();
    query.range = *page.rest;
  }
}

}  // namespace sql
