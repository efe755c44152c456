// The privilege EXECUTE, for built-in functions and routines alike.
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_FUNCTION_RIGHTS_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_FUNCTION_RIGHTS_H_

#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/expression/function.h"

namespace sql {

// A routine's owner and ACL are those that it has in `catalog`.
Securable SecurableOf(const Catalog& catalog, const Function& function);

// Whether PUBLIC may call a built-in function before any GRANT or REVOKE.
inline bool IsOpenToPublic(const Function& function) {
  return function.schema == "isochron" ? function.Has(kForEveryRole)
                                       : !function.Has(kForSuperusers);
}

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_OBJECTS_FUNCTION_RIGHTS_H_
