// Catalog: the definitions of all objects in force at one time. It is immutable: a schema change
// creates a new Catalog (versioned_catalog.h). A plan may therefore point into the catalog that it
// holds.
//
// Ids are unique in the cluster. Names are resolved in the catalog's NameScope.
#ifndef SQL_ENGINE_CATALOG_CATALOG_H_
#define SQL_ENGINE_CATALOG_CATALOG_H_

#include <cstdint>
#include <map>
#include <memory>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/engine/catalog/catalog_uses.h"
#include "sql/engine/catalog/object_set.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/types/format.h"

namespace sql {

struct Routine;         // Defined in routine.h.
struct SnapshotRights;  // Defined in snapshot_rights.h.

// What the names and the dates in a session's statements refer to.
struct NameScope {
  TableId database = kInitialDatabase;
  // As the session lists them. Schemas that do not exist are skipped.
  std::vector<std::string> search_path = {"public"};
  // The session's temporary schema, for which "pg_temp" stands. It need not exist yet.
  std::string temporary_schema = {};
  DateOrder date_order = DateOrder::kMdy;
  // In a routine, the OID of its owner if that changes what a name means (newer_names.h). Else 0.
  uint32_t author = 0;
  // In the function of a trigger with transition tables: their names, which may be empty, and the
  // table whose columns they have.
  struct Transition {
    TableId table = {};
    std::string old_table = {};
    std::string new_table = {};

    friend auto operator<=>(const Transition&, const Transition&) = default;
  };
  Transition transition = {};
  // The current user (rights.h). It is empty for the node itself, and until rights are enforced.
  std::string user = {};

  friend auto operator<=>(const NameScope&, const NameScope&) = default;
};

class Catalog {
 public:
  // Every catalog also contains the system views (builtins.h), and the built-in databases and
  // schemas.
  Catalog(uint64_t version, ObjectSet objects, NameScope scope = {},
          std::shared_ptr<const SnapshotRights> snapshot_rights = nullptr);
  // Shares the objects of `other`.
  Catalog(const Catalog& other, NameScope scope);

  // Returns a catalog with these changes, in the same scope. It shares all unchanged objects.
  std::shared_ptr<const Catalog> With(uint64_t version, const CatalogChanges& changes) const;
  // Returns a catalog like `original` that records its lookups in `uses`.
  static std::shared_ptr<const Catalog> Recording(std::shared_ptr<const Catalog> original,
                                                  std::shared_ptr<CatalogUses> uses);

  // The same catalog, without the record of lookups.
  const Catalog& unrecorded() const { return original_ ? *original_ : *this; }
  // Records that the result of a computation holds only in this version.
  void NoteUseOfAll() const;

  // The versions from here on are drafts: they have a transaction's uncommitted changes.
  static constexpr uint64_t kFirstDraft = uint64_t{1} << 63;
  uint64_t version() const { return version_; }
  bool is_draft() const { return version_ >= kFirstDraft; }

  // --- The whole cluster ---

  // All lookups return null if there is no such object, or if it is of another kind. Lists are
  // sorted by id, and cost as much as they are long.

  // The stored definitions.
  const ObjectSet& objects() const;
  // The tables of kind kStored, which have rows.
  std::vector<const Table*> tables() const;
  const std::vector<std::shared_ptr<const Table>>& system_views() const;
  const Builtins& builtins() const { return objects_.builtins(); }
  std::vector<const DatabaseDefinition*> databases() const;
  const Object* Find(ObjectId id) const;
  // Like Find(), but only for an object with a record.
  const std::shared_ptr<const Object>& Share(ObjectId id) const;
  const Table* FindTable(TableId id) const { return ObjectAs<Table>(Find(id)); }
  const Routine* FindRoutine(ObjectId id) const;
  const DatabaseDefinition* FindDatabase(ObjectId id) const;
  const DatabaseDefinition* FindDatabase(std::string_view name) const;

  // Whether roles and comments are part of this version. If not, it lacks them until
  // WithLegacyRows() adds them (legacy_rows.h).
  bool holds_roles() const { return Find(kBuiltInOwner) != nullptr; }
  // Whether a privilege statement has turned PostgreSQL's rules on. That is never undone.
  bool enforces_rights() const { return enforces_rights_; }
  // Only the first cluster's transactions change a standby (SB-READ-ONLY). These record no use.
  StandbyPhase standby_phase() const;
  bool is_standby() const { return standby_phase() != StandbyPhase::kNone; }
  // Null unless this is a snapshot's catalog with the rights of the present.
  const SnapshotRights* snapshot_rights() const { return snapshot_rights_.get(); }
  std::vector<const Role*> roles() const;  // Without the built-in owner.
  const Role* FindRole(std::string_view name) const;
  const Role* FindRole(const RoleReference& role) const;
  RoleReference ReferenceTo(const Role& role) const;

  struct Reference {
    const Table* table;  // The referencing table.
    const ForeignKey* key;
  };
  // The foreign keys that reference a table, including its own.
  std::vector<Reference> ReferencesTo(TableId table) const;
  // The foreign keys that a change of the table's rows may violate: those to the table and to its
  // ancestors, without the copies that partitions have.
  std::vector<Reference> ReferencesToRowsOf(const Table& table) const;

  // A change of a partition gives all its ancestors new revisions (SC-PARTITION). So these two
  // record only a use of `table`.
  std::vector<const Table*> PartitionsOf(const Table& table) const;
  // Returns `table` and the partitions at all levels below it. Parents precede their partitions.
  std::vector<const Table*> TreeOf(const Table& table) const;
  // Returns null unless the table is a partition.
  const Table* ParentOf(const Table& table) const {
    return table.partition ? FindTable(table.partition->parent) : nullptr;
  }
  const Table* FindOwnedSequence(TableId table, ColumnId column) const;

  // --- The scope's database ---

  const NameScope& scope() const { return scope_; }
  // Returns the same objects in another scope. The result is cached for the life of this catalog,
  // so all callers must share one loop.
  const std::shared_ptr<const Catalog>& WithScope(const NameScope& scope) const;
  // The schemas of the scope's path that exist and that its user may use, each once.
  const std::vector<std::string>& search_path() const { return search_path_; }
  // The same, after the temporary schema and pg_catalog unless the path lists them.
  const std::vector<std::string>& lookup_path() const { return lookup_path_; }

  // The relations and types that users created in this database.
  std::vector<const Table*> database_objects() const;
  // The relations, types, routines and extensions that users created in a schema.
  std::vector<const Object*> ObjectsIn(std::string_view schema) const;
  // The objects of one kind that users created in this database.
  template <typename T = Object>
  std::vector<const T*> OfKind(Object::Kind kind) const {
    if (uses_ != nullptr) uses_->NoteKind(kind);
    std::vector<const T*> found = objects_.Listed<T>(ObjectSet::List::OfKind(kind));
    std::erase_if(found, [this](const T* one) { return one->database != scope_.database; });
    return found;
  }
  std::vector<const ExtensionDefinition*> extensions() const;
  std::vector<const Routine*> routines() const;
  // The built-in schemas come first. A schema's id is its OID.
  std::vector<const SchemaDefinition*> schemas() const;

  // Finds an object that a user has created in exactly this schema.
  const Object* Find(NameSpace space, std::string_view schema, std::string_view name) const;
  // Finds a relation (Table::is_relation()). An empty `schema` means the lookup path.
  const Table* FindTable(std::string_view schema, std::string_view name) const;
  // Returns the table that owns the named index.
  const Table* FindIndexOwner(std::string_view schema, std::string_view index) const;
  // Finds a user-defined type, or a table or view, which names its row type.
  const Table* FindType(std::string_view schema, std::string_view name) const;
  // These return the overloads of a name in one schema.
  std::vector<const Object*> FindAll(NameSpace space, std::string_view schema,
                                     std::string_view name) const;
  std::vector<const Routine*> FindRoutines(std::string_view schema, std::string_view name) const;
  const SchemaDefinition* FindSchema(std::string_view name) const;
  bool HasSchema(std::string_view schema) const { return FindSchema(schema) != nullptr; }
  const ExtensionDefinition* FindExtension(std::string_view name) const;
  // An empty `schema` means the lookup path. Built-in collations are not objects.
  const CollationDefinition* FindCollation(std::string_view schema, std::string_view name) const;
  std::vector<const CollationDefinition*> collations() const;
  // Null if the database compares bytes. It never changes, so this records no use.
  CollationPtr default_collation() const;

  // A cache for data that the planner derives from the tables
  // (sql/engine/plan/bind/table_expression.h). All its users must share one loop.
  class Kept {
   public:
    virtual ~Kept() = default;
  };
  std::unique_ptr<Kept>& kept() const { return original_ ? original_->kept() : kept_; }

 private:
  void ResolvePath();
  const Object* Find(const ObjectName& name) const;
  const Table* Search(NameSpace space, std::string_view schema, std::string_view name) const;

  const uint64_t version_;
  const ObjectSet objects_;
  const NameScope scope_;
  const std::shared_ptr<const SnapshotRights> snapshot_rights_;
  const bool enforces_rights_ = objects_.Find(kDatabaseOwnerRole) != nullptr;
  std::vector<std::string> search_path_;
  std::vector<std::string> lookup_path_;
  std::shared_ptr<CatalogUses> uses_;        // Null unless it records.
  std::shared_ptr<const Catalog> original_;  // Set by Recording().
  mutable std::unique_ptr<Kept> kept_;
  mutable std::map<NameScope, std::shared_ptr<const Catalog>> by_scope_;
};

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_CATALOG_H_
