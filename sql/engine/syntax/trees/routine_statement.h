// Syntax trees of the statements that define functions, procedures and aggregates.
#ifndef SQL_ENGINE_SYNTAX_TREES_ROUTINE_STATEMENT_H_
#define SQL_ENGINE_SYNTAX_TREES_ROUTINE_STATEMENT_H_

#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "sql/engine/syntax/trees/expression.h"

namespace sql::syntax {

// The keyword of a statement. ROUTINE stands for all three others.
enum class RoutineKind : uint8_t { kFunction, kProcedure, kAggregate, kRoutine };
// Returns the kind as messages spell it: "function".
const char* NameOf(RoutineKind kind);

struct RoutineType {
  TypeName type;
  bool of_column = false;  // The name is that of a column: t.a%TYPE.
};

struct RoutineParameter {
  std::string name;
  std::optional<char> mode;  // A letter of pg_proc.proargmodes, if the mode is written.
  RoutineType type;
  std::string default_text = {};
};

// An existing routine: f, or f(integer, OUT text).
struct RoutineName {
  RoutineKind kind = RoutineKind::kRoutine;
  Name name;
  std::optional<std::vector<RoutineParameter>> parameters = {};
};

// The options of CREATE and ALTER. Omitted ones are unset, and letters are those of pg_proc.
struct RoutineOptions {
  // SET or RESET.
  struct Setting {
    std::string name;  // Empty for RESET ALL.
    std::optional<std::vector<std::string>> values;
    bool from_current = false;
  };

  std::optional<char> volatility = {};
  std::optional<bool> strict = {};
  std::optional<bool> security_definer = {};
  std::optional<bool> leakproof = {};
  std::optional<char> parallel = {};
  std::optional<float> cost = {};
  std::optional<float> rows = {};
  std::vector<Setting> settings = {};
};

// A statement of a body in the SQL standard's form.
struct BodyStatement {
  std::string text;  // It has SELECT in place of RETURN.
  bool returns = false;
  int position = -1;
};

// CREATE FUNCTION and CREATE PROCEDURE.
struct CreateRoutine {
  RoutineKind kind = RoutineKind::kFunction;
  Name name;
  bool replace = false;
  std::vector<RoutineParameter> parameters = {};  // Also the columns of RETURNS TABLE.
  std::optional<RoutineType> result = {};
  bool returns_set = false;
  std::string language = {};
  RoutineOptions options = {};
  // Exactly one of these is set.
  std::optional<std::string> source = {};
  std::optional<std::vector<BodyStatement>> statements = {};
  bool atomic = false;           // The statements stand in BEGIN ATOMIC.
  std::string link_symbol = {};  // For the language C, where `source` names the library.
};

// One way to compute an aggregate.
struct AggregateMode {
  Name transition = {};
  std::optional<RoutineType> state = {};
  std::optional<std::string> initial_state = {};
  Name final = {};
  bool final_extra = false;
};
struct MovingMode : AggregateMode {
  Name inverse = {};
};
struct CreateAggregate {
  Name name;
  bool replace = false;
  std::vector<RoutineParameter> parameters = {};
  AggregateMode plain = {};
  RoutineOptions options = {};
  std::shared_ptr<MovingMode> moving = {};  // Null without MSFUNC and its kin.
};

// It changes the options, or one of the three members after them.
struct AlterRoutine {
  RoutineName routine;
  RoutineOptions options = {};
  std::optional<std::string> name = {};
  std::optional<std::string> schema = {};
  std::optional<std::string> owner = {};  // Empty for CURRENT_USER.
};

struct DropRoutine {
  std::vector<RoutineName> routines;
  bool if_exists = false;
  bool cascade = false;
};

struct CommentOnRoutine {
  RoutineName routine;
  std::string text;  // An empty text removes the comment.
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_TREES_ROUTINE_STATEMENT_H_
