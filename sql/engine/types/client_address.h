// The type of pg_stat_activity.client_addr. It is an inet, but release 0.2.0 had a text there.
//
// A modifier marks it, so that only this column may stand for a text (FormerTypeOf()), also behind
// subqueries and views. That text is the result of host().
#ifndef SQL_ENGINE_TYPES_CLIENT_ADDRESS_H_
#define SQL_ENGINE_TYPES_CLIENT_ADDRESS_H_

#include "sql/engine/types/type.h"

namespace sql {

inline constexpr Type kClientAddressType{TypeId::kInet, /*array=*/false, /*modifier=*/1};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_CLIENT_ADDRESS_H_
