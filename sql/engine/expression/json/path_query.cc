// Evaluates SQL/JSON paths: jsonb_path_query() and its relatives, and the operators @? and @@.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/json/object_ids.h"
#include "sql/engine/expression/json/path_item.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/jsonpath.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

using PathItems = std::vector<PathItem>;

// Data errors make a predicate unknown, and the argument `silent` hides them.
absl::Status WithoutDataError(const absl::Status& status) {
  return status.ok() || absl::StartsWith(ReportOf(status).sqlstate, "22") ? absl::OkStatus()
                                                                          : status;
}

class PathEvaluator {
 public:
  // A function's variables count as a document even if the call omits them. An operator has none.
  PathEvaluator(const JsonPath& path, Jsonb root, Jsonb variables, const TimeZone* zone,
                bool is_operator)
      : path_(path),
        root_ids_(root, 0),
        variable_ids_(variables, 1),
        root_{.json = root, .ids = &root_ids_},
        variables_(variables),
        zone_(zone),
        lax_(!path.strict),
        documents_(is_operator ? 1 : 2) {}

  // After an error, `out` has the items that were found before it.
  absl::Status Run(bool only_existence, PathItems* out) {
    return Collect(
        path_.root,
        {.current = &root_, .tolerant = lax_, .probed = only_existence ? &path_.root : nullptr},
        out);
  }

 private:
  using Kind = PathNode::Kind;
  using Steps = absl::Span<const PathNode>;
  using Sink = absl::FunctionRef<absl::Status(const PathItem&)>;

  struct Scope {
    const PathItem* current = nullptr;  // The value of @.
    int64_t last = 0;                   // The last index of the innermost subscripted array.
    bool tolerant = false;              // Whether an accessor that does not fit yields nothing.
    const PathNode* probed = nullptr;   // The node that is only tested for having an item.
  };

  static absl::Status Mismatch(Scope scope, const char* state, absl::string_view message) {
    return scope.tolerant ? absl::OkStatus() : SqlError(state, message);
  }
  static PathItem NumberItem(const Decimal& number) {
    return PathItem::Computed(JsonbNumber(number));
  }
  static absl::Status EachPart(const PathItem& container, Sink sink) {
    for (size_t i = 0; i < container.json.size(); ++i)
      RETURN_IF_ERROR(sink(container.Part(container.json.value(i))));
    return absl::OkStatus();
  }
  // In lax mode, an array stands for its elements.
  absl::Status Unwrap(const PathItem& item, Sink sink) const {
    return lax_ && item.json.is_array() ? EachPart(item, sink) : sink(item);
  }

  // --- Expressions ---

  absl::Status Collect(const PathNode& node, Scope scope, PathItems* out, bool unwrap = false) {
    size_t bytes = 0;
    const auto keep = [&](const PathItem& item) {
      out->push_back(item);
      return CheckValueBytes(bytes += sizeof(item) + (item.owner ? item.owner->size() : 0));
    };
    return Produce(node, scope, [&](const PathItem& start) {
      return Walk(node.steps, start, scope,
                  [&](const PathItem& item) { return unwrap ? Unwrap(item, keep) : keep(item); });
    });
  }

  // Yields the items of a node, before its steps.
  absl::Status Produce(const PathNode& node, Scope scope, Sink sink) {
    switch (node.kind) {
      case Kind::kRoot:
        return sink(root_);
      case Kind::kCurrent:
        return sink(*scope.current);
      case Kind::kLast:
        return sink(NumberItem(Decimal(scope.last)));
      case Kind::kLiteral:
        return sink({Jsonb(node.text)});
      case Kind::kVariable:
        if (const std::optional<Jsonb> value = variables_.Find(node.text))
          return sink({.json = *value, .ids = &variable_ids_});
        return SqlError(sqlstate::kUndefinedObject,
                        absl::StrCat("could not find jsonpath variable \"", node.text, "\""));
      case Kind::kSign:
        return ApplySign(node, scope, sink);
      case Kind::kArithmetic: {
        ASSIGN_OR_RETURN(const Decimal result, Calculate(node, scope));
        return sink(NumberItem(result));
      }
      default: {
        ASSIGN_OR_RETURN(const PathTruth truth, Test(node, scope));
        return sink(PathItem::Computed(truth ? JsonbBoolean(*truth) : JsonbNull()));
      }
    }
  }

  absl::Status ApplySign(const PathNode& node, Scope scope, Sink sink) {
    PathItems items;
    RETURN_IF_ERROR(Collect(node.operands[0], scope, &items, /*unwrap=*/true));
    for (const PathItem& item : items) {
      if (!item.is_number() && lax_ && scope.probed == &node && node.steps.empty()) continue;
      if (!item.is_number())
        return SqlError("2203B", absl::StrCat("operand of unary jsonpath operator ", node.text,
                                              " is not a numeric value"));
      RETURN_IF_ERROR(sink(node.text == "-" ? NumberItem(item.json.number().Negated()) : item));
    }
    return absl::OkStatus();
  }

  static bool IsOneNumber(const PathItems& items) {
    return items.size() == 1 && items[0].is_number();
  }

  absl::StatusOr<Decimal> Calculate(const PathNode& node, Scope scope) {
    PathItems left, right;
    RETURN_IF_ERROR(Collect(node.operands[0], scope, &left, /*unwrap=*/true));
    RETURN_IF_ERROR(Collect(node.operands[1], scope, &right, /*unwrap=*/true));
    if (!IsOneNumber(left) || !IsOneNumber(right)) {
      return SqlError("22038", absl::StrCat(IsOneNumber(left) ? "right" : "left",
                                            " operand of jsonpath operator ", node.text,
                                            " is not a single numeric value"));
    }
    const Decimal a = left[0].json.number(), b = right[0].json.number();
    if (node.text == "+") return Decimal::Add(a, b);
    if (node.text == "-") return Decimal::Subtract(a, b);
    if (node.text == "*") return Decimal::Multiply(a, b);
    return node.text == "/" ? Decimal::Divide(a, b) : Decimal::Remainder(a, b);
  }

  // --- Accessors ---

  absl::Status Walk(Steps steps, const PathItem& item, Scope scope, Sink sink) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (steps.empty()) return sink(item);
    const PathNode& step = steps[0];
    if (step.kind == Kind::kDescendants) scope.tolerant = true;
    const auto next = [&](const PathItem& found) {
      return Walk(steps.subspan(1), found, scope, sink);
    };
    if (step.kind == Kind::kDescendants) return Descend(step, item, 0, next);
    const bool is_method = step.kind == Kind::kMethod;
    if (is_method && step.text == "type") return Access(step, item, scope, next);
    if (step.kind == Kind::kAnyElement || step.kind == Kind::kElements ||
        (is_method && step.text == "size")) {
      return AccessArray(step, item, scope, next);
    }
    return Unwrap(item, [&](const PathItem& each) { return Access(step, each, scope, next); });
  }

  absl::Status Access(const PathNode& step, const PathItem& item, Scope scope, Sink sink) {
    if (step.kind == Kind::kMember) {
      if (const std::optional<Jsonb> value = item.json.Find(step.text))
        return sink(item.Part(*value));
      return Mismatch(scope, "2203A",
                      item.json.is_object()
                          ? absl::StrCat("JSON object does not contain key \"", step.text, "\"")
                          : "jsonpath member accessor can only be applied to an object");
    }
    if (step.kind == Kind::kAnyMember) {
      if (item.json.is_object()) return EachPart(item, sink);
      return Mismatch(scope, "2203C",
                      "jsonpath wildcard member accessor can only be applied to an object");
    }
    if (step.kind == Kind::kFilter) {
      scope.current = &item;
      ASSIGN_OR_RETURN(const PathTruth truth, Test(step.operands[0], scope));
      return truth == true ? sink(item) : absl::OkStatus();
    }
    if (step.text == "keyvalue") return EachKeyValue(item, sink);
    ASSIGN_OR_RETURN(const PathItem result,
                     step.operands.empty()
                         ? ApplyItemMethod(step.text, item)
                         : ReadMomentItem(item, Jsonb(step.operands[0].text).text()));
    return sink(result);
  }

  // In lax mode, any other value counts as an array of one element.
  absl::Status AccessArray(const PathNode& step, const PathItem& item, Scope scope, Sink sink) {
    const bool is_array = item.json.is_array();
    if (!is_array && !lax_)
      return Mismatch(scope, "22039", "jsonpath array accessor can only be applied to an array");
    if (step.kind == Kind::kAnyElement) return is_array ? EachPart(item, sink) : sink(item);
    scope.last = is_array ? static_cast<int64_t>(item.json.size()) - 1 : 0;
    if (step.kind == Kind::kMethod) return sink(NumberItem(Decimal(scope.last + 1)));
    for (const PathNode& subscript : step.operands) {
      ASSIGN_OR_RETURN(const int64_t from, IndexOf(subscript.operands[0], scope));
      ASSIGN_OR_RETURN(const int64_t to, subscript.operands.size() > 1
                                             ? IndexOf(subscript.operands[1], scope)
                                             : from);
      if (from < 0 || from > to || to > scope.last)
        RETURN_IF_ERROR(Mismatch(scope, "22033", "jsonpath array subscript is out of bounds"));
      for (int64_t i = std::max<int64_t>(from, 0); i <= std::min(to, scope.last); ++i) {
        RETURN_IF_ERROR(sink(is_array ? item.Part(item.json.value(i)) : item));
      }
    }
    return absl::OkStatus();
  }

  absl::StatusOr<int64_t> IndexOf(const PathNode& node, Scope scope) {
    PathItems items;
    RETURN_IF_ERROR(Collect(node, scope, &items));
    if (!IsOneNumber(items))
      return SqlError("22033", "jsonpath array subscript is not a single numeric value");
    const absl::StatusOr<int64_t> index =
        items[0].json.number().Truncated(0).ToInteger(TypeId::kInteger);
    return index.ok() ? index
                      : SqlError("22033", "jsonpath array subscript is out of integer range");
  }

  absl::Status Descend(const PathNode& step, const PathItem& item, uint32_t level, Sink sink) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const bool wants_leaves = std::min(step.first_level, step.last_level) == PathNode::kLastLevel;
    if (wants_leaves ? level > 0 && item.json.is_scalar() : level >= step.first_level)
      RETURN_IF_ERROR(sink(item));
    if (level == step.last_level) return absl::OkStatus();
    // Filters can nest descents, so their depths add up.
    absl::Status status = CheckJsonDepth(++descended_);
    if (status.ok())
      status = EachPart(item,
                        [&](const PathItem& part) { return Descend(step, part, level + 1, sink); });
    --descended_;
    return status;
  }

  // "id" tells the members of different objects apart.
  absl::Status EachKeyValue(const PathItem& item, Sink sink) {
    if (!item.json.is_object())
      return SqlError("2203C", "jsonpath item method .keyvalue() can only be applied to an object");
    const PathItem id = NumberItem(item.ids->Of(item.json));
    for (size_t i = 0; i < item.json.size(); ++i) {
      JsonbBuilder pair(JsonKind::kObject);
      pair.Add("id", id.json);
      pair.Add("key", Jsonb(JsonbString(item.json.key(i))));
      pair.Add("value", item.json.value(i));
      ASSIGN_OR_RETURN(std::string bytes, std::move(pair).Finish());
      PathItem member = PathItem::Computed(std::move(bytes));
      JsonObjectIds ids(member.json, documents_++);
      member.ids = &ids;
      RETURN_IF_ERROR(sink(member));
    }
    return absl::OkStatus();
  }

  // --- Predicates ---

  absl::StatusOr<PathTruth> Test(const PathNode& node, Scope scope) {
    if (node.kind == Kind::kComparison || node.kind == Kind::kLikeRegex)
      return TestPairs(node, scope);
    if (node.kind == Kind::kExists) {
      scope.probed = node.operands.data();
      PathItems items;
      const absl::Status status = Collect(node.operands[0], scope, &items);
      RETURN_IF_ERROR(WithoutDataError(status));
      return status.ok() || (lax_ && !items.empty()) ? PathTruth(!items.empty()) : std::nullopt;
    }
    ASSIGN_OR_RETURN(const PathTruth first, Test(node.operands[0], scope));
    if (node.kind == Kind::kIsUnknown) return !first.has_value();
    if (node.kind == Kind::kNot) return first ? PathTruth(!*first) : first;
    const bool decisive = node.text == "||";
    if (first == decisive) return first;
    ASSIGN_OR_RETURN(const PathTruth second, Test(node.operands[1], scope));
    return second == !decisive ? first : second;
  }

  // Tests all pairs of items. In lax mode true wins over unknown, and in strict mode it loses.
  absl::StatusOr<PathTruth> TestPairs(const PathNode& node, Scope scope) {
    PathItems left, right;
    absl::Status status = Collect(node.operands[0], scope, &left, /*unwrap=*/true);
    if (status.ok()) status = Collect(node.operands[1], scope, &right, node.text != "starts with");
    RETURN_IF_ERROR(WithoutDataError(status));
    if (!status.ok()) return std::nullopt;
    PathTruth result = false;
    for (const PathItem& a : left) {
      for (const PathItem& b : right) {
        RETURN_IF_ERROR(runtime::CheckInterrupt());
        ASSIGN_OR_RETURN(const PathTruth truth, node.kind == Kind::kLikeRegex
                                                    ? MatchItem(a, b.json.text(), node.text)
                                                    : CompareItems(node.text, a, b, zone_));
        if (lax_ ? truth == true : !truth.has_value()) return truth;
        if (truth != false) result = truth;
      }
    }
    return result;
  }

  const JsonPath& path_;
  JsonObjectIds root_ids_;
  JsonObjectIds variable_ids_;
  const PathItem root_;
  const Jsonb variables_;
  const TimeZone* const zone_;
  const bool lax_;
  size_t descended_ = 0;
  int64_t documents_;  // It counts the root, the variables and the results of keyvalue().
};

enum class PathResult : uint8_t { kExists, kMatch, kSet, kArray, kFirst };

absl::StatusOr<Datum> ResultOf(PathResult wanted, const PathItems& items, bool silent) {
  const auto to_datum = [](const PathItem& item) { return Datum(std::string(item.json.bytes())); };
  if (wanted == PathResult::kExists) return Datum(!items.empty());
  if (wanted == PathResult::kFirst) return items.empty() ? Datum() : to_datum(items[0]);
  if (wanted == PathResult::kMatch) {
    if (items.size() == 1 && items[0].json.kind() == JsonKind::kBoolean)
      return Datum(items[0].json.boolean());
    if (silent || (items.size() == 1 && items[0].json.kind() == JsonKind::kNull)) return Datum();
    return SqlError("22038", "single boolean result is expected");
  }
  if (wanted == PathResult::kArray) {
    JsonbBuilder array(JsonKind::kArray);
    for (const PathItem& item : items) array.Add(item.json);
    return absl::StatusOr<Datum>(std::move(array).Finish());
  }
  ArrayBuilder rows;
  for (const PathItem& item : items) RETURN_IF_ERROR(rows.Add(to_datum(item)));
  return Datum(rows.Finish());
}

// The optional arguments are the variables and `silent`.
template <PathResult kWanted>
absl::StatusOr<Datum> QueryPath(const Function& self, const Evaluation& in,
                                const std::string& document, const std::string& text,
                                Arguments arguments) {
  const Jsonb variables(arguments.size() > 2 ? arguments[2].text() : absl::string_view());
  if (arguments.size() > 2 && !variables.is_object())
    return SqlError(sqlstate::kInvalidParameter, "\"vars\" argument is not an object");
  const bool silent = self.is_operator || (arguments.size() > 3 && arguments[3].boolean());
  // Only the variants that end in _tz may depend on the session.
  const TimeZone* const zone = self.Has(kStable) ? &ZoneOf(in) : nullptr;
  ASSIGN_OR_RETURN(const JsonPath path, ParseJsonPath(text));
  PathItems items;
  const absl::Status status =
      PathEvaluator(path, Jsonb(document), variables, zone, self.is_operator)
          .Run(kWanted == PathResult::kExists, &items);
  // In lax mode, the first item settles existence, whatever follows it.
  const bool settled = kWanted == PathResult::kExists && !path.strict && !items.empty();
  RETURN_IF_ERROR(silent || settled ? WithoutDataError(status) : status);
  if (kWanted == PathResult::kExists && !settled && !status.ok()) return Datum();
  return ResultOf(kWanted, items, silent);
}

constexpr FunctionEntry kJsonPathFunctions[] = {
    {"@?(jsonb, jsonpath) bool", Wrap<QueryPath<PathResult::kExists>>, 0, runtime::Level::k1,
     &kJsonbPathExistsSupport},
    {"@@(jsonb, jsonpath) bool", Wrap<QueryPath<PathResult::kMatch>>, 0, runtime::Level::k1,
     &kJsonbPathMatchSupport},
    {"jsonb_path_exists(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) bool",
     Wrap<QueryPath<PathResult::kExists>>},
    {"jsonb_path_match(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) bool",
     Wrap<QueryPath<PathResult::kMatch>>},
    {"jsonb_path_query(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) setof "
     "jsonb",
     Wrap<QueryPath<PathResult::kSet>>},
    {"jsonb_path_query_array(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) "
     "jsonb",
     Wrap<QueryPath<PathResult::kArray>>},
    {"jsonb_path_query_first(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) "
     "jsonb",
     Wrap<QueryPath<PathResult::kFirst>>},
    {"jsonb_path_exists_tz(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) bool",
     Wrap<QueryPath<PathResult::kExists>>, kStable},
    {"jsonb_path_match_tz(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) bool",
     Wrap<QueryPath<PathResult::kMatch>>, kStable},
    {"jsonb_path_query_tz(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) setof "
     "jsonb",
     Wrap<QueryPath<PathResult::kSet>>, kStable},
    {"jsonb_path_query_array_tz(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) "
     "jsonb",
     Wrap<QueryPath<PathResult::kArray>>, kStable},
    {"jsonb_path_query_first_tz(target jsonb, path jsonpath, vars jsonb = {}, silent bool = false) "
     "jsonb",
     Wrap<QueryPath<PathResult::kFirst>>, kStable},
};

}  // namespace

FunctionEntries JsonPathFunctions() { return kJsonPathFunctions; }

}  // namespace sql
