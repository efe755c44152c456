// How functions are registered: each subject has a table with one line for each function.
//
//   {"lpad(text, int4, text) text", Wrap<LeftPad>},
//   {"now() timestamptz", Wrap<Now>, kStable},
//
// Signatures use PostgreSQL's short type names. `T` expands to every type and `V` to every
// non-string type; all occurrences in one line are the same type. `any` accepts any type and passes
// the value as text. `...` makes the last argument variadic, and `?` makes an argument optional.
// `R` expands to every range type, and `E` is the type of its bounds. `anyenum` and `record` accept
// every enum and every record. The result of a set-returning function is `setof text`, or with
// named columns `setof key text, value json`.
#ifndef SQL_EXPRESSION_REGISTRY_H_
#define SQL_EXPRESSION_REGISTRY_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/expression/function.h"
#include "sql/types/type.h"

namespace sql {

// Exceptions to the default: functions are immutable, and return null if any argument is null.
enum FunctionTrait : unsigned {
  kStable = 1,
  kVolatile = 2,
  kTakesNulls = 4,
  kTakesJson = 8,  // Arguments of type `any` are passed as JSON.
  kWaits = 16,     // See Function::waits. Implies kVolatile.
};

struct FunctionEntry {
  const char* signature;
  decltype(Function::evaluate) evaluate;
  unsigned traits = 0;
};
using FunctionEntries = absl::Span<const FunctionEntry>;

FunctionEntries TextFunctions();
FunctionEntries TextFormatFunctions();
FunctionEntries RegexFunctions();
FunctionEntries NumberFunctions();
FunctionEntries TimeFunctions();
FunctionEntries JsonBuildingFunctions();
FunctionEntries JsonReadingFunctions();
FunctionEntries JsonbFunctions();
FunctionEntries JsonPathFunctions();
FunctionEntries EnumFunctions();
FunctionEntries RangeFunctions();
FunctionEntries NetworkFunctions();
FunctionEntries BitFunctions();
FunctionEntries ExtensionFunctions();
FunctionEntries MomentTextFunctions();
FunctionEntries MomentReadingFunctions();
FunctionEntries NumberTextFunctions();
FunctionEntries ArrayFunctions();
FunctionEntries SystemFunctions();
FunctionEntries CatalogFunctions();
FunctionEntries PrivilegeFunctions();
FunctionEntries WaitingFunctions();
FunctionEntries UnicodeFunctions();
FunctionEntries RowIdFunctions();
FunctionEntries ComparisonFunctions();
FunctionEntries NumberOperators();
FunctionEntries TextOperators();
FunctionEntries TimeOperators();
// =, <>, <, <=, >, >= of all types that have an order.
std::vector<Function> ComparisonOperators();

// Expands an entry to one function, or to one function for each type that `T` can be.
std::vector<Function> FunctionsOf(const FunctionEntry& entry);
// Returns all non-array types that a column can have.
absl::Span<const TypeId> ElementTypes();

// All functions, or operators, of this name.
absl::Span<const Function* const> FunctionsNamed(absl::string_view name, bool is_operator);

}  // namespace sql

#endif  // SQL_EXPRESSION_REGISTRY_H_
