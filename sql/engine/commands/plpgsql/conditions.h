// The names of SQLSTATEs in RAISE and in exception handlers, such as unique_violation.
#ifndef SQL_ENGINE_COMMANDS_PLPGSQL_CONDITIONS_H_
#define SQL_ENGINE_COMMANDS_PLPGSQL_CONDITIONS_H_

#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::plpgsql {

inline constexpr char kOthers[] = "others";
inline constexpr char kRaiseException[] = "P0001";
inline constexpr char kNoDataFound[] = "P0002";
inline constexpr char kTooManyRows[] = "P0003";
inline constexpr char kAssertFailure[] = "P0004";

// Whether the text has five digits or capital letters.
bool IsSqlstate(absl::string_view text);
// A few names stand for two SQLSTATEs. Fails with 42704 for an unknown name.
absl::StatusOr<std::vector<std::string>> SqlstatesNamed(absl::string_view name);
// `condition` is kOthers, an SQLSTATE, or a class of them that ends in 000.
bool Matches(absl::string_view condition, absl::string_view state);

}  // namespace sql::plpgsql

#endif  // SQL_ENGINE_COMMANDS_PLPGSQL_CONDITIONS_H_
