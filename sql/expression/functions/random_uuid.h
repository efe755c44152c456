// The body of gen_random_uuid() and uuid_generate_v4().
#ifndef SQL_EXPRESSION_FUNCTIONS_RANDOM_UUID_H_
#define SQL_EXPRESSION_FUNCTIONS_RANDOM_UUID_H_

#include "sql/expression/evaluate.h"
#include "sql/types/datum.h"

namespace sql {

// Returns a version 4 UUID. It is a hash of the session's random numbers, so a replay draws it
// again, but earlier UUIDs do not reveal later ones.
Uuid RandomUuid(const Evaluation& in);

}  // namespace sql

#endif  // SQL_EXPRESSION_FUNCTIONS_RANDOM_UUID_H_
