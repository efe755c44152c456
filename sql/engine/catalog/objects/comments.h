// The texts of COMMENT ON, which are in the head of their object (Object::comments).
//
// An object holds the comments on itself and on its parts, each under a key. An object without a
// record has no head to write to, so a database holds its comments.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_COMMENTS_H_
#define SQL_ENGINE_CATALOG_OBJECTS_COMMENTS_H_

#include <map>
#include <string>
#include <string_view>

#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/oids.h"

namespace sql {

// The first byte of a comment's key. The letters are stored.
enum class CommentOn : char {
  kObject = 't',
  kColumn = 'a',
  kIndex = 'i',  // An index is known by its name, because TRUNCATE changes its id.
  kConstraint = 'c',
  kPolicy = 'p',
  kTrigger = 'g',
  // Only databases have these.
  kBuiltInSchema = 's',
  kUserWithoutRole = 'r',
  kSystemView = 'v',  // The name is the view's id, a dot, and a key within the view.
};

std::string CommentKey(CommentOn kind = CommentOn::kObject, std::string_view name = {});
// A column is known by its id, so that it can be renamed.
std::string CommentKey(ColumnId column);

struct CommentPlace {
  ObjectId holder;
  std::string key;
};
// Returns where the comment on an object or on its part is. A built-in schema has one in each
// `database`.
CommentPlace PlaceOfComment(const Object& object, ObjectId database,
                            std::string key = CommentKey());
CommentPlace PlaceOfRoleComment(const Catalog& catalog, std::string_view role);

// These return null if there is no comment. `user` is the session's (kOwnerOid).
const std::string* FindComment(const Catalog& catalog, const CommentPlace& place);
const std::string* FindComment(const Catalog& catalog, const ObjectAddress& address,
                               const std::string& user);
// Returns the comments in the catalog's database, and those on databases and roles.
std::map<ObjectAddress, std::string> ListComments(const Catalog& catalog, const std::string& user);

// Follows the renaming of a part.
void MoveComment(CommentOn kind, const std::string& from, const std::string& to, Table* table);
// Erases the comments on parts that the table no longer has.
void DropOrphanedComments(Table* table);
// Applies the differences between `before` and `after` to `comments`, except where that differs
// from `before` too.
void MergeComments(const Comments& before, const Comments& after, Comments* comments);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_COMMENTS_H_
