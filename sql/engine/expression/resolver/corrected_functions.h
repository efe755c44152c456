// The functions whose results depend on the database
// (sql/engine/catalog/builtins/former_results.h).
//
// The library's record of such a function has the former results, because the scan programs of
// earlier releases name it. A database with PostgreSQL's results calls a copy with another body and
// the trait kCorrected. Only level 4 has such databases, so every shard knows the copy too.
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_CORRECTED_FUNCTIONS_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_CORRECTED_FUNCTIONS_H_

#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/function.h"

namespace sql {

// The body with PostgreSQL's results. An extension registers those of its own functions.
struct Correction {
  absl::string_view name;  // One that ends with an underscore is a prefix.
  // The types of the first two arguments. kUnknown fits any or none, and text any string.
  TypeId first;
  TypeId second;
  bool of_letters;  // It applies only under a collation whose letters are those of ASCII.
  PlainBody body;
};

// Returns the record that the catalog's database calls for `function`. `arguments` have the types
// that it takes. Equal calls get the same record, which lives as long as the process.
const Function* FunctionOfDatabase(const Catalog& catalog, const Function* function,
                                   absl::Span<const ExpressionPtr> arguments);

// Returns the copy of `former` for deterministic collations, or null if it has none.
const Function* CorrectedCopyOf(const Function* former);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_CORRECTED_FUNCTIONS_H_
