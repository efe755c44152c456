#include "sql/engine/plan/needs.h"

#include <algorithm>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/expression/functions/objects/function_rights.h"
#include "sql/engine/plan/planned_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/internal_error.h"

namespace sql {
namespace {

bool Meets(const Rights& rights, const Need& need, const Object& object) {
  if (rights.is_superuser() || (rights.On(object) & need.privilege)) return true;
  const Table* const table = object.As<Table>();
  if (table == nullptr) return false;
  if (std::ranges::count(need.columns, 1) == 0)
    return rights.HasOnColumn(*table, nullptr, need.privilege);
  for (size_t i = 0; i < need.columns.size(); ++i) {
    if (need.columns[i] == 0) continue;
    // The tableoid of a union lies behind the columns of its table.
    if (i >= table->columns.size() ||
        !rights.HasOnColumn(*table, &table->columns[i], need.privilege))
      return false;
  }
  return true;
}

}  // namespace

absl::Status CheckRights(const PlannedStatement& plan, const Catalog& catalog, bool row_security) {
  const Rights user(catalog);
  for (const Need& need : plan.needs) {
    const Object* const object = catalog.Find(need.object);
    const Object* const view = catalog.Find(need.view);
    if (object == nullptr) return InternalError("a plan uses an object that its catalog lacks");
    if (need.filtered && !row_security) {
      return SqlError(
          sqlstate::kInsufficientPrivilege,
          absl::StrCat("query would be affected by row-level security policy for table \"",
                       object->name, "\""));
    }
    if (view != nullptr ? !Meets(Rights(catalog, OwnerOf(catalog, *view)), need, *object)
                        : !Meets(user, need, *object)) {
      return PermissionDenied(SecurableOf(catalog, *object));
    }
  }
  if (user.is_superuser()) return absl::OkStatus();
  for (const Function* function : plan.called) {
    RETURN_IF_ERROR(user.Require(SecurableOf(catalog, *function), privilege::kExecute));
  }
  return absl::OkStatus();
}

}  // namespace sql
