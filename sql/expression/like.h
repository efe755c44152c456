// LIKE: % stands for any text, _ for one character, and the character behind \ for itself.
#ifndef SQL_EXPRESSION_LIKE_H_
#define SQL_EXPRESSION_LIKE_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

// The number of steps that LIKE or a regular expression may take on `text`. Matching cannot be
// interrupted, so it fails with MatchingBudgetExceeded() (54001) instead of stalling the node.
int64_t MatchingBudget(absl::string_view text);
absl::Status MatchingBudgetExceeded();

// 22025: the pattern ends in a backslash, and the text came as far as that.
absl::StatusOr<bool> MatchesLike(absl::string_view text, absl::string_view pattern);
// The same for bytea, where _ matches one byte.
absl::StatusOr<bool> MatchesLikeBytes(absl::string_view text, absl::string_view pattern);

// `pattern` with another character in the place of the backslash, as LIKE ... ESCAPE has it; "" for none.
// 22025: it is more than one character.
absl::StatusOr<std::string> WithEscape(absl::string_view pattern, absl::string_view escape);

}  // namespace sql

#endif  // SQL_EXPRESSION_LIKE_H_
