// The syntax of the extension ltree: paths of labels, and the patterns that match them.
//
// An ltree and an lquery are held as their output text. The dot sorts before every character of a
// label, so paths sort by their bytes, and the descendants of a path follow it directly.
#ifndef SQL_EXTENSIONS_LTREE_LTREE_H_
#define SQL_EXTENSIONS_LTREE_LTREE_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::ltree {

inline constexpr size_t kLabelsMax = 65'535;

using Labels = std::vector<absl::string_view>;
// Splits a text at `separator`, and leaves out the empty parts.
Labels Split(absl::string_view text, char separator = '.');
size_t DepthOf(absl::string_view path);
// Fails with 54000 above kLabelsMax.
absl::Status CheckDepth(size_t depth);

// A label with modifiers, in an lquery or an ltxtquery.
struct LabelPattern {
  absl::string_view label;
  bool by_words = false;  // %
  bool any_case = false;  // @
  bool prefix = false;    // *
};
LabelPattern ReadLabelPattern(absl::string_view text);

// The part of an lquery between two dots. It matches from `min` to `max` labels.
struct Level {
  std::vector<LabelPattern> choices;  // Empty for a star.
  bool negated = false;
  bool has_count = false;
  size_t min = 1;
  size_t max = 1;
};
// The result points into `text`. The characters of the labels are not checked.
absl::StatusOr<std::vector<Level>> ReadLevels(absl::string_view text);

// These return the form in which the value is held. Bad syntax fails with 42601.
absl::StatusOr<std::string> ParsePath(absl::string_view text);
absl::StatusOr<std::string> ParseLquery(absl::string_view text);
absl::StatusOr<std::string> ParseLtxtquery(absl::string_view text);  // See boolean_query.h.

}  // namespace sql::ltree

#endif  // SQL_EXTENSIONS_LTREE_LTREE_H_
