// Results: builds what a PL/pgSQL routine returns: one value, or the rows of a set.
//
// A row must have exactly the types of the routine's result. A scalar is converted.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_RESULTS_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_RESULTS_H_

#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/commands/interpreter/variables.h"

namespace sql::plpgsql {

class Results {
 public:
  // Both pointers must outlive this object. `routine` says how the outputs make the result.
  Results(const Program* program, Variables* variables, const RoutineBody& routine, Type type);

  // These implement MakeResult and AddResult.
  absl::Status Make();
  absl::Status AddMade() { return Add(variables_.value(program_.result.slot)); }
  // These take the result of RETURN QUERY.
  absl::Status CheckColumns(const std::vector<OutputColumn>& columns);
  absl::Status AddRow(Row row);

  // Returns the value, or an array of all rows.
  Datum Take();

 private:
  absl::Status Add(Datum value);

  const Program& program_;
  Variables& variables_;
  const Type type_;
  const bool returns_set_;
  const bool outputs_make_row_;
  Type query_row_;  // The type of the rows of the running RETURN QUERY.
  Array set_;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_RESULTS_H_
