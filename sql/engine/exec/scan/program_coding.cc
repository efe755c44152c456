#include "sql/engine/exec/scan/program_coding.h"

#include <cstdint>
#include <utility>
#include <variant>
#include <vector>

#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/resolver/corrected_functions.h"

namespace sql {

using storage::Decoder;

namespace {

// A nesting limit above the depth of any valid statement.
constexpr int kDepthMax = 10'000;

absl::Status Garbage() { return absl::DataLossError("invalid scan program"); }

// --- Functions, encoded as the kind of lookup and the types to look up ---

enum class Source : uint8_t { kNone, kNamed, kCast, kModifier, kOutput, kNamedAndCorrected };

const Function* FindNamed(const std::string& name, bool is_operator,
                          const std::vector<Type>& arguments) {
  for (const Function* const function :
       is_operator ? CoreFunctions().Operators(name) : CoreFunctions().Named("pg_catalog", name)) {
    if (function->arguments == arguments && function->plain() != nullptr) return function;
  }
  return nullptr;
}

Source SourceOf(const Function& function) {
  const std::vector<Type>& arguments = function.arguments;
  if (!function.is_cast) {
    const Function* const named = FindNamed(function.name, function.is_operator, arguments);
    if (named == &function) return Source::kNamed;
    const bool is_copy = named != nullptr && CorrectedCopyOf(named) == &function;
    return is_copy ? Source::kNamedAndCorrected : Source::kNone;
  }
  if (FindCast(arguments[0], function.result).function == &function) return Source::kCast;
  if (ModifierFunction(function.result) == &function) return Source::kModifier;
  return OutputFunction(arguments[0]) == &function ? Source::kOutput : Source::kNone;
}

void AppendFunction(const Function& function, std::string* out) {
  const Source source = SourceOf(function);
  CHECK(source != Source::kNone) << function.name;
  out->push_back(static_cast<char>(source));
  storage::AppendBytes(function.name, out);
  out->push_back(function.is_operator ? 1 : 0);
  AppendType(function.result, out);
  storage::AppendVarint(function.arguments.size(), out);
  for (const Type& argument : function.arguments) AppendType(argument, out);
}

// `given` is the number of arguments that the call has.
absl::StatusOr<const Function*> TakeFunction(Decoder* in, size_t given) {
  const auto source = static_cast<Source>(in->TakeByte());
  const std::string name(in->TakeBytes());
  const bool is_operator = in->TakeByte() != 0;
  const Type result = TakeType(in);
  const uint64_t count = in->TakeVarint();
  std::vector<Type> arguments;
  for (uint64_t i = 0; i < count && !in->failed(); ++i) arguments.push_back(TakeType(in));
  if (in->failed()) return Garbage();
  const Function* function = nullptr;
  if (source == Source::kNamed) function = FindNamed(name, is_operator, arguments);
  if (source == Source::kNamedAndCorrected) {
    const Function* const named = FindNamed(name, is_operator, arguments);
    if (named != nullptr) function = CorrectedCopyOf(named);
  }
  if (source == Source::kModifier) function = ModifierFunction(result);
  if (!arguments.empty() && source == Source::kCast) {
    function = FindCast(arguments[0], result).function;
  }
  if (!arguments.empty() && source == Source::kOutput) function = OutputFunction(arguments[0]);
  if (function == nullptr || function->arguments.size() != count) return Garbage();
  if (function->variadic ? given + 1 < count : given != count) return Garbage();
  return function;
}

// --- Expressions, encoded as each node's own fields followed by its children ---

struct NodeWriter {
  std::string* out;

  void operator()(const Constant& node) const { AppendDatum(node.value, out); }
  void operator()(const ColumnRef& node) const { storage::AppendVarint(node.slot, out); }
  void operator()(const Call& node) const { AppendFunction(*node.function, out); }
  void operator()(const InExpression& node) const { AppendFunction(*node.equal, out); }
  void operator()(const ArrayComparisonExpression& node) const {
    AppendFunction(*node.function, out);
    out->push_back(node.all ? 1 : 0);
  }
  template <typename Other>
  void operator()(const Other&) const {}
};

// Decodes a node with variant index `kind`, with `parts` placeholders for its children.
absl::StatusOr<Expression::Node> TakeNode(uint8_t kind, size_t parts, Decoder* in) {
  const std::vector<ExpressionPtr> places(parts);
  const auto is = [kind]<typename T>(const T& node) {
    return Expression::Node(node).index() == kind;
  };
  if (is(Constant{})) {
    ASSIGN_OR_RETURN(Datum value, TakeDatum(in));
    return Constant{std::move(value)};
  }
  if (is(ColumnRef{})) return ColumnRef{.slot = in->TakeVarint()};
  if (is(Call{})) {
    ASSIGN_OR_RETURN(const Function* const function, TakeFunction(in, parts));
    return Call{function, places};
  }
  if (is(AndExpression{})) return AndExpression{places};
  if (is(OrExpression{})) return OrExpression{places};
  if (is(CoalesceExpression{})) return CoalesceExpression{places};
  if (is(ArrayExpression{})) return ArrayExpression{places};
  if (is(NotExpression{}) && parts == 1) return NotExpression{};
  if (is(IsNullExpression{}) && parts == 1) return IsNullExpression{};
  if (is(InExpression{}) && parts >= 1) {
    ASSIGN_OR_RETURN(const Function* const equal, TakeFunction(in, 2));
    return InExpression{
        .equal = equal, .operand = {}, .values = std::vector<ExpressionPtr>(parts - 1)};
  }
  if (is(ArrayComparisonExpression{}) && parts == 2) {
    ASSIGN_OR_RETURN(const Function* const function, TakeFunction(in, 2));
    return ArrayComparisonExpression{
        .function = function, .all = in->TakeByte() != 0, .operand = {}, .array = {}};
  }
  if (is(CaseExpression{}) && parts % 2 == 1) {
    return CaseExpression{.whens = std::vector<std::pair<ExpressionPtr, ExpressionPtr>>(parts / 2),
                          .otherwise = {}};
  }
  return Garbage();
}

absl::StatusOr<ExpressionPtr> Take(Decoder* in, int depth) {
  const Type type = TakeType(in);
  const auto position = static_cast<int>(in->TakeFixed32());
  const uint8_t kind = in->TakeByte();
  const uint64_t count = in->TakeVarint();
  if (in->failed() || depth > kDepthMax || count > in->rest().size()) return Garbage();
  ASSIGN_OR_RETURN(Expression::Node node, TakeNode(kind, count, in));
  std::vector<ExpressionPtr> parts;
  parts.reserve(count);
  for (uint64_t i = 0; i < count; ++i) {
    ASSIGN_OR_RETURN(ExpressionPtr part, Take(in, depth + 1));
    parts.push_back(std::move(part));
  }
  if (in->failed()) return Garbage();
  return WithParts({.type = type, .node = std::move(node), .position = position}, std::move(parts));
}

struct PortableNode {
  static bool IsPortableFunction(const Function& function) {
    return function.volatility == Volatility::kImmutable && SourceOf(function) != Source::kNone &&
           function.since == runtime::kOldestLevel;
  }

  bool operator()(const ParameterRef&) const { return false; }
  bool operator()(const VariableRef&) const { return false; }
  bool operator()(const LetExpression&) const { return false; }
  bool operator()(const SubqueryExpression&) const { return false; }
  bool operator()(const Call& node) const { return IsPortableFunction(*node.function); }
  bool operator()(const InExpression& node) const { return IsPortableFunction(*node.equal); }
  bool operator()(const ArrayComparisonExpression& node) const {
    return IsPortableFunction(*node.function);
  }
  template <typename Other>
  bool operator()(const Other&) const {
    return true;
  }
};

}  // namespace

bool IsPortable(const Expression& expression) {
  return !AnyPart(expression, [](const Expression& part) {
    return SinceOf(part.type.id) > runtime::kOldestLevel || !std::visit(PortableNode{}, part.node);
  });
}

void AppendExpression(const Expression& expression, std::string* out) {
  const std::vector<ExpressionPtr> parts = PartsOf(expression);
  AppendType(expression.type, out);
  storage::AppendFixed32(static_cast<uint32_t>(expression.position), out);
  out->push_back(static_cast<char>(expression.node.index()));
  storage::AppendVarint(parts.size(), out);
  std::visit(NodeWriter{out}, expression.node);
  for (const ExpressionPtr& part : parts) AppendExpression(*part, out);
}

absl::StatusOr<ExpressionPtr> TakeExpression(Decoder* in) { return Take(in, 0); }

}  // namespace sql
