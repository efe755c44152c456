// Table: a relation or a type, as plain values that plans and codecs read.
//
// Its expressions and queries are resolved syntax trees (definition.h), so they mean the same under
// any search path.
#ifndef SQL_ENGINE_CATALOG_OBJECTS_TABLE_H_
#define SQL_ENGINE_CATALOG_OBJECTS_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "runtime/base/strong_id.h"
#include "sql/engine/catalog/objects/definition.h"
#include "sql/engine/catalog/objects/object.h"
#include "sql/engine/catalog/objects/partition.h"
#include "sql/engine/catalog/objects/trigger.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

struct CentroidTree;  // Defined in centroid_tree.h.

// Index ids are unique within a table, and are never reused after a DROP.
using IndexId = runtime::StrongId<struct IndexIdTag, uint32_t>;

struct Column {
  // GENERATED ... AS IDENTITY. The default of such a column generates its values.
  enum class Identity : uint8_t { kNone, kByDefault, kAlways };

  ColumnId id;
  std::string name;
  Type type;
  bool not_null = false;
  // SELECT * omits hidden columns, such as the row id of a table without a primary key.
  bool hidden = false;
  // If empty, the default is that of the column's domain, or NULL.
  Definition default_value = {};
  // Its value in rows that were written before the column was added.
  Datum missing = {};
  Identity identity = Identity::kNone;
  // The expression of a generated column. It is immutable and reads other columns of the row. Only
  // an index expression may read a generated column, and that column comes before it.
  Definition generation = {};
  bool inherited = false;  // The table has it only because one of its `parents` does.

  bool generated() const { return !generation.empty(); }
  // An index expression is a hidden generated column. Only its index stores the value.
  bool is_index_expression() const { return hidden && generated(); }
};

// What USING names. It does not decide the form of the entries: the operator classes do
// (sql/engine/rows/index_classes.h). The numbers are stored.
enum class IndexMethod : uint8_t {
  kBtree,
  kGin,
  kHash,
  kGist,
  kSpgist,
  kBrin,
  kHnsw,
  kIvfflat,
  kBloom
};

struct IndexColumn {
  size_t column = 0;  // Its position in Table::columns.
  SortOrder order = {};
  std::string operator_class = {};  // As written. It does not affect the order.
  std::string extension = {};       // Brings its operator class, which may be a default one.
  std::string class_options = {};   // Such as "siglen='32'". They are only shown.
  // The entries are sorted by the extent of the value (sql/engine/rows/extent.h), to find overlaps.
  bool by_extent = false;
  std::string exclusion_operator = {};
  // An exclusion constraint puts first the columns that narrow its search. This is then the
  // position at which the column was written.
  size_t place = 0;
};

// A column that the definition of an index lists again. That changes no order, so entries hold the
// column once.
struct RepeatedColumn {
  size_t source = 0;  // The position of its first mention in `columns` followed by `include`.
  bool included = false;
  size_t place = 0;  // Its position among the keys, or in INCLUDE, as they were written.
  SortOrder order = {};
  std::string operator_class = {};
};

// The version of an outside library, or of a part of one, that shapes the keys of an index.
struct KeyLibrary {
  // Records store the number of each kind, so new kinds go at the end.
  enum class Kind : uint8_t { kCollation, kUnicode, kCase, kClasses, kStemmer, kTimeZone };

  Kind kind = Kind::kCollation;
  std::string part = {};     // A locale, a language or a time zone. Empty for all of them.
  uint32_t fingerprint = 0;  // 0 matches no version.

  friend auto operator<=>(const KeyLibrary&, const KeyLibrary&) = default;
};

struct Index {
  IndexId id;
  std::string name;
  bool unique = false;
  std::vector<IndexColumn> columns;
  // The INCLUDE columns, which can be read without fetching the row. The primary index holds all
  // columns anyway.
  std::vector<size_t> include = {};
  // True if PRIMARY KEY, UNIQUE or EXCLUDE created the index, false for CREATE INDEX.
  bool constraint = false;
  // The condition of a partial index, which has entries only for rows that satisfy it.
  Definition predicate = {};
  // A deferrable UNIQUE constraint tolerates duplicates until it is checked. Its index therefore
  // has `constraint` set and `unique` unset.
  Deferral deferral = Deferral::kNotDeferrable;
  uint32_t oid = 0;  // Read it through oids.h.
  // A GIN index has one entry for each term of a value (sql/engine/rows/inverted_codec.h).
  // A vector index is inverted too: the only term of a vector is its leaf in `centroids`.
  bool inverted = false;
  std::vector<RepeatedColumn> repeated = {};
  IndexMethod method = IndexMethod::kBtree;
  bool nulls_not_distinct = false;
  std::string parent = {};  // In a partition, the index of the parent to which it is attached.
  bool invalid = false;     // In a partitioned table: some partition has no valid index attached.
  bool replica_identity = false;  // Read it through ReplicaIdentityIndex() (publication.h).
  // If not 0, each entry is stored after a row of the table's parent (1), of that table's parent
  // (2), and so on. `columns` then starts with the columns that hold that row's primary key.
  uint32_t interleave_depth = 0;
  std::string placement = {};  // Its own named placement, if any (placement_uses.h).
  // Those with which its entries were made. An index of an earlier release may lack them.
  std::vector<KeyLibrary> libraries = {};
  // In a partitioned table: the key is unique over all partitions, even if it lacks the partition
  // key (across_partitions.h). The indexes of the leaves do not have this set.
  bool across_partitions = false;
  // For a vector index. Null if it was built on few rows, which then all share one leaf.
  std::shared_ptr<const CentroidTree> centroids = {};
  // The kept parameters of WITH: `buckets` (layout/buckets.h), or those of a vector index.
  std::vector<std::pair<std::string, uint32_t>> parameters = {};
  // Rows cannot share a stored key even for a moment. So such a key is a deferrable UNIQUE
  // constraint under another name, and the table's primary index is on row ids.
  bool deferrable_primary_key = false;

  // These return `columns` and `include` with the repeated columns, as clients see them.
  std::vector<IndexColumn> WrittenColumns() const;
  std::vector<size_t> WrittenInclude() const;
  bool of_vectors() const {
    return method == IndexMethod::kHnsw || method == IndexMethod::kIvfflat;
  }
  bool partial() const { return !predicate.empty(); }
  bool deferrable() const { return deferral != Deferral::kNotDeferrable; }
  // Whether it belongs to an exclusion constraint.
  bool excludes() const { return constraint && !columns.front().exclusion_operator.empty(); }
  // Whether keys must be unique, at once or when a deferrable constraint is checked.
  bool is_key() const { return unique || (constraint && !excludes()); }
};

struct Check {
  std::string name;
  Definition condition;
  bool no_inherit = false;
  bool validated = true;   // False after NOT VALID: writes obey it, but older rows may not.
  uint32_t oid = 0;        // Read it through oids.h.
  bool inherited = false;  // As in Column.
};

// A foreign key. It is part of the referencing table's definition.
struct ForeignKey {
  enum class Action : uint8_t { kNoAction, kRestrict, kCascade, kSetNull, kSetDefault };

  std::string name;
  std::vector<ColumnId> columns;
  TableId referenced_table;
  // Parallel to `columns`. The types of each pair are comparable, but may differ.
  std::vector<ColumnId> referenced_columns;
  bool match_full = false;
  Action on_update = Action::kNoAction;
  Action on_delete = Action::kNoAction;
  // The list of ON DELETE SET NULL (...) or SET DEFAULT (...). If empty, all of `columns`.
  std::vector<ColumnId> on_delete_columns = {};
  Deferral deferral = Deferral::kNotDeferrable;
  bool validated = true;  // False after NOT VALID: writes obey it, but older rows may not.
  uint32_t oid = 0;
  // DISABLE TRIGGER ALL turns off one side: writes to that table then ignore the key.
  bool referencing_side_enabled = true;
  bool referenced_side_enabled = true;
  // Above that of each older key to the same table. Their actions run in this order.
  uint32_t rank = 0;
  // In a partition, the parent's key of which this is a copy. A copy checks the partition's rows.
  // The actions and checks for changes of the referenced table belong to the original.
  std::string parent = {};
};

// The parameters of a sequence. Its current value is stored outside the catalog.
struct SequenceDefinition {
  TypeId type = TypeId::kBigint;
  int64_t start = 1;
  int64_t increment = 1;
  int64_t min = 1;
  int64_t max = INT64_MAX;
  int64_t cache = 1;
  bool cycle = false;
  // RESTART begins a new generation, whose first value is `first`. Each generation has its own
  // stored value, so a restart can be rolled back.
  uint32_t generation = 0;
  int64_t first = 1;
  // The column of OWNED BY, or the serial or identity column.
  std::optional<TableId> owner_table = {};
  ColumnId owner_column = {};
  bool identity = false;
  // The table among whose keys the counter is stored, even after its drop. It never changes.
  std::optional<TableId> home = {};

  friend bool operator==(const SequenceDefinition&, const SequenceDefinition&) = default;
};

// The query of a view or a materialized view. Its outputs are the visible Table::columns, in order.
struct ViewDefinition {
  enum class CheckOption : uint8_t { kNone, kLocal, kCascaded };

  Definition query;
  CheckOption check_option = CheckOption::kNone;
  bool populated = true;  // False for a materialized view WITH NO DATA, which cannot be read.
  // These are unset unless they were written, which is how pg_class shows them.
  std::optional<bool> security_barrier = {};
  std::optional<bool> security_invoker = {};
};

struct Policy {
  std::string name;
  // The privilege that the policy's command needs (privileges.h), or 0 for ALL.
  PrivilegeSet command = 0;
  bool permissive = true;
  std::vector<ObjectId> roles = {};  // 0 is PUBLIC.
  Definition visible = {};           // USING.
  Definition check = {};             // WITH CHECK.
  uint32_t oid = 0;
};

struct RowSecurity {
  bool enabled = false;
  bool forced = false;                // It applies to the owner too.
  std::vector<Policy> policies = {};  // Sorted by name.
};

// A table's entry in a publication that names it (publication.h).
struct Listing {
  ObjectId publication;
  std::vector<ColumnId> columns = {};  // Sorted. Empty for all columns.
  Definition filter = {};
  uint32_t oid = 0;

  // Tells it from the table's other listings.
  std::string name() const { return std::to_string(publication.value()); }
  bool whole() const { return columns.empty() && filter.empty(); }
};

// What change streams need to know about a table.
struct Replication {
  // The letters of pg_class.relreplident. They are stored.
  enum class Identity : uint8_t { kDefault = 'd', kNothing = 'n', kFull = 'f', kIndex = 'i' };

  Identity identity = Identity::kDefault;
  std::vector<Listing> listings = {};
  // TRUNCATE and a rewrite both give a table new indexes. This count tells them apart. It also
  // counts a recovery or a restore, whose rows replace those that a subscriber has.
  uint64_t truncations = 0;
  bool restarted_identity = false;  // The last TRUNCATE had RESTART IDENTITY.
  bool cascaded = false;            // It had CASCADE.

  void NoteTruncation(bool restarts_identity = false, bool cascades = false) {
    ++truncations;
    restarted_identity = restarts_identity;
    cascaded = cascades;
  }
};

// The rule by which a job deletes a table's old rows. It covers the table's partitions too.
struct Expiry {
  static constexpr int64_t kEveryByDefault = 3'600'000'000;

  ColumnId column;  // A row expires `after` the time in this column. With a null, it never does.
  Interval after = {};
  int64_t every = kEveryByDefault;  // The microseconds between two jobs.
};

// The body of a stored table or a materialized view. It is empty for all other kinds.
struct TableStorage {
  enum class OnCommit : uint8_t { kPreserveRows, kDeleteRows, kDrop };
  // Which statements on the table enter the audit trail. The numbers are stored.
  enum class Audit : uint8_t { kNone, kWrites, kAll };

  // The primary index comes first. Every stored table has one.
  std::vector<Index> indexes = {};
  IndexId next_index = IndexId(1);
  std::vector<ForeignKey> foreign_keys = {};
  // The parent table. This table's primary key starts with the parent's, and each row is stored
  // after its parent row. If the parent is partitioned, so is this table, in the same way.
  std::optional<TableId> interleave_in = {};
  // The split points of the table's dedicated shards, as written in WITH (split_at = ...).
  std::string split_at = {};
  std::string placement = {};  // Its own named placement, if any (placement_uses.h).
  OnCommit on_commit = OnCommit::kPreserveRows;  // For a temporary table.
  // The claim of a transaction that works on the table's rows (migration/claims.h), or 0.
  uint64_t build_claim = 0;
  std::optional<Partitioning> partitioning = {};  // Set for a partitioned table.
  std::optional<PartitionBound> partition = {};   // Set for a partition.
  std::optional<Expiry> expiry = {};
  bool local_reads = false;           // Read it through local_reads.h.
  bool bars_local_reads = false;      // The parameter is off, and not just unset.
  Audit audit = Audit::kNone;         // The same in all tables of a partition tree.
  std::vector<TableId> parents = {};  // Those of INHERITS, in their order (inheritance.h).
};

// The kinds of object that a query can name in FROM or in a cast. They share their columns:
//   a sequence has last_value, log_cnt and is_called;
//   a composite type has its attributes, and an enum has none;
//   a domain has one, "value", with the base type, NOT NULL and the default. `checks` read it;
//   a range type has "value" with the subtype, and a multirange type has it with the range type.
//   A range type may also have "subtype_diff", whose default is a call of that function.
struct Table : Object, TableStorage {
  static bool HasKind(Kind kind);

  // Sorted by id. Dropped columns are omitted.
  std::vector<Column> columns = {};
  ColumnId next_column = ColumnId(1);
  std::vector<Check> checks = {};
  std::vector<Trigger> triggers = {};  // Sorted by name, which is the order in which they fire.

  // The bodies of the other kinds. A materialized view has both storage and a query.
  std::optional<ViewDefinition> view = {};
  std::optional<SequenceDefinition> sequence = {};
  Type type = {};  // If is_type(), the type that it defines.
  RowSecurity row_security = {};
  Replication replication = {};

  bool is_materialized_view() const { return kind == Kind::kStored && view.has_value(); }
  // Whether it is a result of MakeUnion() (inheritance.h). No catalog lists such a table.
  bool is_union() const { return partitioning && partitioning->keys.empty(); }
  bool IsChildOf(TableId parent) const;
  // Returns the objects that the definition refers to by id, each once. It may include this one.
  std::vector<ObjectId> UsedObjects() const;
  // Whether a definition has only its text (definition.h).
  bool HasUnresolvedDefinition() const;

  // Only stored tables have indexes.
  const Index& primary() const { return indexes.front(); }
  // Returns the index of the PRIMARY KEY that clients see, or null.
  const Index* FindPrimaryKey() const;
  // Whether the entries of one of the table's indexes lie among the rows of another table.
  bool SharesRange(const Index& index) const {
    return index.interleave_depth > 0 || (interleave_in && index.id == primary().id);
  }
  // These return nullopt or null if there is no such column or index.
  std::optional<size_t> FindColumn(std::string_view column) const;
  const Index* FindIndex(IndexId index) const;
  const Index* FindIndex(std::string_view index) const;
  std::optional<size_t> FindColumn(ColumnId column) const;
  const Trigger* FindTrigger(std::string_view trigger) const;
  bool HasInsteadTrigger(Trigger::Event event) const;
  // Returns the positions of columns. CHECKs that they exist.
  std::vector<size_t> PositionsOf(const std::vector<ColumnId>& ids) const;
  // Returns the positions of the columns that tell the rows apart.
  std::vector<size_t> IdentifyingColumns() const;
  // Returns the first full unique index on exactly these columns, in any order, or null.
  // The referenced columns of a foreign key always have one. No key across partitions counts.
  const Index* FindUniqueKey(const std::vector<ColumnId>& ids) const;
};

// Calls visit(kind, name, definition) for each definition of a Table or a const Table. `name` is
// that of the column, the check, the index, the trigger, the policy or the listing.
enum class DefinitionKind : uint8_t {
  kDefault,
  kGeneration,
  kCheck,
  kPredicate,
  kTrigger,
  kPolicy,
  kRowFilter,
  kQuery
};
template <typename AnyTable, typename Visit>
void ForEachDefinition(AnyTable& table, const Visit& visit) {
  const auto offer = [&](DefinitionKind kind, const std::string& name, auto& definition) {
    if (!definition.empty()) visit(kind, name, definition);
  };
  for (auto& column : table.columns) {
    offer(DefinitionKind::kDefault, column.name, column.default_value);
    offer(DefinitionKind::kGeneration, column.name, column.generation);
  }
  for (auto& check : table.checks) offer(DefinitionKind::kCheck, check.name, check.condition);
  for (auto& index : table.indexes) offer(DefinitionKind::kPredicate, index.name, index.predicate);
  for (auto& trigger : table.triggers)
    offer(DefinitionKind::kTrigger, trigger.name, trigger.condition);
  for (auto& policy : table.row_security.policies) {
    offer(DefinitionKind::kPolicy, policy.name, policy.visible);
    offer(DefinitionKind::kPolicy, policy.name, policy.check);
  }
  for (auto& listing : table.replication.listings)
    offer(DefinitionKind::kRowFilter, listing.name(), listing.filter);
  if (table.view) offer(DefinitionKind::kQuery, table.name, table.view->query);
}

// Returns the id of the type's collation, or 0 if that is built in.
ObjectId CollationObjectOf(const Type& type);
// Returns a column whose keys were made with another version of ICU than this process has, or null.
// Such an index can be scanned as a whole, but neither searched nor written.
const Column* OutdatedKeyColumn(const Table& table, const Index& index);

// Returns the number by which a resolved tree names the column. That is its id, except in a system
// view: a release may insert columns there, so the number is a checksum of the name.
uint32_t ColumnNumberOf(const Table& table, const Column& column);
// The number of `tableoid` in a table that is not partitioned.
inline constexpr uint32_t kTableOidNumber = 0x7FFF'FFFA;
// Returns null if there is no such column.
const Column* FindColumnByNumber(const Table& table, uint32_t number);

}  // namespace sql

#endif  // SQL_ENGINE_CATALOG_OBJECTS_TABLE_H_
