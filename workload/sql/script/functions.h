// The operators and functions of pgbench's expressions that evaluate all their arguments.
#ifndef WORKLOAD_SQL_SCRIPT_FUNCTIONS_H_
#define WORKLOAD_SQL_SCRIPT_FUNCTIONS_H_

#include <cstddef>
#include <functional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "runtime/base/random.h"
#include "workload/sql/script/value.h"

namespace workload::script {

// What one client's expressions see. A copy draws the same numbers again.
struct Scope {
  Variables variables;
  runtime::Random random;
  std::function<void(const std::string&)> debug = {};  // If set, gets the argument of debug().
};

struct Function {
  const char* name;
  size_t arguments_min;
  size_t arguments_max;
  absl::StatusOr<Value> (*call)(const std::vector<Value>& arguments, Scope* scope);
  bool strict = true;   // A NULL argument makes the result NULL, without a call.
  bool seeded = false;  // The last argument is :default_seed unless it is given.
};

// `name` is in lower case, or an operator. Returns null if there is no such function.
const Function* FindFunction(absl::string_view name);

}  // namespace workload::script

#endif  // WORKLOAD_SQL_SCRIPT_FUNCTIONS_H_
