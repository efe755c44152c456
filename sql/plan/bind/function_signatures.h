// The signatures of the functions that the binder resolves itself, for the manual. They have the
// notation of sql/expression/registry.h, whose tables hold all other functions.
#ifndef SQL_PLAN_BIND_FUNCTION_SIGNATURES_H_
#define SQL_PLAN_BIND_FUNCTION_SIGNATURES_H_

#include <string>
#include <vector>

namespace sql {

// pg_sleep() has no table, because MakeSleep() binds it.
inline constexpr char kSleepSignature[] = "pg_sleep(float8) void";

std::vector<std::string> WindowFunctionSignatures();
std::vector<std::string> RowFunctionSignatures();

}  // namespace sql

#endif  // SQL_PLAN_BIND_FUNCTION_SIGNATURES_H_
