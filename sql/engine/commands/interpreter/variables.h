// Variables: the values and types of one run of a PL/pgSQL program.
//
// Assignment:  a value is converted as by an assignment cast, or else through text. A row goes into
//              a composite type field by field. A conversion that waits, as the check of a domain
//              may, takes effect only in FinishAssignments().
// Arrays:      an assignment to an element or a slice, and an append, change the array in place. So
//              a loop that fills an array does not copy it in each round. The change is undone if
//              the array's domain refuses the result.
// Bounds:      large values count against a memory budget, like those of a query.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_VARIABLES_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_VARIABLES_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "runtime/tasks/task.h"
#include "sql/engine/commands/plpgsql/program.h"
#include "sql/engine/exec/spill/memory_budget.h"
#include "sql/engine/frame/frame.h"

namespace sql::plpgsql {

class Variables {
 public:
  // Both arguments must outlive this object.
  Variables(const Program* program, Frame* frame);

  const Datum& value(Slot slot) const { return values_[slot]; }
  const Type& type(Slot slot) const { return types_[slot]; }
  const std::string& name(Slot slot) const { return program_.variables[slot].name; }
  // Returns the value in its text format. It must not be null.
  std::string Text(Slot slot) const;
  // An expression reads the variable with a slot as the VariableRef with that index.
  Evaluation evaluation() const { return {.variables = &values_, .session = &frame_}; }
  MemoryBudget& memory() { return memory_; }

  // The catalog with which types and expressions are resolved.
  const std::shared_ptr<const Catalog>& catalog() const { return catalog_; }
  // Takes the frame's catalog, and adapts the values to the types that it has changed.
  absl::Status UseCatalogOfFrame();

  // Declares a variable whose type comes from the call.
  absl::Status Give(Slot slot, const Type& type, Datum value);
  absl::Status Declare(const plpgsql::Declare& declaration);
  // `value` must have the variable's type.
  absl::Status Set(Slot slot, Datum value);
  absl::Status Assign(const Target& target, Datum value, const Type& type);
  // A single record or composite variable gets the whole row. Otherwise each target gets a column.
  // A missing value is null, and a surplus one is dropped. An empty `row` means that none was
  // found: a composite variable then gets null fields, which no domain checks.
  absl::Status AssignRow(const Targets& targets, Row row, const std::vector<OutputColumn>& columns);

  // Sets Compute::head. With `may_append`, it stands for an array as an empty one.
  void SetHead(const Compute& compute, bool may_append);
  // Assigns or appends the value of the instruction's expression.
  absl::Status AssignResult(const Compute& compute, Datum value, const Type& type);

  bool has_unfinished_assignments() const { return !unfinished_.empty(); }
  runtime::Task<absl::Status> FinishAssignments();

 private:
  // What a converted value means for its variable.
  enum class Change : uint8_t {
    kWhole,
    kElement,  // It is a record of an element and its subscripts (conversion.h).
    kSlice,    // Likewise for a slice.
    kTail,     // It is an array to append.
  };
  struct Unfinished {
    Slot slot;
    Change change;
    Specialized conversion;
    Datum value;
  };
  // What an array was before a change in place that its domain has yet to accept.
  struct Undo {
    Slot slot;
    size_t size;
    std::vector<std::pair<size_t, Datum>> elements = {};
  };

  absl::StatusOr<Type> Resolve(const Variable& variable) const;
  absl::Status AssignPart(const Target& target, Datum value, const Type& type);
  absl::Status Convert(const Target& target, Datum value, const Type& type,
                       Change change = Change::kWhole);
  absl::Status Store(Slot slot, Change change, Datum value);
  absl::Status SetElement(Slot slot, absl::Span<const Datum> subscripts, Datum element);
  absl::Status SetSlice(Slot slot, absl::Span<const Datum> subscripts, const Datum& source);
  absl::Status Append(Slot slot, const Datum& tail);
  // Changes one element, or adds it. CheckInPlace() follows the last such change of an assignment.
  absl::Status SetInPlace(Slot slot, size_t index, Datum element);
  absl::Status CheckInPlace(Slot slot);
  // Sets an array of the variable's base type, after the checks of its domain.
  absl::Status SetChecked(Slot slot, Datum array);
  // Returns `outcome`, and undoes the change in place if it is an error.
  absl::Status Settle(absl::Status outcome);
  runtime::Task<absl::Status> Finish(const Unfinished* assignment);

  const Program& program_;
  Frame& frame_;
  std::shared_ptr<const Catalog> catalog_;
  Row values_;
  std::vector<Type> types_;
  std::vector<bool> adapts_;        // The variable takes the type of each value.
  CollationPtr collation_of_call_;  // Variables without COLLATE take it from the arguments.
  MemoryBudget memory_;
  Row operand_;  // The row that a conversion reads.
  std::vector<Unfinished> unfinished_;
  std::optional<Undo> undo_;
  std::map<Slot, Target> domain_checks_;  // They keep the conversions of SetChecked().
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_VARIABLES_H_
