// LIKE matching: % matches any text, _ matches one character, and \ escapes the next character.
#ifndef SQL_ENGINE_EXPRESSION_PATTERNS_LIKE_H_
#define SQL_ENGINE_EXPRESSION_PATTERNS_LIKE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

// The number of steps that LIKE or a regular expression may take on `text`. A longer match fails
// with MatchingBudgetExceeded() (54001).
int64_t MatchingBudget(absl::string_view text);
// An interrupt also ends the budget. This then returns the reason for it.
absl::Status MatchingBudgetExceeded();
inline constexpr int64_t kStepsPerInterruptCheck = 4096;

// Fails with 22025 if matching reaches a backslash at the end of the pattern.
absl::StatusOr<bool> MatchesLike(absl::string_view text, absl::string_view pattern);
// Like MatchesLike(), but for bytea, where _ matches one byte.
absl::StatusOr<bool> MatchesLikeBytes(absl::string_view text, absl::string_view pattern);

// A pattern without _ and \, split at each %. It matches faster than MatchesLike() when it is used
// for many short texts, and does not check for interrupts. It refers to the pattern's bytes.
class SplitLikePattern {
 public:
  // Returns nullopt for other patterns.
  static std::optional<SplitLikePattern> Of(absl::string_view pattern);

  bool Matches(absl::string_view text) const;

 private:
  std::vector<absl::string_view> pieces_;
};

// Rewrites the pattern of LIKE ... ESCAPE to use the backslash as its escape. An empty `escape`
// disables escaping. Fails with 22025 if `escape` is longer than one character.
absl::StatusOr<std::string> WithEscape(absl::string_view pattern, absl::string_view escape);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_PATTERNS_LIKE_H_
