// The right to cancel or end the session of another user.
#ifndef SQL_ENGINE_SYSTEM_BACKENDS_H_
#define SQL_ENGINE_SYSTEM_BACKENDS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/frame/shared/node_shared.h"

namespace sql {

// Fails with 42501 unless the user of the catalog's scope may signal a session of `user`.
absl::Status CheckRightToSignal(const Catalog& catalog, const std::string& user,
                                SessionSignal signal);

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_BACKENDS_H_
