// LibraryUses: collects the outside libraries on which values and their keys depend.
//
// The body of a user's routine is only searched for names. It may seem to use more than it does.
#ifndef SQL_ENGINE_EXPRESSION_LIBRARY_USES_H_
#define SQL_ENGINE_EXPRESSION_LIBRARY_USES_H_

#include <set>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/expression/expression.h"

namespace sql {

class LibraryUses {
 public:
  // `catalog` must outlive this object.
  explicit LibraryUses(const Catalog* catalog) : catalog_(*catalog) {}

  // Adds what the encoding of the type in a key uses.
  void AddType(const Type& type);
  void AddExpression(const Expression& expression);
  // Adds what words and trigrams use.
  void AddLetters();

  // Returns the libraries with the fingerprints of this process, sorted.
  std::vector<KeyLibrary> Current() const;

 private:
  void Add(KeyLibrary::Kind kind, std::string part = {}) { used_.emplace(kind, std::move(part)); }
  void AddCall(const Function& function, const std::vector<ExpressionPtr>& arguments);
  void AddTextFunction(absl::string_view name);
  // These two return whether the argument names such an object.
  bool AddSearchObject(const Object* object);
  bool AddTimeZone(absl::string_view name);
  void AddRoutine(const Routine& routine);
  void AddSource(const std::string& source);
  void AddSearchIn(const std::set<std::string>& names);

  const Catalog& catalog_;
  std::set<std::pair<KeyLibrary::Kind, std::string>> used_;
  std::set<ObjectId> routines_;  // Those that were searched.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_LIBRARY_USES_H_
