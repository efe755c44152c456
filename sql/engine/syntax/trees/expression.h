// Syntax trees of expressions.
//
// Parse() (parse.h) builds the tree, and the binder (sql/engine/plan) reads it. A `position` is a
// zero-based byte offset in the statement's text, or -1 if the node has no source text.
//
// A parsed tree has names and untyped literals. The tree of a view, a default or another stored
// definition is *resolved* (resolved.h): it has ids and typed values in their place.
#ifndef SQL_ENGINE_SYNTAX_TREES_EXPRESSION_H_
#define SQL_ENGINE_SYNTAX_TREES_EXPRESSION_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql::syntax {

struct Expression;
using ExpressionPtr = std::unique_ptr<Expression>;
using Expressions = std::vector<ExpressionPtr>;
struct Select;

// A name of one to three parts: "public", "accounts".
using Name = std::vector<std::string>;

// A type as it is written: varchar(20)[], pg_catalog.int4.
struct TypeName {
  Name name;
  std::vector<int32_t> modifiers = {};
  bool array = false;
  int position = -1;
  Type resolved = {};  // In a resolved tree, it replaces the other members.
};

struct Literal {
  enum class Kind : uint8_t {
    kNull,
    kBoolean,
    kInteger,
    kNumber,
    kString,
    kBitString,
    kPlaceholder
  };
  Kind kind = Kind::kNull;
  // The literal as written. kInteger is for integers that fit in 32 bits, and kNumber for all other
  // numbers. A kBoolean is "true" or "false". A kPlaceholder stands for a value of a template
  // (text_template.h), and has the number of that value.
  std::string text = {};
};

// The variable of a routine that a name may mean. The statement gets its value as a parameter.
struct VariableUse {
  // What the name means if a column has it too.
  enum class Conflict : uint8_t { kError, kUseVariable, kUseColumn };

  int parameter = 0;  // The n of $n, or 0 if no variable has the name.
  // This many leading parts of the name mean the variable. One more part may select a field.
  uint8_t parts = 1;
  Conflict conflict = Conflict::kError;
};

struct ColumnName {
  Name name;  // Has the form `column`, `table.column` or `schema.table.column`.
  VariableUse variable = {};
};

// The resolved form of a Literal. Its type is unknown only where no context gave it one.
struct TypedValue {
  Type type;
  Datum value;
};

// The resolved form of a ColumnName.
struct ColumnKey {
  static constexpr uint32_t kWholeRow = 0;

  uint32_t range = 0;  // See FromItem::range.
  uint32_t column = kWholeRow;

  friend auto operator<=>(const ColumnKey&, const ColumnKey&) = default;
};

// A wildcard for all columns: `*` or `table.*`.
struct Star {
  Name table;
  VariableUse variable = {};
};

// A parameter reference. $1 has the number 1.
struct Parameter {
  int number = 0;
};

struct OrderBy {
  ExpressionPtr expression;
  bool descending = false;
  std::optional<bool> nulls_first = {};
  bool by_operator = false;  // It has USING < or USING >, without a schema.
};

// The shape of a window frame, without its offsets. The initial values are the default frame.
struct WindowFrame {
  enum class Unit : uint8_t { kRange, kRows, kGroups };
  enum class Bound : uint8_t { kUnbounded, kPreceding, kCurrentRow, kFollowing };
  enum class Exclusion : uint8_t { kNone, kCurrentRow, kGroup, kTies };
  Unit unit = Unit::kRange;
  Bound start = Bound::kUnbounded;
  Bound end = Bound::kCurrentRow;
  Exclusion exclusion = Exclusion::kNone;

  friend bool operator==(const WindowFrame&, const WindowFrame&) = default;
};

struct WindowDefinition {
  Expressions partition_by;
  std::vector<OrderBy> order_by;
  WindowFrame frame;
  ExpressionPtr start_offset;  // Null unless the bound is kPreceding or kFollowing.
  ExpressionPtr end_offset;

  // How the window was written. The members above already include what it takes from named windows.
  struct Spelling {
    std::string name = {};   // The w of `OVER w`.
    std::string base = {};   // The w of `(w ORDER BY x)`.
    bool own_order = false;  // ORDER BY does not come from `base`.
    bool frame = false;      // It has a frame clause.
    bool between = false;

    friend bool operator==(const Spelling&, const Spelling&) = default;
  };
  Spelling spelling;
};

struct FunctionCall {
  Name name;
  Expressions arguments;
  bool star = false;  // The argument is `*`, as in count(*).
  bool distinct = false;
  std::vector<OrderBy> order_by = {};
  ExpressionPtr filter = {};
  std::unique_ptr<WindowDefinition> over = {};
  std::vector<std::string> argument_names = {};  // The names of the last arguments: f(1, b => 2).
  bool sql_syntax = false;  // Written with keywords, like EXTRACT(... FROM ...) or AT TIME ZONE.
  bool variadic = false;    // The last argument follows the keyword VARIADIC.
  uint64_t routine = 0;  // In a resolved tree, the id of a user's routine, which replaces the name.
  bool within_group = false;  // `order_by` is that of WITHIN GROUP.
};

// Which operators the names in a node mean.
struct OperatorIds {
  // In a resolved tree: for each operator that the node applies, in order, the id of a user's
  // operator, or 0 for a built-in one. Zeros at the end are left out.
  std::vector<uint64_t> ids = {};
  // The search path does not count. This holds in a resolved tree, and for OPERATOR(pg_catalog.+).
  bool fixed = false;
  // In the copy of a definition: the users' operators to choose from, in place of the search path.
  std::shared_ptr<const std::vector<uint64_t>> candidates = {};

  uint64_t At(size_t place) const { return place < ids.size() ? ids[place] : 0; }
};

// The objects that a stored definition uses, or null in a parsed tree. Of the casts that users have
// created, only these apply to its nodes.
using StoredUses = std::shared_ptr<const std::vector<uint64_t>>;

// Unary operators have no `left`. LIKE, ILIKE and SIMILAR TO appear as PostgreSQL's operators (~~,
// ~~* and so on). Parse() rewrites BETWEEN to comparisons.
struct Operator {
  std::string name;  // The operator's symbol, such as "+", "<>" or "~~".
  ExpressionPtr left;
  ExpressionPtr right;
  OperatorIds operators = {};
};

// A comparison with an array's elements: `left op ANY (array)` or `left op ALL (array)`.
struct ArrayComparison {
  std::string operator_name;
  bool all = false;
  ExpressionPtr left;
  ExpressionPtr array;
  OperatorIds operators = {};
};

// `operand BETWEEN low AND high`. As in PostgreSQL, BETWEEN usually becomes two comparisons. Only
// one that contains nested BETWEENs stays, because repeating its operand would double them all.
struct Between {
  ExpressionPtr operand;
  ExpressionPtr low;
  ExpressionPtr high;
  bool symmetric = false;
  OperatorIds operators = {};
};

struct And {
  Expressions terms;
};
struct Or {
  Expressions terms;
};
struct Not {
  ExpressionPtr term;
};

struct IsTest {
  enum class Kind : uint8_t { kNull, kTrue, kFalse, kUnknown };
  Kind kind = Kind::kNull;
  bool negated = false;
  ExpressionPtr operand;
};

// The null-safe comparison `a IS [NOT] DISTINCT FROM b`.
struct DistinctFrom {
  bool negated = false;
  ExpressionPtr left;
  ExpressionPtr right;
  OperatorIds operators = {};
};

// The membership test `operand [NOT] IN (values)`.
struct InList {
  bool negated = false;
  ExpressionPtr operand;
  Expressions values;
  OperatorIds operators = {};
};

struct Case {
  struct When {
    ExpressionPtr condition;
    ExpressionPtr result;
  };
  ExpressionPtr operand;  // The x of CASE x WHEN ...; null in a searched CASE.
  std::vector<When> whens;
  ExpressionPtr otherwise;  // The ELSE branch. If null, the result is NULL.
  OperatorIds operators = {};
};

// COALESCE, GREATEST, LEAST, NULLIF and GROUPING, which are grammar and not functions.
struct Special {
  enum class Kind : uint8_t { kCoalesce, kGreatest, kLeast, kNullIf, kGrouping };
  Kind kind = Kind::kCoalesce;
  Expressions arguments;
  OperatorIds operators = {};
};

// CURRENT_TIMESTAMP, CURRENT_USER and similar keywords. `name` is in lower case.
struct CurrentValue {
  std::string name;
  std::optional<int32_t> precision = {};
};

struct Cast {
  ExpressionPtr operand;
  TypeName type;
  bool implicit = false;  // The binder added it to a resolved tree.
};

// An explicit collation: `operand COLLATE name`.
struct Collate {
  ExpressionPtr operand;
  Name collation;
  uint32_t id = 0;  // In a resolved tree, it replaces the name of a collation that users created.
};

struct Subquery {
  enum class Kind : uint8_t {
    kScalar,
    kExists,
    kAny,    // left operator ANY (SELECT...); IN is "=".
    kAll,    // left operator ALL (SELECT...); NOT IN is Not of kAny.
    kArray,  // Collects the rows into an array: `ARRAY(SELECT ...)`.
  };
  Kind kind = Kind::kScalar;
  ExpressionPtr left = {};  // A RowOf where several columns are compared.
  std::string operator_name = {};
  std::unique_ptr<Select> select;
  OperatorIds operators = {};
};

// An array constructor: `ARRAY[a, b]`.
struct ArrayOf {
  Expressions elements;
};
// A row constructor: `ROW(a, b)` or `(a, b)`.
struct RowOf {
  Expressions elements;
  // In a resolved tree, under a cast to a composite type: the RecordField::id of each element.
  std::vector<uint32_t> field_ids = {};
};
// An array subscript: `array[index]`, or the slice `array[lower:index]`, whose bounds may be null.
struct Subscript {
  ExpressionPtr array;
  ExpressionPtr index;
  ExpressionPtr lower = {};
  bool slice = false;
  bool continues = false;  // `array` is the previous subscript of a[1][2], as opposed to (a[1])[2].
};
// The selection of a row's field: `(row).name`. The name is empty for `(row).*`.
struct Field {
  ExpressionPtr row;
  std::string name;
  uint32_t id = 0;  // In a resolved tree, the RecordField::id, which replaces the name.
};
// DEFAULT, as a value of INSERT and UPDATE.
struct DefaultValue {};

struct Expression {
  // Stored trees have the index of each alternative, so new ones are added at the end.
  using Node = std::variant<Literal, ColumnName, Star, Parameter, FunctionCall, Operator,
                            ArrayComparison, And, Or, Not, IsTest, DistinctFrom, InList, Case,
                            Special, CurrentValue, Cast, Collate, Subquery, ArrayOf, RowOf,
                            Subscript, Field, DefaultValue, TypedValue, ColumnKey, Between>;

  Expression(Node node, int position);
  ~Expression();

  Node node;
  int position = -1;
  uint32_t serial = 0;  // Identifies the node while its tree is being resolved, and is 0 otherwise.
  // In a resolved tree, the type of the result. It is unknown for a node that is bound as a part of
  // its parent, such as a row in a comparison or a function in FROM.
  Type type = {};
  StoredUses stored_uses = {};
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_EXPRESSION_H_
