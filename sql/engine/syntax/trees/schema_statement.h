// Syntax trees of the statements that change the schema. Names and types are not resolved yet.
#ifndef SQL_ENGINE_SYNTAX_TREES_SCHEMA_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_SCHEMA_STATEMENT_H_

#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "sql/engine/syntax/trees/extension_statement.h"
#include "sql/engine/syntax/trees/operator_statement.h"
#include "sql/engine/syntax/trees/privilege_statement.h"
#include "sql/engine/syntax/trees/role_statement.h"
#include "sql/engine/syntax/trees/routine_statement.h"
#include "sql/engine/syntax/trees/search_statement.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/syntax/trees/trigger_statement.h"

namespace sql::syntax {

// --- Clauses ---

// One storage parameter of a `WITH (name = value)` clause.
struct StorageParameter {
  std::string name;
  std::string value;
  int position = -1;
};

// The options of CREATE SEQUENCE, ALTER SEQUENCE and identity columns. Omitted options are unset.
struct SequenceOptions {
  // NO MINVALUE, NO MAXVALUE and a plain RESTART have no value.
  struct Number {
    std::optional<int64_t> value;
  };
  std::optional<TypeName> type = {};
  std::optional<Number> start = {};
  std::optional<Number> restart = {};
  std::optional<Number> increment = {};
  std::optional<Number> min = {};
  std::optional<Number> max = {};
  std::optional<Number> cache = {};
  std::optional<bool> cycle = {};
  Name owned_by = {};  // A qualified column, or "none".
  Name name = {};      // SEQUENCE NAME of an identity column.
};

struct Deferrability {
  bool deferrable = false;
  bool initially_deferred = false;
};

enum class OnCommit : uint8_t { kUnspecified, kPreserveRows, kDeleteRows, kDrop };

// The source text of the query that defines a view or fills a table.
struct QueryText {
  std::string text;
  int position = -1;
  std::map<Name, VariableUse> variables = {};  // The names that may mean variables of a routine.
};

struct ColumnDefinition {
  std::string name;
  TypeName type;
  bool not_null = false;
  std::string default_text = {};  // The default's SQL text, which the catalog stores.
  bool identity = false;          // The column is GENERATED ... AS IDENTITY.
  bool generated_always = false;
  SequenceOptions sequence = {};
  std::string generated_text = {};  // The expression of GENERATED ALWAYS AS (...) STORED.
  Name collation = {};
  bool compressed = false;  // COMPRESSION names a method.
  int position = -1;
};

struct ColumnOrder {
  std::string column;
  bool descending = false;
  std::optional<bool> nulls_first = {};
  Name collation = {};
  Name operator_class = {};
  std::vector<StorageParameter> class_options = {};
  std::string expression_text = {};     // Takes the place of `column`.
  std::string exclusion_operator = {};  // The operator after WITH in EXCLUDE.
};

struct Constraint {
  enum class Kind : uint8_t { kPrimaryKey, kUnique, kExclusion, kCheck, kForeignKey };
  enum class Action : uint8_t { kNoAction, kRestrict, kCascade, kSetNull, kSetDefault };
  Kind kind = Kind::kCheck;
  std::string name = {};  // If empty, a name is generated.
  std::vector<std::string> columns = {};
  ExpressionPtr check = {};
  std::string check_text = {};
  Name referenced_table = {};
  std::vector<std::string> referenced_columns = {};
  bool match_full = false;
  Action on_update = Action::kNoAction;
  Action on_delete = Action::kNoAction;
  std::vector<std::string> on_delete_columns = {};
  std::vector<std::string> include = {};
  std::string using_index = {};
  Deferrability timing = {};
  bool not_valid = false;
  bool no_inherit = false;
  std::vector<StorageParameter> storage = {};  // The parameters of the constraint's index.
  bool nulls_not_distinct = false;
  // Only EXCLUDE has these. Its WHERE is in `check_text`.
  std::string method = {};
  std::vector<ColumnOrder> exclusions = {};
  int position = -1;
};

// LIKE source INCLUDING ..., among the columns of CREATE TABLE.
struct LikeClause {
  Name source;
  size_t before_column = 0;  // Its place in CreateTable::columns.
  bool comments = false;
  bool checks = false;
  bool defaults = false;
  bool generated = false;
  bool identity = false;
  bool indexes = false;
};

enum class PartitionStrategy : uint8_t { kList, kRange, kHash };

// PARTITION BY.
struct PartitionKey {
  PartitionStrategy strategy = PartitionStrategy::kList;
  std::vector<ColumnOrder> columns = {};
};

// FOR VALUES or DEFAULT. The values are the texts of expressions.
struct PartitionValues {
  std::optional<PartitionStrategy> strategy = {};  // Unset for DEFAULT.
  std::vector<std::string> listed = {};
  std::vector<std::string> from = {};  // These two may have "minvalue" and "maxvalue".
  std::vector<std::string> to = {};
  int modulus = 0;
  int remainder = 0;
  int position = -1;
};

// --- Statements ---

struct CreateTable {
  Name table;
  bool if_not_exists = false;
  std::vector<ColumnDefinition> columns;
  // Both table constraints and column constraints.
  std::vector<Constraint> constraints = {};
  std::vector<StorageParameter> storage = {};
  bool unlogged = false;
  bool temporary = false;
  OnCommit on_commit = OnCommit::kUnspecified;
  std::vector<LikeClause> likes = {};
  std::optional<PartitionKey> partition_by = {};
  // If set, `columns` have no types. They add defaults and constraints to those of the parent.
  Name partition_of = {};
  PartitionValues bound = {};
  std::vector<Name> inherits = {};
  int position = -1;
};

// CREATE TABLE AS, SELECT INTO and CREATE MATERIALIZED VIEW.
struct CreateTableAs {
  CreateTable table;  // It has no columns.
  std::vector<std::string> column_names;
  QueryText query;
  bool materialized_view = false;
  bool with_data = true;
};

struct Refresh {
  Name view;
  bool with_data = true;
  bool concurrently = false;
};

struct CreateView {
  Name view;
  std::vector<std::string> column_names;
  QueryText query;
  std::vector<StorageParameter> options = {};  // WITH CHECK OPTION appears as check_option.
  bool replace = false;
  bool temporary = false;
};

struct CreateSequence {
  Name sequence;
  SequenceOptions options = {};
  bool if_not_exists = false;
  bool temporary = false;
  bool unlogged = false;
};

struct CreateEnum {
  Name type;
  std::vector<std::string> labels;
};

// The names that were not given are empty.
struct CreateRange {
  Name type;
  TypeName subtype = {};
  Name operator_class = {};
  Name collation = {};
  Name difference = {};
  Name multirange = {};
};

struct CreateComposite {
  Name type;
  std::vector<ColumnDefinition> attributes = {};
};

// A domain is described like a table with one column of this name.
inline constexpr char kDomainColumn[] = "value";

struct CreateDomain {
  Name type;
  ColumnDefinition value = {};
  std::vector<Constraint> checks = {};
};

struct CreateSchema {
  std::string name;  // If empty, the owner's name.
  RoleName owner = {};
  bool if_not_exists = false;

  // An embedded statement.
  struct Element {
    std::string text;
    std::optional<size_t> name_at = {};  // Where `text` names its relation. GRANT has none.
    std::string schema = {};             // The schema in that name, if it has one.
  };
  std::vector<Element> elements = {};  // In the order in which they run.
};

struct CreateDatabase {
  std::string name;
  std::vector<StorageParameter> options = {};
};

// ALTER DATABASE or ALTER ROLE with SET or RESET.
struct AlterDefaults {
  std::optional<RoleName> role;  // Unset for all roles.
  std::string database;          // Empty for all databases.
  std::string setting = {};      // In lower case. Empty for RESET ALL.
  std::optional<std::vector<std::string>> values = {};
  bool from_current = false;

  bool resets() const { return !values && !from_current; }
};

struct RenameRole {
  std::string from;
  std::string to;
};

struct CreateCollation {
  Name name;
  Name from = {};  // The collation to copy, if there are no options.
  std::vector<StorageParameter> options = {};
  bool if_not_exists = false;
};

// ALTER COLLATION ... REFRESH VERSION, or ALTER DATABASE ... REFRESH COLLATION VERSION.
struct RefreshCollation {
  Name name;
  bool of_database = false;
};

// The part of a REINDEX that concerns one table. No text converts to it.
struct Reindex {
  uint64_t table = 0;
  std::string index = {};  // Empty for all indexes.
  bool verbose = false;
};

// CREATE PUBLICATION, and ALTER PUBLICATION with ADD, SET or DROP.
struct ChangePublication {
  // A change of the parameters alone is a kAdd of nothing.
  enum class Kind : uint8_t { kCreate, kAdd, kSet, kDrop };
  struct Member {
    Name table;
    std::vector<std::string> columns;
    std::string filter_text;
    bool only = false;
  };
  Kind kind = Kind::kCreate;
  std::string name;
  bool all_tables = false;
  std::vector<Member> tables = {};
  std::vector<std::string> schemas = {};  // An empty name is CURRENT_SCHEMA.
  std::optional<std::string> publish = {};
  std::optional<bool> via_root = {};
};

// CREATE, ALTER and DROP SUBSCRIPTION. RENAME and OWNER are an AlterTable.
struct ChangeSubscription {
  enum class Kind : uint8_t {
    kCreate,
    kAlter,  // CONNECTION, ENABLE, DISABLE, SET (...), SKIP or REFRESH.
    kSetPublications,
    kAddPublications,
    kDropPublications,
    kDrop,
  };
  Kind kind = Kind::kCreate;
  std::string name;
  bool if_exists = false;
  std::vector<std::string> publications = {};

  // What the statement sets.
  std::optional<std::string> connection = {};
  std::optional<std::string> slot = {};  // Empty for NONE.
  std::optional<bool> enabled = {};
  std::optional<bool> binary = {};
  std::optional<bool> disable_on_error = {};
  std::optional<std::string> synchronous_commit = {};
  std::optional<uint64_t> skip = {};  // 0 for NONE, as in the next.
  std::optional<uint64_t> until = {};

  // What it does at the publisher.
  bool creates_slot = false;
  bool refreshes = false;             // It asks for the published tables.
  bool copies = true;                 // The new ones among them get a first copy.
  std::optional<bool> failover = {};  // The publisher's standbys keep a copy of the slot.
};

// ALTER of a table or any other kind of object. The kinds share most of their actions.
struct AlterTable {
  struct AddColumn {
    ColumnDefinition column;
    std::vector<Constraint> constraints = {};
    bool if_not_exists = false;
  };
  struct DropColumn {
    std::string column;
    bool if_exists = false;
    bool cascade = false;
  };
  struct SetType {
    ColumnDefinition column;
    std::string using_text = {};
  };
  struct SetDefault {
    std::string column;
    ExpressionPtr value;  // Null for DROP DEFAULT.
    std::string text = {};
  };
  struct SetNotNull {
    std::string column;
    bool not_null = true;
  };
  struct AddConstraint {
    Constraint constraint;
  };
  struct DropConstraint {
    std::string name;
    bool if_exists = false;
    bool cascade = false;
  };
  struct ValidateConstraint {
    std::string name;
  };
  struct AlterConstraint {
    std::string name;
    Deferrability timing;
  };
  // ENABLE or DISABLE TRIGGER.
  struct SetTriggers {
    enum class Mode : uint8_t { kEnable, kDisable, kReplica, kAlways };  // As in Trigger::Enabled.
    Mode mode = Mode::kEnable;
    std::string name = {};  // Empty for ALL and USER.
    bool all = false;       // It includes the foreign keys, for which PostgreSQL has triggers.
  };
  struct RenameConstraint {
    std::string from;
    std::string to;
  };
  struct RenameColumn {
    std::string from;
    std::string to;
  };
  struct RenameTable {
    std::string to;
  };
  struct SetSchema {
    std::string schema;
  };
  struct SetOwner {
    RoleName owner;
  };
  // ENABLE, DISABLE, FORCE or NO FORCE ROW LEVEL SECURITY.
  struct SetRowSecurity {
    bool force = false;
    bool on = true;
  };
  struct SetReplicaIdentity {
    char kind;  // As in pg_class.relreplident.
    std::string index;
  };
  struct SetStorage {
    std::vector<StorageParameter> storage;
  };
  struct AddIdentity {
    std::string column;
    bool always = false;
    SequenceOptions options = {};
  };
  struct SetIdentity {
    std::string column;
    std::optional<bool> always = {};
    SequenceOptions options = {};
  };
  struct DropIdentity {
    std::string column;
    bool if_exists = false;
  };
  struct DropExpression {
    std::string column;
    bool if_exists = false;
  };
  struct AddLabel {
    std::string label;
    std::optional<std::string> neighbor = {};
    bool after = true;
    bool if_not_exists = false;
  };
  struct RenameLabel {
    std::string from;
    std::string to;
  };
  // An action that only tunes PostgreSQL's planner or storage. It is checked and has no effect.
  struct Hint {
    enum class Kind : uint8_t {
      kStatistics,  // Without `column`, its one parameter is the number of a column of an index.
      kColumnOptions,
      kStorage,
      kCompression,
      kClusterOn,
      kUnlogged,
      kResetParameters,
      kNothing,  // It asks for what holds anyway, such as SET LOGGED.
    };
    Kind kind = Kind::kNothing;
    std::string column = {};
    std::string value = {};
    std::vector<StorageParameter> parameters = {};
  };
  struct AttachPartition {
    Name partition;
    std::optional<PartitionValues> bound = {};  // Unset for an index.
  };
  struct DetachPartition {
    Name partition;
    bool concurrently = false;
    bool finalize = false;
  };
  // INHERIT or NO INHERIT.
  struct SetParent {
    Name parent;
    bool inherits = true;
  };
  using Action =
      std::variant<AddColumn, DropColumn, SetDefault, SetNotNull, AddConstraint, DropConstraint,
                   RenameColumn, RenameTable, SetStorage, SetType, ValidateConstraint,
                   AlterConstraint, RenameConstraint, SetSchema, SetOwner, SetRowSecurity,
                   AddIdentity, SetIdentity, DropIdentity, DropExpression, SequenceOptions,
                   AttachPartition, DetachPartition, AddLabel, RenameLabel, SetTriggers,
                   SetReplicaIdentity, SetParent, Hint>;

  ObjectKind kind = ObjectKind::kTable;
  Name table;
  bool if_exists = false;
  std::vector<Action> actions = {};
  bool only = false;  // ONLY leaves the partitions alone.
  int position = -1;
};

struct CreateIndex {
  std::string name = {};  // If empty, a name is generated.
  Name table;
  std::vector<ColumnOrder> columns;
  std::vector<std::string> include = {};
  std::string predicate_text = {};
  bool unique = false;
  bool nulls_not_distinct = false;
  std::string method = "btree";
  bool if_not_exists = false;
  std::vector<StorageParameter> storage = {};
  int position = -1;
  bool only = false;  // ON ONLY leaves the partitions alone.
};

struct Drop {
  using Kind = ObjectKind;
  Kind kind = Kind::kTable;
  bool force = false;  // DROP DATABASE ... WITH (FORCE).
  std::vector<Name> names;
  bool if_exists = false;
  bool cascade = false;
  int position = -1;
};

struct Truncate {
  std::vector<Name> tables;
  bool restart_identity = false;
  bool cascade = false;
  int position = -1;
  std::vector<bool> only = {};  // Parallel to `tables`.
};

struct Comment {
  enum class On : uint8_t { kObject, kColumn, kConstraint, kPolicy, kTrigger, kRole };
  On on = On::kObject;
  ObjectKind kind = ObjectKind::kTable;  // For a part, the kind of the object that has it.
  Name relation = {};                    // The relation or type.
  std::string name = {};  // The column, constraint, schema, database, role or extension.
  std::string text = {};  // An empty text removes the comment.
};

struct SchemaCommand {
  using Node =
      std::variant<CreateTable, AlterTable, CreateIndex, Drop, Truncate, CreateTableAs, Refresh,
                   CreateTrigger, RenameTrigger, DropTrigger, CreateView, CreateSequence,
                   CreateEnum, CreateRange, CreateComposite, CreateDomain, CreateSchema,
                   CreateDatabase, InstallExtension, CreateCollation, RefreshCollation,
                   AlterDefaults, ChangeRole, RenameRole, DropRole, PrivilegeStatement, Comment,
                   CreateRoutine, CreateAggregate, AlterRoutine, DropRoutine, CommentOnRoutine,
                   SearchCommand, ChangePublication, ChangeSubscription, AlterLargeObject, Reindex,
                   ExtensionStep, ChangeMember, CreateOperator, CreateCast, ChangeOperatorOrCast>;
  Node node;
};

SchemaChange MakeSchemaChange(std::string tag, SchemaCommand command);

// Returns null unless the statement is a schema change of type T.
template <typename T>
const T* CommandAs(const Statement& statement) {
  const auto* const change = std::get_if<SchemaChange>(&statement.node);
  return change == nullptr ? nullptr : std::get_if<T>(&change->command->node);
}

// Returns the kind as messages spell it: "materialized view".
const char* NameOf(ObjectKind kind);
std::optional<ObjectKind> KindNamed(std::string_view noun);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_SCHEMA_STATEMENT_H_
