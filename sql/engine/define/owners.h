// Owners: who may become one, and what ties an object to a role.
#ifndef SQL_ENGINE_DEFINE_OWNERS_H_
#define SQL_ENGINE_DEFINE_OWNERS_H_

#include "absl/status/status.h"
#include "sql/engine/define/editor.h"

namespace sql::define {

// Checks that the user owns a relation or a type. The error names the index, if there is one.
absl::Status RequireOwner(const Editor& editor, const CatalogObject& object);
// The owner of an object's schema may drop it too.
absl::Status RequireRightToDrop(const Editor& editor, const Object& object,
                                const Index* index = nullptr);
// Fails with "must be member of role" unless the user may act as that role.
absl::Status RequireMembership(const Editor& editor, const Role& role);
absl::Status CheckNewOwner(const Editor& editor, const Object& object, const Role& owner);
// The new owner takes the old one's place in the object's ACLs.
void GiveTo(const Catalog& catalog, ObjectId owner, Object* object);

// Fails with 2BP01 if the role owns something, or if an ACL or a policy names it.
absl::Status CheckNothingDependsOn(const Editor& editor, const Role& role);

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_OWNERS_H_
