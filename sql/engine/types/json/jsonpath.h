// The syntax of SQL/JSON paths (PostgreSQL's manual, section 9.16.2). A value of type jsonpath is
// the normalized text of a path.
#ifndef SQL_ENGINE_TYPES_JSON_JSONPATH_H_
#define SQL_ENGINE_TYPES_JSON_JSONPATH_H_

#include <cstdint>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

struct PathNode {
  enum class Kind : uint8_t {
    // Expressions, which yield sequences of items.
    kRoot,
    kCurrent,
    kLast,
    kVariable,
    kLiteral,  // `text` holds a Jsonb.
    kSign,
    kArithmetic,
    // Accessors, which occur in `steps`.
    kMember,
    kAnyMember,
    kAnyElement,
    kElements,   // Each operand is a kSubscript.
    kSubscript,  // One operand, or two for "a to b".
    kDescendants,
    kFilter,
    kMethod,  // The template of datetime() is its operand.
    // Predicates, which are true, false or unknown.
    kComparison,  // Includes "starts with".
    kLogical,
    kNot,
    kIsUnknown,
    kExists,
    kLikeRegex,  // `text` holds the flags, and the second operand the pattern.
  };
  static constexpr uint32_t kLastLevel = UINT32_MAX;

  Kind kind = Kind::kRoot;
  std::string text = {};  // A name or an operator.
  std::vector<PathNode> operands = {};
  std::vector<PathNode> steps = {};  // Applied in turn to each item that the node yields.
  // The levels of kDescendants.
  uint32_t first_level = 0;
  uint32_t last_level = kLastLevel;

  bool is_predicate() const { return kind >= Kind::kComparison; }
};

struct JsonPath {
  bool strict = false;
  PathNode root;
};

// Fails with 42601 for bad syntax, and with 54001 if the path is too complex.
absl::StatusOr<JsonPath> ParseJsonPath(absl::string_view text);
std::string JsonPathText(const JsonPath& path);

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_JSON_JSONPATH_H_
