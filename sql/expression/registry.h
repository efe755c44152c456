// How functions are registered: each subject has a table with one line for each function.
//
//   {"lpad(text, int4, text) text", Wrap<LeftPad>},
//   {"now() timestamptz", Wrap<Now>, kStable},
//
// In signatures types have PostgreSQL's short names. `T` is each type there is, `V` each that is no kind of
// text, the same wherever it stands in a line; `any` is any type, handed over as its text. `...` behind the
// last argument repeats it.
#ifndef SQL_EXPRESSION_REGISTRY_H_
#define SQL_EXPRESSION_REGISTRY_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/expression/function.h"
#include "sql/types/type.h"

namespace sql {

// What is not as with most functions, which are immutable and give null for null.
enum FunctionTrait : unsigned {
  kStable = 1,
  kVolatile = 2,
  kTakesNulls = 4,
  kTakesJson = 8,  // `any` is handed over as JSON.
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
FunctionEntries JsonFunctions();
FunctionEntries MomentTextFunctions();
FunctionEntries MomentReadingFunctions();
FunctionEntries NumberTextFunctions();
FunctionEntries ArrayFunctions();
FunctionEntries SystemFunctions();
FunctionEntries CatalogFunctions();
FunctionEntries PrivilegeFunctions();
FunctionEntries RowIdFunctions();
FunctionEntries ComparisonFunctions();
FunctionEntries NumberOperators();
FunctionEntries TextOperators();
FunctionEntries TimeOperators();
// =, <>, <, <=, >, >= of all types that have an order.
std::vector<Function> ComparisonOperators();

// What an entry stands for: one function, or one for each type that `T` can be.
std::vector<Function> FunctionsOf(const FunctionEntry& entry);
// Those that columns can have, without arrays.
absl::Span<const TypeId> ElementTypes();

// All functions, or operators, of this name.
absl::Span<const Function* const> FunctionsNamed(absl::string_view name, bool is_operator);

}  // namespace sql

#endif  // SQL_EXPRESSION_REGISTRY_H_
