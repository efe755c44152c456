// Editor: the objects of a catalog while one statement changes them.
//
// It keeps a private copy of each edited object. All pointers to objects stay valid for the life of
// the editor, but one that was obtained before Edit() still shows the old definition.
//
// A copy is *open* from Edit() on, and each lookup examines all open copies. A *closed* copy is
// found through an index, so its names and references must not change before the next Edit().
#ifndef SQL_ENGINE_DEFINE_EDITOR_H_
#define SQL_ENGINE_DEFINE_EDITOR_H_

#include <map>
#include <memory>
#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/engine/catalog/oids.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/define/edit_schema.h"
#include "sql/engine/syntax/trees/schema_statement.h"

namespace sql::define {

class Editor {
 public:
  // `context` must outlive the editor.
  explicit Editor(const EditContext* context)
      : context_(*context), scope_(context->catalog->scope()) {}

  const EditContext& context() const { return context_; }
  const SessionFacts& session() const { return *context_.session; }
  // The catalog before the statement.
  const Catalog& original() const { return *context_.catalog; }
  // The catalog in which to bind SQL text. It has the changes up to the last Publish().
  const Catalog& catalog() const { return published_.empty() ? original() : *published_.back(); }
  void Publish();
  // Those of the current user, in catalog().
  Rights rights() const { return Rights(catalog()); }
  // Resolves CURRENT_USER and SESSION_USER.
  std::string NameOf(const syntax::RoleName& role) const;
  // Finds a role in catalog(). Fails with 42704 if there is none.
  absl::StatusOr<const Role*> FindRole(const syntax::RoleName& role) const;
  // The same for a list. If it may have PUBLIC, that becomes 0.
  absl::StatusOr<std::vector<ObjectId>> FindRoles(const std::vector<syntax::RoleName>& roles,
                                                  bool or_public = false) const;

  // --- Lookups, which see all changes ---

  const Object* FindObject(ObjectId id) const;
  const Table* Find(TableId id) const { return ObjectAs<Table>(FindObject(id)); }
  // Finds a relation or an index.
  CatalogObject FindRelation(const std::string& schema, const std::string& name) const;
  // The relations and types that have the object among their UsedObjects().
  std::vector<const Table*> UsersOf(ObjectId id) const;
  // Those with a column whose type is or contains the type that the object defines.
  std::vector<const Table*> UsersOfType(ObjectId id) const;
  // The relations, types and extensions of a schema.
  std::vector<const Object*> ObjectsIn(const std::string& schema) const;
  // Like Catalog::ReferencesToRowsOf() in original(), but it lists a table's partitions only once.
  std::vector<Catalog::Reference> ReferencesToRowsOf(const Table& table) const;
  // The relations and types that were created or edited, and not removed. It closes all copies.
  std::vector<Table*> Changed();
  const std::set<TableId>& removed() const { return removed_; }
  // Copies all changes so far.
  CatalogChanges Changes() const;

  // --- Changes ---

  // Adds an object with this head and an empty body.
  Object* Add(Object head);
  // Creates an object in the session's database, owned by its user.
  absl::StatusOr<Object*> CreateObject(Object::Kind kind, std::string schema, std::string name,
                                       bool own_shards = false);
  // The same for a relation or a type.
  absl::StatusOr<Table*> Create(Object::Kind kind, std::string schema, std::string name,
                                bool own_shards = false);
  // Returns the name of the session's temporary schema, and creates the schema if it is missing.
  absl::StatusOr<std::string> UseTemporarySchema();
  // Returns the editor's copy of an object, which must be a T.
  template <typename T = Table>
  T* Edit(ObjectId id) {
    return EditObject(id)->As<T>();
  }
  // Checks for an interrupt, runs `step`, and closes the copies that it has opened. Use it for each
  // round of a loop over many tables.
  absl::Status InStep(absl::FunctionRef<absl::Status()> step);
  absl::Status EditInStep(TableId id, absl::FunctionRef<absl::Status(Table*)> step) {
    return InStep([&] { return step(Edit(id)); });
  }
  void Remove(TableId id) { removed_.insert(id); }
  // Implements OWNER TO and AUTHORIZATION for an object that the user owns or is creating.
  absl::Status SetOwner(const syntax::RoleName& role, Object* object);

  // The row work that cannot be derived from the definitions (row_work.h).
  RowWork& WorkOn(TableId table) { return work_.try_emplace(table, RowWork{table}).first->second; }
  std::map<TableId, RowWork>& work() { return work_; }

  SchemaEdit& result() { return result_; }
  void Notice(std::string message, std::string detail = {});
  // Tells the client that IF EXISTS or IF NOT EXISTS leaves something out, and why.
  void Skip(const std::string& reason);
  // Implements IF EXISTS and IF NOT EXISTS: if `skip` is set, turns an error into a notice.
  absl::Status SkipIf(bool skip, const absl::Status& error);

 private:
  Object* EditObject(ObjectId id);
  RoleReference ReferenceToUser(const std::string& name) const;
  void Open(ObjectId id);
  // Closes all copies but the first `kept` of `open_`.
  void Close(size_t kept);
  // Returns the open copies, and the closed ones that `index` lists under `key`.
  template <typename Key>
  std::vector<ObjectId> Candidates(const std::map<Key, std::set<ObjectId>>& index,
                                   const Key& key) const;
  // Updates a list from the original catalog. `belongs` selects among the edited `candidates`.
  template <typename T, typename Belongs>
  std::vector<const T*> WithEdits(std::vector<const T*> listed,
                                  const std::vector<ObjectId>& candidates,
                                  const Belongs& belongs) const;

  const EditContext& context_;
  NameScope scope_;
  std::vector<std::shared_ptr<const Catalog>> published_;
  std::map<ObjectId, std::shared_ptr<Object>> edited_;
  std::vector<ObjectId> open_;  // In the order in which they were opened.
  std::set<ObjectId> is_open_;
  // The closed copies by the objects that they use, and by their names and those of their indexes.
  // An entry may be out of date.
  std::map<ObjectId, std::set<ObjectId>> closed_users_;
  std::map<std::string, std::set<ObjectId>> closed_names_;
  mutable std::map<TableId, std::vector<Catalog::Reference>> references_;
  std::set<TableId> removed_;
  std::map<TableId, RowWork> work_;
  SchemaEdit result_;
};

}  // namespace sql::define

#endif  // SQL_ENGINE_DEFINE_EDITOR_H_
