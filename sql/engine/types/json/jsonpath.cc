#include "sql/engine/types/json/jsonpath.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/utf8.h"

namespace sql {
namespace {

using PathKind = PathNode::Kind;
using ParsedNode = absl::StatusOr<PathNode>;

constexpr int kComparisonPriority = 2, kSignPriority = 5;
// The binary operators and their priorities. An operator precedes those that are its prefixes.
constexpr std::pair<absl::string_view, int> kPathOperators[] = {
    {"||", 0}, {"&&", 1}, {"==", 2}, {"!=", 2}, {"<>", 2}, {"<=", 2}, {">=", 2},
    {"<", 2},  {">", 2},  {"+", 3},  {"-", 3},  {"*", 4},  {"/", 4},  {"%", 4}};
constexpr absl::string_view kPathMethods[] = {"abs",   "ceiling",  "datetime", "double",
                                              "floor", "keyvalue", "size",     "type"};

bool IsBareNumber(const PathNode& node) {
  return node.kind == PathKind::kLiteral && node.steps.empty() &&
         Jsonb(node.text).kind() == JsonKind::kNumber;
}

class PathParser {
 public:
  explicit PathParser(absl::string_view text) : rest_(text) {}

  absl::StatusOr<JsonPath> Parse() {
    if (Peek() == '\0')
      return SqlError(sqlstate::kInvalidText, "invalid input syntax for type jsonpath: \"\"");
    const bool strict = !TakeWord("lax") && TakeWord("strict");
    ASSIGN_OR_RETURN(PathNode root, ParseOperators(0));
    if (Peek() != '\0') return Unexpected();
    return JsonPath{strict, std::move(root)};
  }

 private:
  // --- Tokens ---

  char Peek() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    return rest_.empty() ? '\0' : rest_[0];
  }
  bool Take(absl::string_view token) {
    return Peek() != '\0' && absl::ConsumePrefix(&rest_, token);
  }
  absl::Status Expect(absl::string_view token) {
    return Take(token) ? absl::OkStatus() : Unexpected();
  }
  absl::string_view Word() const {
    return rest_.substr(0, rest_.find_first_of("?%$.[]{}()|&!=<>@#,*:-+/\\\" \t\n\r\f"));
  }
  bool TakeWord(absl::string_view word) {
    return Peek() != '\0' && absl::EqualsIgnoreCase(Word(), word) && Take(Word());
  }
  absl::Status Unexpected() const {
    const std::string place =
        rest_.empty()
            ? "end"
            : absl::StrCat("or near \"", Word().empty() ? rest_.substr(0, 1) : Word(), "\"");
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("syntax error at ", place, " of jsonpath input"));
  }

  // Strings have JavaScript's escapes, which this rewrites as those of JSON.
  absl::StatusOr<std::string> ParseString() {
    RETURN_IF_ERROR(Expect("\""));
    std::string json = "\"";
    for (; !absl::ConsumePrefix(&rest_, "\""); rest_.remove_prefix(1)) {
      const bool escaped = absl::ConsumePrefix(&rest_, "\\");
      if (rest_.empty()) return Unexpected();
      const char c = escaped && rest_[0] == 'v' ? '\v' : rest_[0];
      if (escaped && c == 'x') {
        json += "\\u00";
      } else if (static_cast<uint8_t>(c) < 0x20) {
        absl::StrAppend(&json, "\\u", absl::Hex(c, absl::kZeroPad4));
      } else {
        json.append(escaped && absl::StrContains("bfnrtu\"\\", c) ? "\\" : "").push_back(c);
      }
    }
    return UnquoteJson(json + '"');
  }

  absl::StatusOr<std::string> ParseName() {
    if (Peek() == '"') return ParseString();
    const std::string name(Word());
    if (name.empty()) return Unexpected();
    rest_.remove_prefix(name.size());
    return name;
  }

  ParsedNode ParseNumber() {
    const absl::string_view from = rest_;
    const auto skip = [this](absl::string_view set, size_t most) {
      const size_t count = std::min({rest_.find_first_not_of(set), rest_.size(), most});
      rest_.remove_prefix(count);
      return count > 0;
    };
    constexpr absl::string_view kDigits = "0123456789";
    if (!skip("0", 1)) skip(kDigits, SIZE_MAX);
    if (skip(".", 1)) skip(kDigits, SIZE_MAX);
    if (skip("eE", 1)) {
      skip("+-", 1);
      skip(kDigits, SIZE_MAX);
    }
    const absl::StatusOr<Decimal> number =
        Decimal::FromText(from.substr(0, from.size() - rest_.size()));
    if (!number.ok() || !Word().empty()) return Unexpected();
    return PathNode{PathKind::kLiteral, JsonbNumber(*number)};
  }

  // --- Expressions and predicates ---

  // Bounds the size of the tree, and so the depth of all recursion over it.
  absl::Status CountNode() {
    constexpr int kNodesMax = 500;
    return ++nodes_ <= kNodesMax
               ? absl::OkStatus()
               : SqlError(sqlstate::kStatementTooComplex, "jsonpath is too complex");
  }

  // Checks that the operands are predicates, or expressions, as `kind` demands.
  ParsedNode Combine(PathKind kind, absl::string_view text, std::vector<PathNode> operands) const {
    const bool of_predicates = kind == PathKind::kLogical || kind == PathKind::kNot ||
                               kind == PathKind::kIsUnknown || kind == PathKind::kFilter;
    for (const PathNode& operand : operands) {
      if ((operand.is_predicate() && operand.steps.empty()) != of_predicates) return Unexpected();
    }
    return PathNode{kind, std::string(text), std::move(operands)};
  }

  ParsedNode ParseOperators(int priority_min) {
    ASSIGN_OR_RETURN(PathNode left, ParseUnary());
    while (true) {
      const auto* const found = absl::c_find_if(kPathOperators, [&](const auto& entry) {
        return entry.second >= priority_min && Take(entry.first);
      });
      if (found != std::end(kPathOperators)) {
        const auto [name, priority] = *found;
        const PathKind kind = priority < kComparisonPriority    ? PathKind::kLogical
                              : priority == kComparisonPriority ? PathKind::kComparison
                                                                : PathKind::kArithmetic;
        ASSIGN_OR_RETURN(const PathNode right, ParseOperators(priority + 1));
        ASSIGN_OR_RETURN(left, Combine(kind, name == "<>" ? "!=" : name, {left, right}));
      } else if (priority_min <= kComparisonPriority && TakeWord("starts")) {
        if (!TakeWord("with") || (Peek() != '"' && Peek() != '$')) return Unexpected();
        ASSIGN_OR_RETURN(const PathNode prefix, ParsePrimary());
        ASSIGN_OR_RETURN(left, Combine(PathKind::kComparison, "starts with", {left, prefix}));
      } else if (priority_min <= kComparisonPriority && TakeWord("like_regex")) {
        ASSIGN_OR_RETURN(left, ParseLikeRegex(left));
      } else {
        return left;
      }
    }
  }

  ParsedNode ParseLikeRegex(const PathNode& text) {
    ASSIGN_OR_RETURN(const std::string pattern, ParseString());
    ASSIGN_OR_RETURN(const std::string written, TakeWord("flag") ? ParseString() : std::string());
    std::string flags = "ismxq";
    if (written.find_first_not_of(flags) != std::string::npos) return Unexpected();
    std::erase_if(flags, [&written](char flag) { return !absl::StrContains(written, flag); });
    if (flags.ends_with('x')) return NotSupported("the XQuery \"x\" flag");
    return Combine(PathKind::kLikeRegex, flags, {text, {PathKind::kLiteral, JsonbString(pattern)}});
  }

  ParsedNode ParseUnary() {
    RETURN_IF_ERROR(CountNode());
    for (const absl::string_view sign : {"!", "+", "-"}) {
      if (!Take(sign)) continue;
      ASSIGN_OR_RETURN(PathNode operand, ParseUnary());
      if (sign == "!") return Combine(PathKind::kNot, sign, {operand});
      if (!IsBareNumber(operand)) return Combine(PathKind::kSign, sign, {operand});
      if (sign == "-") operand.text = JsonbNumber(Jsonb(operand.text).number().Negated());
      return operand;
    }
    ASSIGN_OR_RETURN(PathNode node, ParsePrimary());
    while (absl::StrContains(".[?", Peek())) {
      RETURN_IF_ERROR(CountNode());
      ASSIGN_OR_RETURN(node.steps.emplace_back(), ParseStep());
    }
    return node;
  }

  ParsedNode ParseParenthesized() {
    RETURN_IF_ERROR(Expect("("));
    ASSIGN_OR_RETURN(PathNode node, ParseOperators(0));
    RETURN_IF_ERROR(Expect(")"));
    return node;
  }

  ParsedNode ParsePrimary() {
    if (const bool exists = TakeWord("exists"); exists || Peek() == '(') {
      ASSIGN_OR_RETURN(PathNode inner, ParseParenthesized());
      if (exists) return Combine(PathKind::kExists, "", {inner});
      if (!TakeWord("is")) return inner;
      return TakeWord("unknown") ? Combine(PathKind::kIsUnknown, "", {inner}) : Unexpected();
    }
    if (Take("$")) {
      if (Word().empty() && !absl::StartsWith(rest_, "\"")) return PathNode{PathKind::kRoot, "$"};
      ASSIGN_OR_RETURN(std::string name, ParseName());
      return PathNode{PathKind::kVariable, std::move(name)};
    }
    if (Take("@")) {
      if (open_filters_ > 0) return PathNode{PathKind::kCurrent, "@"};
      return SqlError(sqlstate::kSyntaxError, "@ is not allowed in root expressions");
    }
    if (TakeWord("last")) {
      if (open_subscripts_ > 0) return PathNode{PathKind::kLast, "last"};
      return SqlError(sqlstate::kSyntaxError, "LAST is allowed only in array subscripts");
    }
    if (TakeWord("null")) return PathNode{PathKind::kLiteral, JsonbNull()};
    if (TakeWord("true")) return PathNode{PathKind::kLiteral, JsonbBoolean(true)};
    if (TakeWord("false")) return PathNode{PathKind::kLiteral, JsonbBoolean(false)};
    if (Peek() != '"') return ParseNumber();
    ASSIGN_OR_RETURN(const std::string text, ParseString());
    return PathNode{PathKind::kLiteral, JsonbString(text)};
  }

  // --- Accessors ---

  ParsedNode ParseStep() {
    if (Take("[")) return ParseSubscripts();
    if (Take("?")) {
      ++open_filters_;
      ASSIGN_OR_RETURN(const PathNode condition, ParseParenthesized());
      --open_filters_;
      return Combine(PathKind::kFilter, "", {condition});
    }
    RETURN_IF_ERROR(Expect("."));
    if (Take("**")) return ParseLevels();
    if (Take("*")) return PathNode{PathKind::kAnyMember, ".*"};
    if (absl::ascii_isdigit(Peek())) return Unexpected();
    ASSIGN_OR_RETURN(std::string name, ParseName());
    if (!Take("(")) return PathNode{PathKind::kMember, std::move(name)};
    absl::AsciiStrToLower(&name);
    std::vector<PathNode> arguments;
    if (name == "datetime" && Peek() == '"') {
      ASSIGN_OR_RETURN(arguments.emplace_back(), ParsePrimary());
    }
    if (!absl::c_linear_search(kPathMethods, name) || !Take(")")) return Unexpected();
    return PathNode{PathKind::kMethod, std::move(name), std::move(arguments)};
  }

  ParsedNode ParseSubscripts() {
    if (Take("*")) return Take("]") ? Combine(PathKind::kAnyElement, "[*]", {}) : Unexpected();
    PathNode node{PathKind::kElements};
    ++open_subscripts_;
    do {
      std::vector<PathNode> bounds;
      do {
        ASSIGN_OR_RETURN(bounds.emplace_back(), ParseOperators(0));
      } while (bounds.size() == 1 && TakeWord("to"));
      ASSIGN_OR_RETURN(node.operands.emplace_back(),
                       Combine(PathKind::kSubscript, "", std::move(bounds)));
    } while (Take(","));
    --open_subscripts_;
    RETURN_IF_ERROR(Expect("]"));
    return node;
  }

  absl::StatusOr<uint32_t> ParseLevel() {
    uint32_t level = PathNode::kLastLevel;
    if (TakeWord("last") || (absl::SimpleAtoi(Word(), &level) && Take(Word()))) return level;
    return Unexpected();
  }

  ParsedNode ParseLevels() {
    PathNode node{PathKind::kDescendants};
    if (!Take("{")) return node;
    ASSIGN_OR_RETURN(node.first_level, ParseLevel());
    ASSIGN_OR_RETURN(node.last_level, TakeWord("to") ? ParseLevel() : node.first_level);
    RETURN_IF_ERROR(Expect("}"));
    return node;
  }

  absl::string_view rest_;
  int nodes_ = 0;
  int open_filters_ = 0;
  int open_subscripts_ = 0;
};

// --- Text ---

// Returns nullopt for a node that is not an operator.
std::optional<int> PriorityOf(const PathNode& node) {
  if (node.kind == PathKind::kSign) return kSignPriority;
  if (node.kind == PathKind::kLikeRegex) return kSignPriority + 1;
  if (node.kind == PathKind::kComparison) return kComparisonPriority;
  if (node.kind != PathKind::kArithmetic && node.kind != PathKind::kLogical) return std::nullopt;
  return absl::c_find_if(kPathOperators,
                         [&node](const auto& entry) { return entry.first == node.text; })
      ->second;
}

// An operator is parenthesized unless its priority is above `outer`.
std::string PathNodeText(const PathNode& node, int outer = -1);

std::string LevelsText(const PathNode& node) {
  const auto level = [](uint32_t number) {
    return number == PathNode::kLastLevel ? "last" : absl::StrCat(number);
  };
  if (node.first_level == 0 && node.last_level == PathNode::kLastLevel) return "";
  if (node.first_level == node.last_level) return absl::StrCat("{", level(node.first_level), "}");
  return absl::StrCat("{", level(node.first_level), " to ", level(node.last_level), "}");
}

std::string TextWithoutSteps(const PathNode& node) {
  const auto quoted = [&node] { return JsonbText(Jsonb(JsonbString(node.text))); };
  const auto operands = [&node](absl::string_view separator = "") {
    return absl::StrJoin(node.operands, separator,
                         [&node](std::string* out, const PathNode& operand) {
                           out->append(PathNodeText(operand, PriorityOf(node).value_or(-1)));
                         });
  };
  switch (node.kind) {
    case PathKind::kVariable:
      return "$" + quoted();
    case PathKind::kLiteral:
      return JsonbText(Jsonb(node.text));
    case PathKind::kArithmetic:
    case PathKind::kComparison:
    case PathKind::kLogical:
      return operands(" " + node.text + " ");
    case PathKind::kMember:
      return "." + quoted();
    case PathKind::kElements:
      return "[" + operands(",") + "]";
    case PathKind::kSubscript:
      return operands(" to ");
    case PathKind::kDescendants:
      return ".**" + LevelsText(node);
    case PathKind::kFilter:
      return "?(" + operands() + ")";
    case PathKind::kMethod:
      return "." + node.text + "(" + operands() + ")";
    case PathKind::kNot:
      return "!(" + operands() + ")";
    case PathKind::kIsUnknown:
      return "(" + operands() + ") is unknown";
    case PathKind::kExists:
      return "exists (" + operands() + ")";
    case PathKind::kLikeRegex:
      return operands(" like_regex ") + (node.text.empty() ? "" : " flag " + quoted());
    default:
      return node.text + operands();
  }
}

std::string PathNodeText(const PathNode& node, int outer) {
  const std::optional<int> priority = PriorityOf(node);
  const bool parenthesized =
      node.steps.empty() ? priority && *priority <= outer
                         : priority || node.is_predicate() || IsBareNumber({node.kind, node.text});
  std::string text = TextWithoutSteps(node);
  if (parenthesized) text = "(" + text + ")";
  for (const PathNode& step : node.steps) text += PathNodeText(step);
  return text;
}

}  // namespace

absl::StatusOr<JsonPath> ParseJsonPath(absl::string_view text) {
  RETURN_IF_ERROR(CheckText(text));
  return PathParser(text).Parse();
}

std::string JsonPathText(const JsonPath& path) {
  return (path.strict ? "strict " : "") + PathNodeText(path.root, INT32_MAX);
}

}  // namespace sql
