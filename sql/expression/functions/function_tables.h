// The tables of all built-in functions and operators, with their subjects. The resolver and the
// manual's list of functions are both built from them.
#ifndef SQL_EXPRESSION_FUNCTIONS_FUNCTION_TABLES_H_
#define SQL_EXPRESSION_FUNCTIONS_FUNCTION_TABLES_H_

#include <vector>

#include "absl/strings/string_view.h"
#include "sql/expression/registry.h"

namespace sql {

struct FunctionTable {
  absl::string_view subject;  // A heading in the manual. Several tables may share one.
  FunctionEntries entries;
};

std::vector<FunctionTable> FunctionTables();

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTIONS_FUNCTION_TABLES_H_
