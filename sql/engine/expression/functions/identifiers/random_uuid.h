// The body of gen_random_uuid() and uuid_generate_v4().
#ifndef SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_RANDOM_UUID_H_
#define SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_RANDOM_UUID_H_

#include <string>

#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Sets the bits of the version and the variant.
Uuid WithVersion(int version, Uuid uuid);

// Returns a version 4 UUID. It is a hash of the process's secret and the session's random numbers.
// So a replay draws it again, but nobody can predict it, even with those numbers.
Uuid RandomUuid(const Evaluation& in);

// Sets that secret, which should come from the system's generator. The first call or the first UUID
// fixes it for the process. A simulation has none, so that its seed decides everything.
void SetSecretOfUuids(const std::string& secret);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_FUNCTIONS_IDENTIFIERS_RANDOM_UUID_H_
