// The SQL text of names. As in PostgreSQL, a name has its schema only if the catalog's search path
// does not find it.
#ifndef SQL_ENGINE_PRINT_NAMES_H_
#define SQL_ENGINE_PRINT_NAMES_H_

#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/types/type.h"

namespace sql {

class Catalog;
struct Routine;

// While it lives, QuoteIdentifier() on this thread quotes all names, or only those that need it.
// Never keep one across a co_await.
class NameQuoting {
 public:
  explicit NameQuoting(bool all);
  NameQuoting(const NameQuoting&) = delete;
  NameQuoting& operator=(const NameQuoting&) = delete;
  ~NameQuoting();

 private:
  const bool before_;
};

// Adds double quotes only if the name needs them, unless a NameQuoting says otherwise.
std::string QuoteIdentifier(absl::string_view name);
std::string QuoteQualified(absl::string_view schema, absl::string_view name);

bool IsOnSearchPath(const Catalog& catalog, const Type& type);
std::string ShownName(const Catalog& catalog, const Type& type);
// Like ShownName(), but the text also reads back as this type after "::".
std::string CastName(const Catalog& catalog, const Type& type);
// Returns the name of a collation. `id` is 0 for a built-in one, whose name is `built_in`.
std::string CollationName(const Catalog& catalog, uint32_t id, const std::string& built_in);
// Returns "schema." for what an extension brings, or nothing if the search path finds it.
std::string SchemaPrefix(const Catalog& catalog, absl::string_view extension);

// A routine is not on the path if an earlier schema has one with the same name and arguments.
bool IsOnSearchPath(const Catalog& catalog, const Routine& routine);
std::string ShownName(const Catalog& catalog, const Routine& routine);

}  // namespace sql

#endif  // SQL_ENGINE_PRINT_NAMES_H_
