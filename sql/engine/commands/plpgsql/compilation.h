// Compilation: the state that all parts of the compiler share for one body. It knows the names that
// are visible, reads the operands of statements, and appends to the program.
//
// Errors go to the TokenReader. After one, the methods return valid but meaningless values.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_COMPILATION_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_COMPILATION_H_

#include <cstddef>
#include <map>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/commands/plpgsql/program.h"
#include "sql/engine/commands/plpgsql/token_reader.h"
#include "sql/engine/types/error.h"

namespace sql::plpgsql {

// A block or a loop, with the names that it declares.
struct Level {
  std::string label = {};
  std::map<std::string, Slot> names = {};
  // The jumps of EXIT and CONTINUE. Only a loop has the second.
  std::optional<Jump> exit = {};
  std::optional<Jump> next = {};
};

// A cursor that was declared with its query.
struct BoundCursor {
  Sql query = {};
  std::vector<Slot> arguments = {};
  bool scroll = true;
};

class Compilation {
 public:
  // `body` must outlive this object.
  explicit Compilation(const RoutineBody& body) : routine(body), in(body.source) {}

  // --- Names ---

  struct Found {
    Slot slot;
    size_t parts;  // The rest of the name selects fields.
  };
  std::optional<Found> Find(const syntax::Name& name) const;
  // Adds a variable to the innermost level.
  Slot AddVariable(Variable variable);
  void AddName(const std::string& name, Slot slot);
  Slot AddTemporary(Type type = kUnknownType);

  // --- Instructions ---

  void Emit(Instruction::Operation operation);
  // Returns a jump to a new label, where the scopes are those that are open now.
  Jump NewJump();
  // Makes the jump lead to the next instruction.
  void Land(const Jump& jump);
  void EmitIf(Jump::When when, Slot condition, Jump jump);

  // --- Operands ---

  // `text` is a statement, or what follows SELECT. It stands for `tokens`, and for an assignment
  // `whole` has the target too.
  Sql MakeSql(Sql::Kind kind, const std::string& text, Tokens tokens, Tokens whole = {});
  Sql ReadExpression(Words ends);
  Sql ReadQuery(Words ends);
  // Reads an expression, and emits its computation into a new variable.
  Slot ReadValue(Words ends, const Type& type = kUnknownType);
  // Reads the name of a variable, and the names of fields after it.
  Target ReadVariable();
  // Like ReadVariable(), but refuses a constant.
  Target ReadTarget();
  Targets ReadTargets();

  const RoutineBody& routine;
  TokenReader in;
  Program program;
  std::vector<Level> levels;  // Outermost first.
  std::map<Slot, BoundCursor> cursors;
  Place place;        // Where the next instructions come from.
  size_t scopes = 0;  // How many are open when those instructions run.
  Jump to_end = {};   // The jump of RETURN.
  syntax::VariableUse::Conflict conflict = syntax::VariableUse::Conflict::kError;
  std::vector<ErrorReport> shadows;  // The declarations that hide another variable.
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_COMPILATION_H_
