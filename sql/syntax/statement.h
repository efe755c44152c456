// Statements as they are written.
#ifndef SQL_SYNTAX_STATEMENT_H_
#define SQL_SYNTAX_STATEMENT_H_

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/syntax/expression.h"
#include "sql/syntax/role_statement.h"

namespace sql::syntax {

// --- Queries ---

struct FromItem;
using FromItemPtr = std::unique_ptr<FromItem>;

struct TableName {
  Name name;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
};

struct SubqueryTable {
  std::unique_ptr<Select> select;
  bool lateral = false;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
};

// FROM generate_series(1, 10) AS g(i)
struct FunctionTable {
  ExpressionPtr call;  // A FunctionCall.
  bool lateral = false;
  bool with_ordinality = false;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
};

struct Join {
  enum class Kind : uint8_t { kInner, kLeft, kRight, kFull, kCross };
  Kind kind = Kind::kInner;
  FromItemPtr left;
  FromItemPtr right;
  ExpressionPtr on = {};
  std::vector<std::string> using_columns = {};
  bool natural = false;
};

struct FromItem {
  std::variant<TableName, SubqueryTable, FunctionTable, Join> node;
  int position = -1;
};

struct SelectItem {
  ExpressionPtr expression;
  std::string alias = {};  // Empty: none was written.
};

struct CommonTable {
  std::string name;
  std::vector<std::string> column_aliases = {};
  std::unique_ptr<Select> select;
  bool recursive = false;  // It may name itself.
  int position = -1;
};

// SELECT ... FROM ..., VALUES, and what UNION and its kin make of two of them.
struct Select {
  enum class SetOperation : uint8_t { kNone, kUnion, kIntersect, kExcept };
  enum class Locking : uint8_t { kNone, kShare, kUpdate };

  std::vector<CommonTable> with = {};

  // kNone: this is the query itself, or VALUES if there are `values`.
  SetOperation operation = SetOperation::kNone;
  bool all = false;
  std::unique_ptr<Select> left = {};
  std::unique_ptr<Select> right = {};

  std::vector<Expressions> values = {};
  std::vector<SelectItem> items = {};
  bool distinct = false;
  Expressions distinct_on = {};
  std::vector<FromItemPtr> from = {};  // Joined by commas.
  ExpressionPtr where = {};
  Expressions group_by = {};
  ExpressionPtr having = {};

  std::vector<OrderBy> order_by = {};
  ExpressionPtr limit = {};
  ExpressionPtr offset = {};
  Locking locking = Locking::kNone;
  int position = -1;
};

// --- Changes of rows ---

struct Assignment {
  std::string column;
  ExpressionPtr value;  // May be DefaultValue.
  int position = -1;
};

struct OnConflict {
  std::vector<std::string> columns = {};  // Of the index that decides; empty: any.
  std::string constraint = {};
  bool update = false;  // Otherwise DO NOTHING.
  std::vector<Assignment> assignments = {};
  ExpressionPtr where = {};
  int position = -1;
};

struct Insert {
  enum class Overriding : uint8_t { kNone, kSystemValue, kUserValue };
  TableName table;
  std::vector<std::string> columns = {};  // Empty: all, in their order.
  std::unique_ptr<Select> source = {};    // Null: DEFAULT VALUES.
  std::unique_ptr<OnConflict> on_conflict = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  Overriding overriding = Overriding::kNone;
  int position = -1;  // Of the table's name.
};

struct Update {
  TableName table;
  std::vector<Assignment> assignments;
  std::vector<FromItemPtr> from = {};
  ExpressionPtr where = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  int position = -1;
};

struct Delete {
  TableName table;
  std::vector<FromItemPtr> using_tables = {};
  ExpressionPtr where = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  int position = -1;
};

struct Statement;

struct Copy {
  TableName table = {};
  std::vector<std::string> columns = {};
  std::unique_ptr<Statement> query = {};  // COPY (SELECT...) TO
  bool from = false;
  std::vector<std::pair<std::string, std::string>> options = {};  // In lower case: "format", "csv".
  // Options that name columns, such as "force_quote". An empty list stands for *.
  std::vector<std::pair<std::string, std::vector<std::string>>> column_options = {};
  int position = -1;
};

// --- Changes of the schema ---

// WITH (name = value)
struct StorageParameter {
  std::string name;
  std::string value;
  int position = -1;
};

struct ColumnDefinition {
  std::string name;
  TypeName type;
  bool not_null = false;
  ExpressionPtr default_value = {};
  std::string default_text = {};  // As it is written: the catalog keeps it.
  bool identity = false;          // GENERATED ... AS IDENTITY
  bool generated_always = false;
  bool collated = false;    // COLLATE was written.
  bool compressed = false;  // COMPRESSION names a method.
  int position = -1;
};

struct ColumnOrder {
  std::string column;
  bool descending = false;
  std::optional<bool> nulls_first = {};
  bool collated = false;  // COLLATE was written.
  std::string operator_class = {};
};

struct Constraint {
  enum class Kind : uint8_t { kPrimaryKey, kUnique, kCheck, kForeignKey };
  Kind kind = Kind::kCheck;
  std::string name = {};  // Empty: one is made.
  std::vector<std::string> columns = {};
  ExpressionPtr check = {};
  std::string check_text = {};
  Name referenced_table = {};
  std::vector<std::string> referenced_columns = {};
  bool no_inherit = false;
  std::vector<StorageParameter> storage = {};  // Of its index.
  int position = -1;
};

struct CreateTable {
  Name table;
  bool if_not_exists = false;
  std::vector<ColumnDefinition> columns;
  // Those written at a column are here, too.
  std::vector<Constraint> constraints = {};
  std::vector<StorageParameter> storage = {};
  bool unlogged = false;
  int position = -1;
};

struct AlterTable {
  struct AddColumn {
    ColumnDefinition column;
    std::vector<Constraint> constraints = {};
    bool if_not_exists = false;
  };
  struct DropColumn {
    std::string column;
    bool if_exists = false;
  };
  struct SetDefault {
    std::string column;
    ExpressionPtr value;  // Null: DROP DEFAULT.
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
  };
  struct RenameColumn {
    std::string from;
    std::string to;
  };
  struct RenameTable {
    std::string to;
  };
  struct SetStorage {
    std::vector<StorageParameter> storage;
  };
  struct SetGenerated {
    std::string column;
    bool always = false;
  };
  struct DropIdentity {
    std::string column;
    bool if_exists = false;
  };
  using Action =
      std::variant<AddColumn, DropColumn, SetDefault, SetNotNull, AddConstraint, DropConstraint,
                   RenameColumn, RenameTable, SetStorage, SetGenerated, DropIdentity>;

  Name table;
  bool if_exists = false;
  std::vector<Action> actions;
  int position = -1;
};

struct CreateIndex {
  std::string name = {};  // Empty: one is made.
  Name table;
  std::vector<ColumnOrder> columns;
  std::vector<std::string> include = {};
  bool unique = false;
  bool if_not_exists = false;
  std::vector<StorageParameter> storage = {};
  int position = -1;
};

struct Drop {
  enum class Kind : uint8_t { kTable, kIndex, kView, kSchema, kSequence };
  Kind kind = Kind::kTable;
  std::vector<Name> names;
  bool if_exists = false;
  bool cascade = false;
  int position = -1;
};

struct Truncate {
  std::vector<Name> tables;
  bool restart_identity = false;
  int position = -1;
};

// --- Transactions and sessions ---

struct TransactionControl {
  enum class Kind : uint8_t {
    kBegin,
    kCommit,
    kRollback,
    kSavepoint,
    kRelease,
    kRollbackTo,
  };
  Kind kind = Kind::kBegin;
  bool start = false;  // START TRANSACTION, which is answered by that name.
  std::string savepoint = {};
  // Of BEGIN: what was written. Isolation levels are accepted and all are served as serializable.
  std::optional<std::string> isolation = {};
  std::optional<bool> read_only = {};
  bool chain = false;
};

// SET name = value, SET LOCAL, RESET name (no value), RESET ALL (no name). SET TRANSACTION is named
// "transaction", SET SESSION CHARACTERISTICS "session characteristics".
struct Set {
  std::string name;  // In lower case, with its schema: "isochron.read_staleness".
  std::optional<std::vector<std::string>> values = {};
  bool reset = false;  // RESET, which is answered by that name.
  bool local = false;
  // SET [SESSION CHARACTERISTICS AS] TRANSACTION: what is in a TransactionControl.
  std::optional<std::string> isolation = {};
  std::optional<bool> read_only = {};
};
struct Show {
  std::string name;  // In lower case; "all".
};

struct Prepare {
  std::string name;
  std::vector<TypeName> types;
  std::unique_ptr<Statement> statement;
};
struct Execute {
  std::string name;
  std::unique_ptr<Statement> arguments;  // SELECT argument, argument; null: there are none.
};
struct Deallocate {
  std::string name;  // Empty: all.
};

struct DeclareCursor {
  std::string name;
  std::unique_ptr<Statement> query;  // A Select.
  bool hold = false;
};
struct Fetch {
  std::string cursor;
  int64_t count = 1;  // INT64_MAX: ALL.
  bool move = false;
};
struct CloseCursor {
  std::string name;  // Empty: all.
};

struct Explain {
  std::unique_ptr<Statement> statement;
  bool analyze = false;
  bool verbose = false;
  bool costs = true;
  bool timing = true;
  bool summary = true;
  std::string format = "text";
};

struct Discard {
  enum class Kind : uint8_t { kAll, kPlans, kSequences, kTemp };
  Kind kind = Kind::kAll;
  std::string tag;  // The command tag: "DISCARD PLANS".
};

// LISTEN is refused, so there is never a channel to leave.
struct Unlisten {};

struct LockTable {
  // In PostgreSQL's order, weakest first.
  enum class Mode : uint8_t {
    kAccessShare,
    kRowShare,
    kRowExclusive,
    kShareUpdateExclusive,
    kShare,
    kShareRowExclusive,
    kExclusive,
    kAccessExclusive,
  };
  std::vector<Name> tables;
  Mode mode = Mode::kAccessExclusive;
  bool nowait = false;
};

struct SetConstraints {
  std::vector<Name> names;  // Empty: ALL.
  bool deferred = false;
};

// --- Comments and maintenance ---

struct Comment {
  enum class Kind : uint8_t { kTable, kColumn, kIndex, kConstraint, kSchema, kDatabase, kRole };
  Kind kind = Kind::kTable;
  Name relation = {};
  std::string name = {};  // Of the column, constraint, schema, database or role.
  std::string text = {};  // Empty: the comment is removed.
};

// VACUUM, ANALYZE, REINDEX, CLUSTER and CHECKPOINT.
struct Maintenance {
  struct Target {
    enum class Kind : uint8_t { kRelation, kTable, kIndex, kSchema, kDatabase };
    Kind kind = Kind::kTable;
    Name name;
    std::vector<std::string> columns = {};
    std::string index = {};  // CLUSTER ... USING index
  };
  std::string tag;
  std::vector<Target> targets = {};
  bool analyze = false;
  // If it cannot run in a transaction block, its name in that error: "REINDEX CONCURRENTLY".
  std::string refused_in_block = {};
};

// --- One statement ---

struct Statement {
  using Node =
      std::variant<Select, Insert, Update, Delete, Copy, CreateTable, AlterTable, CreateIndex, Drop,
                   Truncate, TransactionControl, Set, Show, Prepare, Execute, Deallocate,
                   DeclareCursor, Fetch, CloseCursor, Explain, Discard, Unlisten, LockTable,
                   SetConstraints, Comment, Maintenance, ChangeRole, DropRole>;

  Node node;
  // As it was written, without what stands around it. Of one within another: all of that one.
  std::string text = {};
  // Where `text` begins in what was parsed. All other positions of the tree are in `text`.
  int position = 0;
  int parameters = 0;  // The highest $n.
  // The functions that it calls, without their schemas, each once.
  std::vector<std::string> functions = {};
  // The names of relations that were written with a database: database.schema.table.
  std::vector<Name> names_with_database = {};
};

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_STATEMENT_H_
