// The state of the FOR and FOREACH loops that count, or that go through an array.
#ifndef SQL_ENGINE_COMMANDS_INTERPRETER_LOOPS_H_
#define SQL_ENGINE_COMMANDS_INTERPRETER_LOOPS_H_

#include <cstddef>
#include <cstdint>

#include "absl/status/statusor.h"
#include "sql/engine/commands/interpreter/variables.h"
#include "sql/engine/types/containers/array_shape.h"

namespace sql::plpgsql {

// In both classes, Next() assigns the next value, and returns false if there is none.

class CountingLoop {
 public:
  static absl::StatusOr<CountingLoop> Begin(const Count& count, const Variables& variables);
  absl::StatusOr<bool> Next(const Targets& into, Variables* variables);

 private:
  int64_t next_ = 0;
  int64_t last_ = 0;
  int64_t step_ = 1;
};

class ArrayLoop {
 public:
  static absl::StatusOr<ArrayLoop> Begin(const Traverse& traverse, const Variables& variables);
  absl::StatusOr<bool> Next(const Targets& into, Variables* variables);

 private:
  Datum array_;
  Type type_;
  ArrayShape slice_;  // Empty without SLICE.
  size_t next_ = 0;
};

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_INTERPRETER_LOOPS_H_
