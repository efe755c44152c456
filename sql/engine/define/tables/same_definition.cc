#include "sql/engine/define/tables/same_definition.h"

#include <algorithm>
#include <vector>

#include "sql/engine/catalog/objects/user_operator.h"
#include "sql/engine/define/definitions.h"

namespace sql::define {

namespace {

bool UseOtherCalls(const Catalog& catalog, const Definition& one, const Definition& other) {
  const auto calls = [&catalog](const Definition& definition) {
    std::vector<ObjectId> ids;
    for (const Dependency& use : definition.uses) {
      const auto* const own = ObjectAs<CallingObject>(catalog.Find(use.object));
      if (own != nullptr && !own->function.empty()) ids.push_back(use.object);
    }
    return ids;
  };
  return one.resolved() && other.resolved() && calls(one) != calls(other);
}

}  // namespace

bool HaveSameText(const Editor& editor, const Table& one, const Definition& of_one,
                  const Table& other, const Definition& of_other) {
  return !UseOtherCalls(editor.catalog(), of_one, of_other) &&
         ExpressionText(editor, one, of_one) == ExpressionText(editor, other, of_other);
}

bool DifferInCalls(const Catalog& catalog, const Table& one, const Index& of_one,
                   const Table& other, const Index& of_other) {
  for (size_t i = 0; i < std::min(of_one.columns.size(), of_other.columns.size()); ++i) {
    if (UseOtherCalls(catalog, one.columns[of_one.columns[i].column].generation,
                      other.columns[of_other.columns[i].column].generation)) {
      return true;
    }
  }
  return UseOtherCalls(catalog, of_one.predicate, of_other.predicate);
}

}  // namespace sql::define
