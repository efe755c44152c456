// FunctionLibrary: the built-in functions, by name and by OID.
//
// Each floor that has bodies extends the library of the floor below it, and a catalog refers to the
// topmost. A library never changes and lives as long as the process. All loops and nodes share it.
//
// The OIDs differ from PostgreSQL's. They are assigned in the order of registration, so they
// change between releases. Stored definitions and messages name a function by its signature.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTION_LIBRARY_H_
#define SQL_ENGINE_EXPRESSION_FUNCTION_LIBRARY_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/registry.h"

namespace sql {

class FunctionLibrary {
 public:
  using List = absl::Span<const Function* const>;

  // Has the functions of `base`, which may be null, and those of `tables` and `generated`.
  FunctionLibrary(const FunctionLibrary* base, const std::vector<FunctionTable>& tables,
                  std::vector<Function> generated = {});
  FunctionLibrary(const FunctionLibrary&) = delete;
  FunctionLibrary& operator=(const FunctionLibrary&) = delete;

  List Named(absl::string_view schema, absl::string_view name) const;
  List Operators(absl::string_view name) const;
  // The functions or operators of all extensions. The two lists above have only those that need no
  // CREATE EXTENSION, and the comparisons, which need an operand of the extension's type.
  List OfExtensions(absl::string_view name) const;
  // Returns null if no function has this OID.
  const Function* Find(int64_t oid) const;

  // The functions that have an OID, in ascending order.
  List numbered() const { return numbered_; }
  List operators() const { return operators_; }
  const std::vector<FunctionTable>& tables() const { return tables_; }

 private:
  void Add(const Function* function);

  std::vector<FunctionTable> tables_;
  std::vector<Function> own_;
  std::vector<const Function*> numbered_;
  std::vector<const Function*> operators_;
  // By schema and name. Operators have an empty schema here, and extensions a reserved one.
  absl::flat_hash_map<std::pair<absl::string_view, absl::string_view>, std::vector<const Function*>>
      by_name_;
};

// Operators and casts have no fixed OIDs. They are numbered from here, in the order of their lists.
inline constexpr uint32_t kFirstOperator = 10'000;

// The functions of sql/engine/expression, which are all that a shard can evaluate.
const FunctionLibrary& CoreFunctions();
// These return CoreFunctions() if there is no catalog or no session.
const FunctionLibrary& LibraryOf(const Catalog* catalog);
const FunctionLibrary& LibraryOf(const Evaluation& in);

// Returns the schema in which the catalog's database has a built-in function or operator. It is
// empty if the database lacks an extension that brings the function or one of its types.
absl::string_view SchemaOf(const Catalog& catalog, const Function& function);
// Appends the functions or operators of this name that extensions have brought to `schema`. An
// empty schema means the lookup path, and pg_catalog means any schema.
void AddExtensionFunctions(const Catalog& catalog, absl::string_view schema, absl::string_view name,
                           std::vector<const Function*>* functions);
// Returns the extension of the function or operator that a resolved tree calls, or an empty name.
absl::string_view ExtensionOfCall(const Catalog& catalog, absl::string_view name,
                                  absl::Span<const Type> arguments);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTION_LIBRARY_H_
