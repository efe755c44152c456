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
class ReadOnly;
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

// `table` is 0 for a role.
// An index is known by its name, because TRUNCATE changes its id.
storage::Key CommentKey(TableId table, CommentOn kind, absl::string_view name = {});
// A column is known by its id, so that it can be renamed.
storage::Key CommentKey(TableId table, ColumnId column);
// The comment on a whole object of any kind. A built-in schema has one in each `database`.
storage::Key CommentKey(const Object& object, TableId database);

// The object and its columns, indexes and constraints, by the keys of their comments.
std::map<storage::Key, ObjectAddress> CommentableObjects(const Object& object);

// The first argument of the CommentKey() call that returned `key`.
TableId CommentedObject(absl::string_view key);

using CommentRows = std::map<storage::Key, std::string>;
runtime::Task<absl::StatusOr<CommentRows>> ReadComments(txn::ReadOnly* reads);

}  // namespace sql

#endif  // SQL_CATALOG_COMMENTS_H_
