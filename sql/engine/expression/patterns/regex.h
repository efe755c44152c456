// RegexMatcher: matches one regular expression against one text by PostgreSQL's rules (manual,
// section 9.7.3.5).
//
// Automata find the leftmost match, the longest or the shortest as the pattern demands. The match
// is then divided among the parts of the pattern, from left to right, to find the captures. Each
// lookaround takes one pass over the text beforehand. Only a pattern with back references
// backtracks: the automata propose matches and divisions, until one has equal texts.
//
// All searches of a matcher share one budget of work and fail with 54001 beyond it, so no pattern
// can stall a node. Each thread caches the patterns that it compiled last.
#ifndef SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_H_
#define SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/patterns/regex_pattern.h"

namespace sql {
namespace regex {
class Compiled;
}

class RegexMatcher {
 public:
  // `text` must outlive the matcher. For flags and errors see regex_pattern.h.
  static absl::StatusOr<RegexMatcher> Make(absl::string_view text, absl::string_view pattern,
                                           absl::string_view flags);

  absl::StatusOr<bool> MatchesAnywhere();

  // Makes the next search begin after the first `characters` characters of the text.
  void StartAfter(size_t characters);
  // Finds the next match that does not overlap the last one. Returns false if there is none.
  absl::StatusOr<bool> Next();

  // The byte offsets of the last match.
  size_t begin() const { return begin_; }
  size_t end() const { return end_; }
  // The last match, then the text of each capturing group. An unused group has none.
  using Groups = std::vector<std::optional<absl::string_view>>;
  absl::StatusOr<Groups> Captures();

 private:
  RegexMatcher(std::shared_ptr<regex::Compiled> compiled, absl::string_view text);

  // Finds the first match that the automata allow at or after `from_`, and sets its offsets.
  bool Search();
  // Whether a match at `begin_` satisfies the back references. It sets `end_` and `verified_`.
  bool Verify();

  std::shared_ptr<regex::Compiled> compiled_;
  regex::Subject subject_;
  Groups verified_;
  int64_t steps_;
  size_t from_ = 0;
  size_t begin_ = 0;
  size_t end_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_PATTERNS_REGEX_H_
