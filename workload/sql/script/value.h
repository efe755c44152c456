// The values and variables of a script in pgbench's format.
#ifndef WORKLOAD_SQL_SCRIPT_VALUE_H_
#define WORKLOAD_SQL_SCRIPT_VALUE_H_

#include <cstdint>
#include <map>
#include <string>
#include <variant>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace workload::script {

using Null = std::monostate;
// Only a variable holds text, from a query or the command line. An expression parses it first.
using Value = std::variant<Null, bool, int64_t, double, std::string>;
using Variables = std::map<std::string, Value>;

std::string ToText(const Value& value);
// Reads NULL, a Boolean or a number.
absl::StatusOr<Value> ParseValue(absl::string_view text);

// NULL and zero are false.
bool IsTrue(const Value& value);
// Rounds a double. Both fail for a value that is not a number.
absl::StatusOr<int64_t> ToInteger(const Value& value);
absl::StatusOr<double> ToDouble(const Value& value);

// Returns the length of the variable name at the start of `text`, or 0.
size_t NameLength(absl::string_view text);
// Replaces each :name, also within quotes. A cast and an unknown name stay as they are.
std::string Substitute(absl::string_view text, const Variables& variables);

}  // namespace workload::script

#endif  // WORKLOAD_SQL_SCRIPT_VALUE_H_
