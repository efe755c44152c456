// Syntax trees of statements, as parsed or, for the queries of views, resolved (resolved.h).
#ifndef SQL_ENGINE_SYNTAX_TREES_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_STATEMENT_H_

#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"

namespace sql::syntax {

// --- Queries ---

struct Statement;
struct FromItem;
using FromItemPtr = std::unique_ptr<FromItem>;

struct TableName {
  Name name;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
  uint64_t id = 0;     // In a resolved tree, it replaces the name, except for a WITH query.
  bool only = false;   // ONLY leaves out the partitions and children.
  uint32_t range = 0;  // For the table of a resolved change, its FromItem::range.
};

struct SubqueryTable {
  std::unique_ptr<Select> select;
  bool lateral = false;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
};

// A function used as a table, as in `FROM generate_series(1, 10) AS g(i)`.
struct FunctionTable {
  ExpressionPtr call;  // A FunctionCall, or a form that looks like one, such as CAST(...).
  bool lateral = false;
  bool with_ordinality = false;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
  // The types of a column definition list, `AS t(a int, b text)`. Parallel to `column_aliases`.
  std::vector<TypeName> column_types = {};
  // The functions of ROWS FROM, each with its column definition list. They replace `call`.
  std::vector<FunctionTable> rows_from = {};
};

struct Join {
  enum class Kind : uint8_t { kInner, kLeft, kRight, kFull, kCross };
  Kind kind = Kind::kInner;
  FromItemPtr left;
  FromItemPtr right;
  ExpressionPtr on = {};
  std::vector<std::string> using_columns = {};
  bool natural = false;
  std::string alias = {};
  std::vector<std::string> column_aliases = {};
  // In a resolved tree, the inputs of each of `using_columns`, which also lists those of NATURAL.
  std::vector<ColumnKey> left_keys = {};
  std::vector<ColumnKey> right_keys = {};
  OperatorIds operators = {};
  std::string using_alias = {};  // The name in USING (...) AS name. A resolved tree has none.
};

// A column of a FROM item, with the name that it had when the tree was resolved.
struct RangeColumn {
  ColumnKey key;
  std::string name;
};

// TABLESAMPLE method (percent) REPEATABLE (seed).
struct SampleClause {
  std::string method;
  ExpressionPtr percent = {};
  ExpressionPtr seed = {};  // Null without REPEATABLE.
};

struct FromItem {
  std::variant<TableName, SubqueryTable, FunctionTable, Join> node;
  int position = -1;
  // In a resolved tree, a number that no other FROM item in the tree has.
  uint32_t range = 0;
  // In a resolved tree, the item's columns. A relation of the catalog lists only those with an
  // alias. A join lists those of its inputs by their own keys, after the merged ones.
  std::vector<RangeColumn> columns = {};
  std::unique_ptr<SampleClause> sample = {};
};

struct SelectItem {
  ExpressionPtr expression;
  std::string alias = {};  // Empty if there is no alias.
};

// SEARCH DEPTH FIRST BY columns SET sequence.
struct SearchClause {
  std::vector<std::string> columns;
  bool breadth_first = false;
  std::string sequence;
};

// CYCLE columns SET mark TO in_cycle DEFAULT otherwise USING path.
struct CycleClause {
  std::vector<std::string> columns;
  std::string mark;
  std::string path;
  ExpressionPtr in_cycle = {};
  ExpressionPtr otherwise = {};
};

struct CommonTable {
  std::string name;
  std::vector<std::string> column_aliases = {};
  std::unique_ptr<Select> select;
  bool recursive = false;  // The query may refer to itself.
  int position = -1;
  std::unique_ptr<Statement> change = {};  // An INSERT, UPDATE or DELETE in place of `select`.
  bool materialized = false;
  bool not_materialized = false;
  bool refers_to_itself = false;
  bool used_twice = false;  // The rest of the statement names it more than once.
  std::unique_ptr<SearchClause> search = {};
  std::unique_ptr<CycleClause> cycle = {};
};

// An element of a GROUP BY that has grouping sets.
struct GroupingElement {
  enum class Kind : uint8_t { kKeys, kRollup, kCube, kSets };
  Kind kind = Kind::kKeys;
  std::vector<uint32_t> keys = {};          // For kKeys, positions in Select::group_by.
  std::vector<GroupingElement> parts = {};  // Those of kRollup and kCube are all kKeys.
};

// A SELECT, a VALUES list, or a set operation (UNION, INTERSECT, EXCEPT) on two queries.
struct Select {
  enum class SetOperation : uint8_t { kNone, kUnion, kIntersect, kExcept };
  enum class Locking : uint8_t { kNone, kKeyShare, kShare, kNoKeyUpdate, kUpdate };
  enum class LockWait : uint8_t { kWait, kSkip, kError };  // SKIP LOCKED and NOWAIT.

  std::vector<CommonTable> with = {};

  // With kNone, this is a plain SELECT, or VALUES if `values` is not empty.
  SetOperation operation = SetOperation::kNone;
  bool all = false;
  std::unique_ptr<Select> left = {};
  std::unique_ptr<Select> right = {};

  std::vector<Expressions> values = {};
  std::vector<SelectItem> items = {};
  bool distinct = false;
  Expressions distinct_on = {};
  std::vector<FromItemPtr> from = {};  // The comma-separated items of FROM.
  ExpressionPtr where = {};
  Expressions group_by = {};                   // All keys, also those within grouping sets.
  std::vector<GroupingElement> grouping = {};  // Empty if GROUP BY is a plain list of keys.
  bool distinct_sets = false;                  // GROUP BY DISTINCT.
  ExpressionPtr having = {};

  std::vector<OrderBy> order_by = {};
  ExpressionPtr limit = {};
  ExpressionPtr offset = {};
  bool with_ties = false;
  Locking locking = Locking::kNone;
  LockWait lock_wait = LockWait::kWait;
  std::vector<std::string> locked_names = {};  // The list of FOR UPDATE OF.
  int position = -1;
  StoredUses stored_uses = {};

  bool has_group_by() const { return !group_by.empty() || !grouping.empty(); }
};

// --- Changes of rows ---

struct Assignment {
  std::string column;
  ExpressionPtr value;  // May be DefaultValue.
  int position = -1;
  // For SET (a, b) = (SELECT ...), in which only the first assignment has a value.
  size_t row_size = 0;
  size_t row_position = 0;
  ExpressionPtr part = {};  // The target of SET column[1].name. Null for a whole column.
};

struct OnConflict {
  // The conflict target lists columns and expressions. An empty one matches any unique index.
  std::vector<std::string> columns = {};
  Expressions expressions = {};
  ExpressionPtr index_predicate = {};  // The WHERE of the conflict target.
  std::string constraint = {};
  bool update = false;  // True for DO UPDATE, false for DO NOTHING.
  std::vector<Assignment> assignments = {};
  ExpressionPtr where = {};
  int position = -1;
  uint32_t excluded_range = 0;  // Like TableName::range.
};

struct Insert {
  enum class Overriding : uint8_t { kNone, kSystemValue, kUserValue };
  TableName table;
  std::vector<std::string> columns = {};  // If empty, all columns in table order.
  // For each of `columns`, as in Assignment::part. Empty if all are whole columns.
  Expressions parts = {};
  std::unique_ptr<Select> source = {};  // Null for DEFAULT VALUES.
  std::unique_ptr<OnConflict> on_conflict = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  Overriding overriding = Overriding::kNone;
  int position = -1;  // The position of the table's name.
};

// The cursor of WHERE CURRENT OF.
struct CurrentOf {
  std::string cursor;
  int parameter = 0;  // In a routine, the n of the parameter $n whose value is the cursor's name.
};

struct Update {
  TableName table;
  std::vector<Assignment> assignments;
  std::vector<FromItemPtr> from = {};
  ExpressionPtr where = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  int position = -1;
  bool current_of = false;  // Statement::current_of takes the place of `where`.
};

struct Delete {
  TableName table;
  std::vector<FromItemPtr> using_tables = {};
  ExpressionPtr where = {};
  std::vector<SelectItem> returning = {};
  std::vector<CommonTable> with = {};
  int position = -1;
  bool current_of = false;
};

struct Merge {
  struct When {
    enum class Action : uint8_t { kNothing, kInsert, kUpdate, kDelete };
    bool matched = false;
    ExpressionPtr condition = {};
    Action action = Action::kNothing;
    std::vector<Assignment> assignments = {};  // For kUpdate.
    // For kInsert: its columns and OVERRIDING, and its values. DEFAULT VALUES has none.
    Insert insert = {};
    Expressions values = {};
  };
  TableName table;
  std::vector<FromItemPtr> source = {};  // It has one item.
  ExpressionPtr on = {};
  std::vector<When> whens = {};
  std::vector<CommonTable> with = {};
  int position = -1;
};

struct Copy {
  TableName table = {};
  std::vector<std::string> columns = {};
  std::unique_ptr<Statement> query = {};  // The query of `COPY (SELECT ...) TO`.
  bool from = false;
  // Names and values in lower case, such as {"format", "csv"}.
  std::vector<std::pair<std::string, std::string>> options = {};
  // Options that name columns, such as "force_quote". An empty list stands for *.
  std::vector<std::pair<std::string, std::vector<std::string>>> column_options = {};
  // COPY FROM stores only the rows for which it holds. It may be null.
  std::shared_ptr<const Expression> where = {};
  int position = -1;
};

// --- Changes of the schema ---

enum class ObjectKind : uint8_t {
  kTable,
  kIndex,
  kView,
  kSchema,
  kSequence,
  kMaterializedView,
  kType,
  kDomain,
  kExtension,
  kDatabase,
  kCollation,
  kPublication,
  kSubscription,
};

struct SchemaCommand;  // Defined in schema_statement.h.

// CREATE, ALTER or DROP of any object; also COMMENT, TRUNCATE, REFRESH and SELECT INTO.
struct SchemaChange {
  std::string tag;  // The command's name, such as "CREATE TABLE".
  std::shared_ptr<const SchemaCommand> command;
  bool refused_in_block = false;  // The command cannot run in a transaction block.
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
  bool start = false;  // Spelled START TRANSACTION, which has its own command tag.
  std::string savepoint = {};
  // The modes given with BEGIN.
  std::optional<std::string> isolation = {};
  std::optional<bool> read_only = {};
  std::optional<bool> deferrable = {};
  bool chain = false;
};

// SET name = value, SET LOCAL, RESET name (no value), RESET ALL (no name). SET TRANSACTION is named
// "transaction", SET SESSION CHARACTERISTICS "session characteristics".
struct Set {
  std::string name;  // In lower case, with its schema: "isochron.read_staleness".
  std::optional<std::vector<std::string>> values = {};
  bool reset = false;  // Spelled RESET, which has its own command tag.
  bool local = false;
  // The modes of SET [SESSION CHARACTERISTICS AS] TRANSACTION, as in TransactionControl.
  std::optional<std::string> isolation = {};
  std::optional<bool> read_only = {};
  std::optional<bool> deferrable = {};
};
struct Show {
  std::string name;  // In lower case. SHOW ALL has the name "all".
};

struct Prepare {
  std::string name;
  std::vector<TypeName> types;
  std::unique_ptr<Statement> statement;
};
struct Execute {
  std::string name;
  // A SELECT that computes the arguments, or null if there are none.
  std::unique_ptr<Statement> arguments;
};
struct Deallocate {
  std::string name;  // Empty for DEALLOCATE ALL.
};

struct DeclareCursor {
  std::string name;
  std::unique_ptr<Statement> query;  // Always holds a Select.
  bool hold = false;
  bool scroll = false;
};
struct Fetch {
  // kRows returns each row that it passes. The others return only the row that they arrive at.
  enum class Kind : uint8_t { kRows, kAbsolute, kRelative };
  std::string cursor;
  int64_t count = 1;  // Negative to go backward. ALL is INT64_MAX or its negation.
  bool move = false;
  Kind kind = Kind::kRows;
};
struct CloseCursor {
  std::string name;  // Empty for CLOSE ALL.
};

struct Explain {
  enum class Format : uint8_t { kText, kJson };
  std::unique_ptr<Statement> statement;
  bool analyze = false;
  bool verbose = false;
  bool costs = true;
  bool timing = true;
  bool summary = true;
  Format format = Format::kText;
};

struct Discard {
  enum class Kind : uint8_t { kAll, kPlans, kSequences, kTemp };
  Kind kind = Kind::kAll;
  std::string tag;  // The command tag: "DISCARD PLANS".
};

struct ChannelCommand {
  enum class Kind : uint8_t { kUnlisten, kListen, kNotify };
  Kind kind = Kind::kUnlisten;
  std::string channel = {};  // Empty for UNLISTEN *.
  std::string payload = {};
};

struct Do {
  std::string body;  // In PL/pgSQL.
};

struct CallProcedure {
  ExpressionPtr call;  // Always holds a FunctionCall.
};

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
  std::vector<bool> only = {};  // For each of `tables`.
};

struct SetConstraints {
  std::vector<Name> names;  // Empty for SET CONSTRAINTS ALL.
  bool deferred = false;
};

// --- Maintenance ---

// VACUUM, ANALYZE, REINDEX, CLUSTER, CHECKPOINT and the statements on extended statistics.
struct Maintenance {
  struct Target {
    enum class Kind : uint8_t { kRelation, kTable, kIndex, kSchema, kDatabase };
    Kind kind = Kind::kTable;
    Name name;
    std::vector<std::string> columns = {};
    std::string index = {};  // The index named in CLUSTER ... USING.
  };
  std::string tag;
  std::vector<Target> targets = {};
  bool analyze = false;
  // If the command cannot run in a transaction block, its name for the error message, such as
  // "REINDEX CONCURRENTLY".
  std::string refused_in_block = {};
  std::string notice = {};  // If not empty, the client is told this.
  bool reindex = false;
  bool verbose = false;
};

// --- One statement ---

struct Statement {
  using Node = std::variant<Select, Insert, Update, Delete, Copy, SchemaChange, TransactionControl,
                            Set, Show, Prepare, Execute, Deallocate, DeclareCursor, Fetch,
                            CloseCursor, Explain, Discard, ChannelCommand, LockTable,
                            SetConstraints, Maintenance, Do, CallProcedure, Merge>;

  Node node;
  // The source text of this statement alone. A nested statement has the whole text of the enclosing
  // statement.
  std::string text = {};
  // The offset of `text` in the parsed input. All other positions in the tree are relative to
  // `text`.
  int position = 0;
  int parameters = 0;  // The highest parameter number ($n) in the statement.
  // The names of relations that were written with a database: database.schema.table.
  std::vector<Name> names_with_database = {};
  std::optional<CurrentOf> current_of = {};
};

// Whether the statement is SELECT, INSERT, UPDATE, DELETE or MERGE.
inline bool IsQuery(const Statement& statement) {
  const Statement::Node& node = statement.node;
  return std::holds_alternative<Select>(node) || std::holds_alternative<Insert>(node) ||
         std::holds_alternative<Update>(node) || std::holds_alternative<Delete>(node) ||
         std::holds_alternative<Merge>(node);
}

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_STATEMENT_H_
