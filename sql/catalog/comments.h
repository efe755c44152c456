// The rows that hold the texts of COMMENT ON. See docs/formats.md, "Catalog".
//
// Comments are outside the versioned catalog, because a new version aborts running transactions.
#ifndef SQL_CATALOG_COMMENTS_H_
#define SQL_CATALOG_COMMENTS_H_

#include <map>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/task.h"
#include "sql/catalog/roles_and_comments.h"
#include "sql/catalog/table.h"
#include "storage/key_range.h"

namespace txn {
class Gateway;
class ReadOnly;
class Transaction;
}  // namespace txn

namespace sql {

// The kind of object that a comment is on, stored as one byte of the key.
enum class CommentOn : char {
  kTable = 't',
  kColumn = 'a',
  kIndex = 'i',
  kConstraint = 'c',
  kSchema = 's',
  kDatabase = 'd',
  kRole = 'r',
};

// `table` is 0 for a schema, the database and a role. `name` is empty for a table and the database.
// An index is known by its name, because TRUNCATE changes its id.
storage::Key CommentKey(TableId table, CommentOn kind, absl::string_view name = {});
// A column is known by its id, so that it can be renamed.
storage::Key CommentKey(TableId table, ColumnId column);

// The table and its columns, indexes and constraints, by the keys of their comments.
std::map<storage::Key, ObjectAddress> CommentableObjects(const Table& table);

// Commits in a transaction of its own. An empty text removes the comment.
runtime::Task<absl::Status> WriteComment(txn::Gateway* gateway, storage::Key key, std::string text);

using CommentRows = std::map<storage::Key, std::string>;
runtime::Task<absl::StatusOr<CommentRows>> ReadComments(txn::ReadOnly* reads);

// Part of a schema change: deletes the comments of all objects that are not in both versions of a
// table. `after` is null if the table is dropped.
runtime::Task<absl::Status> DropStaleComments(txn::Transaction* transaction, const Table* before,
                                              const Table* after);

}  // namespace sql

#endif  // SQL_CATALOG_COMMENTS_H_
