// Program: the body of a PL/pgSQL routine or DO block, compiled to a list of instructions.
//
// Only Compute contains an expression. The other instructions read variables, so an operand such as
// the condition of IF is first computed into a variable without a name.
//
// Scopes:      each block, FOR and FOREACH adds a scope to a stack at run time. A jump says how
//              many scopes remain, and leaves the others.
// Catalog:     a program does not depend on it. Types and plans are resolved when they are needed,
//              and kept in the `mutable` members.
// Concurrency: one session.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_PROGRAM_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_PROGRAM_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <variant>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/frame/shared/statement_cache.h"
#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/error.h"

namespace sql::plpgsql {

using Slot = uint32_t;   // An index into Program::variables.
using Label = uint32_t;  // An index into Program::labels.

inline constexpr Type kRecordType{TypeId::kRecord};
inline constexpr Type kCursorType{TypeId::kRefcursor};

// --- Variables ---

struct ColumnType {  // table.column%TYPE
  syntax::Name name;
};
struct RowType {  // table%ROWTYPE
  syntax::Name name;
};
struct VariableType {  // variable%TYPE
  Slot slot;
};
// A variable of type kUnknownType or kRecordType takes the type of each value that it gets.
using TypeSource = std::variant<Type, syntax::TypeName, ColumnType, RowType, VariableType>;

struct Variable {
  std::string name = {};
  TypeSource type = kUnknownType;
  syntax::Name collation = {};
  bool constant = false;
  bool not_null = false;
  int line = 0;

  mutable std::shared_ptr<const Catalog> resolved_in = {};
  mutable Type resolved = {};
};

inline absl::Status VariableIsConstant(const Variable& variable) {
  return SqlError("22005", "variable \"" + variable.name + "\" is declared CONSTANT");
}

// What has been derived from one catalog for values of certain types.
struct Specialized {
  std::shared_ptr<const Catalog> catalog = {};
  std::vector<Type> types = {};
  PlannedPtr plan = {};
  ExpressionPtr expression = {};
  bool waits = false;  // Evaluate() cannot compute the expression.
};

// A variable, or a part of one such as a[i].name.
struct Target {
  struct Part {
    std::string field = {};  // Empty for a subscript.
    bool slice = false;
    std::optional<Slot> lower = {};
    std::optional<Slot> upper = {};
    // The bound is a string literal or NULL, whose type depends on what it is a subscript of.
    bool untyped_lower = false;
    bool untyped_upper = false;
  };
  Slot slot = 0;
  std::vector<Part> path = {};

  mutable Specialized conversion = {};  // Computes the variable's new value.
  mutable Type row_type = {};           // The type of the last row that a record variable got.
};
using Targets = std::vector<Target>;

// --- SQL ---

struct Sql {
  enum class Kind : uint8_t { kExpression, kAssignment, kStatement };

  Kind kind = Kind::kStatement;
  std::string text = {};  // As errors show it. An expression is parsed with SELECT before it.
  int shift = 0;          // Turns a position in the parsed text into one in `text`.
  // Null if the statement has a `refusal`, which is reported only if the statement is reached.
  ParsedStatementPtr parsed = {};
  absl::Status refusal = {};
  std::vector<Slot> parameters = {};

  mutable Specialized shortcut = {};  // Has an expression if it reads no table.
};

// The text of EXECUTE, and the values of its USING clause.
struct DynamicSql {
  Slot text;
  std::vector<Slot> parameters = {};
};
using Source = std::variant<Sql, DynamicSql>;

// --- Instructions ---

struct Declare {
  Slot slot;
  bool has_default = false;  // The next instruction assigns it.
  Datum value = {};
};
inline constexpr const char* kAppendingFunctions[] = {"array_append", "array_cat"};
struct Compute {
  Sql sql;
  Target target;
  // Set for `a := a || x` and the same with array_append() or array_cat(). The expression reads
  // this variable for the first `a`. If it gets an empty array, the result is what to append.
  std::optional<Slot> head = {};
};
struct Jump {
  enum class When : uint8_t { kAlways, kTrue, kNotTrue, kAssertsAreOff };
  Label to;
  size_t scopes;
  When when = When::kAlways;
  Slot condition = 0;
};

// Runs a statement.
struct Run {
  enum class Use : uint8_t { kStatement, kPerform, kReturnQuery };
  Source source;
  Use use = Use::kStatement;
  Targets into = {};
  bool strict = false;
};
struct CallProcedure {
  Sql sql;
};
// Opens a cursor, and gives its variable a name if it is null.
struct Open {
  Source source;
  Slot cursor;
  bool scroll = false;
  bool loops = false;  // It begins a loop over the rows, which closes the cursor at its end.
};
struct Fetch {
  Slot cursor = 0;
  syntax::Fetch how = {};
  std::optional<Slot> count = {};  // It is multiplied by how.count.
  Targets into = {};
};
struct Close {
  Slot cursor;
};

// These two begin a loop.
struct Count {
  Slot first;
  Slot last;
  std::optional<Slot> step;
  bool reverse;
};
struct Traverse {
  Slot array;
  size_t slice;
};
// Assigns the next value of the innermost loop, or else leaves the loop.
struct Next {
  Targets into;
  Label exit;
};

// Begins a block, and sets a savepoint if it has handlers.
struct Begin {
  struct Handler {
    std::vector<std::string> conditions;  // See Matches() in conditions.h.
    Label start;
  };
  std::vector<Handler> handlers = {};
  Slot sqlstate = 0;
  Slot sqlerrm = 0;
};
using ReportField = std::string ErrorReport::*;
struct Raise {
  struct Option {
    ReportField field;
    Slot value;
  };
  ErrorReport report = {};  // The severity is empty for an error.
  // The parts of the message, with one of `arguments` between each two.
  std::vector<std::string> format = {};
  std::vector<Slot> arguments = {};
  std::vector<Option> options = {};
  bool ignores_null_options = false;
};
struct Reraise {};
struct Fail {
  absl::Status error;
};
struct Diagnose {
  enum class Item : uint8_t { kRowCount, kContext, kOfError };
  Target target;
  Item item;
  ReportField field = nullptr;
};

// Sets Program::result from Program::returned, or from the output parameters.
struct MakeResult {};
// Adds Program::result to the set that the function returns.
struct AddResult {};
struct EndTransaction {
  bool commit;
  bool chain;
};

// Where an instruction comes from, for the context of errors.
struct Place {
  int line = 0;               // 0 if it belongs to no line.
  const char* activity = "";  // Such as "at assignment".
};

struct Instruction {
  using Operation = std::variant<Declare, Compute, Jump, Run, CallProcedure, Open, Fetch, Close,
                                 Count, Traverse, Next, Begin, Raise, Reraise, Fail, Diagnose,
                                 MakeResult, AddResult, EndTransaction>;
  Operation operation;
  Place place;
};

// The variables of a trigger function, in the order of their slots.
inline constexpr const char* kTriggerVariables[] = {
    "new",      "old",        "tg_name",       "tg_when",         "tg_level", "tg_op",
    "tg_relid", "tg_relname", "tg_table_name", "tg_table_schema", "tg_nargs", "tg_argv"};

struct Program {
  std::vector<Instruction> instructions;
  std::vector<size_t> labels;  // Each is an index into `instructions`.
  // The routine's parameters come first, and a trigger function has kTriggerVariables instead. The
  // call gives those their types, and also `result` and `zero`.
  std::vector<Variable> variables;
  Slot found = 0;
  Slot returned = 0;  // The operand of RETURN.
  Target result;
  Slot zero = 0;  // $0.
  std::vector<Slot> outputs;

  bool prints_strict_parameters = false;
  // It may end the transaction, or change the session in a way that a retry would not undo.
  bool controls_session = false;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_PROGRAM_H_
