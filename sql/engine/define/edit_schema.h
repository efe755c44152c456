// EditSchema: the meaning of a schema change, as a function from one catalog to the next.
//
// It reads and writes no rows. It returns the final definitions, and the work on rows that must
// succeed before they hold. sql/engine/migration does that work and commits the result.
#ifndef SQL_ENGINE_DEFINE_EDIT_SCHEMA_H_
#define SQL_ENGINE_DEFINE_EDIT_SCHEMA_H_

#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "runtime/levels/features.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/catalog/records/record_level.h"
#include "sql/engine/define/placements/table_placement.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/error.h"
#include "storage/key_range.h"

namespace sql {

// The work on the existing rows of one table, in the order of the fields. Names and ids refer to
// the new definition. An index with a new id that is not listed here starts empty, as after
// TRUNCATE.
struct RowWork {
  TableId table;

  // If set, all indexes have new ids, and every row is copied from the old primary index. A column
  // takes the first of these that applies: its entry in `new_values`, its generation expression on
  // the new row, the old column with the same id, Column::missing.
  bool rewrite = false;
  // Expressions on the old row, to be cast to the column's new type. They may be volatile.
  std::map<ColumnId, Definition> new_values = {};
  // The rewrite only makes new keys. It computes no column, and validates no constraint.
  bool keeps_values = false;
  // New secondary indexes. Empty if `rewrite` is set.
  std::vector<IndexId> fill = {};

  // The constraints to validate.
  std::vector<ColumnId> not_null = {};
  std::vector<std::string> checks = {};
  std::vector<std::string> foreign_keys = {};
  // If set, the foreign keys are validated because this partition leaves the referenced table.
  std::string detached = {};
  // Why the rows of a partition must be checked against its bound and those of its ancestors.
  enum class Bound : uint8_t { kValid, kAttached, kNarrowed };
  Bound bound = Bound::kValid;
  // The new constraints of domains, which no value of a column may make false.
  struct Condition {
    ColumnId column;
    Definition condition;
    ErrorReport violation;
  };
  std::vector<Condition> conditions = {};
  // Checks the valid constraints of all domains, also of those in arrays and composite types.
  bool domains = false;
};

struct SchemaEdit {
  CatalogChanges changes;
  // Objects of which only the comments or the ACLs change. They keep their revisions.
  CatalogChanges annotations = {};
  CatalogChanges large_objects = {};  // The changes of EditContext::large_objects.
  std::vector<RowWork> row_work = {};
  std::vector<TableId> truncated = {};  // The tables of TRUNCATE, in the order of their triggers.

  // Fills an empty table or materialized view from a query.
  struct Population {
    TableId table;
    // An INSERT to run in the new catalog, with the parameters of the statement.
    std::shared_ptr<const syntax::Statement> insert;
    bool reports_rows = false;  // The command tag is "SELECT n".
  };
  std::optional<Population> population = {};

  // The dedicated shards of a new table, and the placement of a table's shards.
  std::vector<storage::KeyRange> new_shards = {};
  std::optional<std::pair<TableId, TablePlacement>> placement = {};
  // A routine whose body should be checked in the new catalog.
  std::optional<ObjectId> new_body = {};
  std::vector<ErrorReport> notices = {};
  bool skips = false;  // IF EXISTS or IF NOT EXISTS has left something out.
  // The level that `changes` need. EditSchema() adds what their records show. A statement adds only
  // what has no field of its own.
  LevelNeed need = {};
};

struct EditContext {
  const Catalog* catalog = nullptr;  // In the session's scope.
  const SessionFacts* session = nullptr;
  // Returns an unused id. Its error is passed on, so the caller can fetch more ids and try again.
  std::function<absl::StatusOr<TableId>(bool own_shards)> new_id = {};
  // The same for the OID of a role, which is at least `least`.
  std::function<absl::StatusOr<uint32_t>(uint32_t least)> new_role_oid = {};
  runtime::Level level = runtime::kNewestLevel;  // The cluster's.
  std::vector<Type> parameter_types = {};        // For the query of CREATE TABLE AS.
  // Returns the name of the session's temporary schema. Called only to create a temporary object.
  std::function<std::string()> temporary_schema = {};
  // Other names of the initial database. "*" stands for all names that no database has.
  std::vector<std::string> database_aliases = {};
  // Checks the setting that the statement names, and returns the name and the value to store.
  std::function<absl::StatusOr<StoredSetting>(const syntax::AlterDefaults&)> check_setting = {};
  std::string verifier = {};  // The verifier of the password that the statement sets.
  // The heads of the large objects that the statement concerns. It edits them as if the catalog
  // had them.
  CatalogChanges large_objects = {};

  bool Allows(const runtime::Feature& feature) const { return level >= feature.level; }
};

// `statement` must hold a syntax::SchemaChange. Errors are those of PostgreSQL.
absl::StatusOr<SchemaEdit> EditSchema(const syntax::Statement& statement,
                                      const EditContext& context);

}  // namespace sql

#endif  // SQL_ENGINE_DEFINE_EDIT_SCHEMA_H_
