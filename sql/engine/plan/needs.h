// Need: a privilege without which a plan must not run.
//
// The binder records the needs and does not check them, so that roles can share a plan and a
// REVOKE need not reach any cache. CheckRights() checks them for each user and catalog.
#ifndef SQL_ENGINE_PLAN_NEEDS_H_
#define SQL_ENGINE_PLAN_NEEDS_H_

#include <cstdint>
#include <vector>

#include "absl/status/status.h"
#include "sql/engine/catalog/objects/object.h"

namespace sql {

class Catalog;
struct PlannedStatement;

struct Need {
  ObjectId object;  // A relation or a schema.
  PrivilegeSet privilege = 0;
  // The view whose owner needs it. If this is 0, the current user does.
  ObjectId view = {};
  // For each column of a relation, 1 if it is needed there. If none is, any column will do.
  std::vector<uint8_t> columns = {};
  bool filtered = false;  // The plan applies the table's policies.
};

// Fails with 42501 unless the user of the catalog's scope may run the plan. That includes EXECUTE
// on its functions. `row_security` is the setting.
absl::Status CheckRights(const PlannedStatement& plan, const Catalog& catalog, bool row_security);

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_NEEDS_H_
