#include "workload/sql/script/expression.h"

#include <algorithm>
#include <limits>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/charconv.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace workload::script {
namespace {

using Kind = Expression::Kind;
using Parsed = absl::StatusOr<Expression>;

// Bounds the recursion of parsing and evaluating.
constexpr int kDepthMax = 200;

enum Precedence : uint8_t { kNone, kOr, kAnd, kNot, kIs, kCompare, kBits, kSum, kProduct, kSign };

Precedence InfixPrecedence(absl::string_view token) {
  static constexpr std::pair<const char*, Precedence> kOperators[] = {
      {" or ", kOr},
      {" and ", kAnd},
      {" is isnull notnull ", kIs},
      {" = <> != < <= > >= ", kCompare},
      {" | # & << >> ", kBits},
      {" + - ", kSum},
      {" * / % ", kProduct}};
  for (const auto& [tokens, precedence] : kOperators) {
    if (absl::StrContains(tokens, absl::StrCat(" ", token, " "))) return precedence;
  }
  return kNone;
}

Expression Call(absl::string_view name, std::vector<Expression> arguments) {
  const Kind kind = name == "and" ? Kind::kAnd : name == "or" ? Kind::kOr : Kind::kCall;
  return {.kind = kind, .function = FindFunction(name), .arguments = std::move(arguments)};
}

size_t TokenLength(absl::string_view text) {
  if (text.empty()) return 0;
  if (text[0] == ':') return 1 + NameLength(text.substr(1));
  if (const size_t name = NameLength(text)) return name;
  if (absl::ascii_isdigit(text[0]) || text[0] == '.') {
    double ignored = 0;
    const char* const end = absl::from_chars(text.begin(), text.end(), ignored).ptr;
    return std::max<size_t>(1, end - text.begin());
  }
  return text.size() > 1 && InfixPrecedence(text.substr(0, 2)) != kNone ? 2 : 1;
}

class Parser {
 public:
  explicit Parser(absl::string_view text) : rest_(text) { Take(); }

  Parsed Whole() {
    ASSIGN_OR_RETURN(Expression whole, Above(kNone, 0));
    RETURN_IF_ERROR(Expect(""));
    return whole;
  }

 private:
  // Returns the present token, and reads the next.
  std::string Take() {
    rest_ = absl::StripLeadingAsciiWhitespace(rest_);
    std::string next(rest_.substr(0, TokenLength(rest_)));
    rest_.remove_prefix(next.size());
    if (!next.starts_with(':')) absl::AsciiStrToLower(&next);
    return std::exchange(token_, std::move(next));
  }
  bool Skip(absl::string_view token) { return token_ == token && Take() == token; }
  absl::Status Expect(absl::string_view token) {
    return Skip(token) ? absl::OkStatus() : Unexpected();
  }
  absl::Status Unexpected() const {
    return absl::InvalidArgumentError(token_.empty()
                                          ? "the expression ends too early"
                                          : "unexpected '" + token_ + "' in the expression");
  }

  // Parses an expression whose operators bind more tightly than `outer`.
  Parsed Above(Precedence outer, int depth) {
    const auto too_deep = [] { return absl::InvalidArgumentError("the expression is too deep"); };
    if (++depth > kDepthMax) return too_deep();
    ASSIGN_OR_RETURN(Expression left, Operand(depth));
    while (InfixPrecedence(token_) > outer) {
      if (++depth > kDepthMax) return too_deep();
      const Precedence precedence = InfixPrecedence(token_);
      if (precedence == kIs) {
        ASSIGN_OR_RETURN(left, Test(std::move(left)));
        continue;
      }
      const std::string name = Take();
      ASSIGN_OR_RETURN(Expression right, Above(precedence, depth));
      left = Call(name, {std::move(left), std::move(right)});
    }
    return left;
  }

  bool AtNamedConstant() const { return token_ == "null" || token_ == "true" || token_ == "false"; }

  Parsed Test(Expression tested) {
    const std::string word = Take();
    const bool negated = word == "notnull" || (word == "is" && Skip("not"));
    if (word == "is" && !AtNamedConstant()) return Unexpected();
    const Value expected = word == "is" ? *ParseValue(Take()) : Value();
    const Expression test = Call("is", {std::move(tested), {.value = expected}});
    return negated ? Call("not", {test}) : test;
  }

  Parsed Operand(int depth) {
    if (Skip("+")) return Above(kSign, depth);
    if (Skip("-")) {
      if (Skip("9223372036854775808"))
        return Expression{.value = std::numeric_limits<int64_t>::min()};
      ASSIGN_OR_RETURN(Expression operand, Above(kSign, depth));
      return Call("-", {{.value = int64_t{0}}, std::move(operand)});
    }
    if (Skip("~")) {
      ASSIGN_OR_RETURN(Expression operand, Above(kBits, depth));
      return Call("#", {{.value = int64_t{-1}}, std::move(operand)});
    }
    if (Skip("not")) {
      ASSIGN_OR_RETURN(Expression operand, Above(kNot, depth));
      return Call("not", {std::move(operand)});
    }
    if (Skip("(")) {
      ASSIGN_OR_RETURN(Expression inner, Above(kNone, depth));
      RETURN_IF_ERROR(Expect(")"));
      return inner;
    }
    if (Skip("case")) return Case(depth);
    if (token_.size() > 1 && token_[0] == ':')
      return Expression{.kind = Kind::kVariable, .value = Take().substr(1)};
    if (AtNamedConstant() || absl::ascii_isdigit(token_[0]) || token_[0] == '.') {
      ASSIGN_OR_RETURN(Value value, ParseValue(Take()));
      return Expression{.value = std::move(value)};
    }
    if (NameLength(token_) == 0 || InfixPrecedence(token_) != kNone) return Unexpected();
    return FunctionCall(depth);
  }

  Parsed Case(int depth) {
    Expression choice{.kind = Kind::kCase};
    do {
      for (const char* word : {"when", "then"}) {
        RETURN_IF_ERROR(Expect(word));
        ASSIGN_OR_RETURN(choice.arguments.emplace_back(), Above(kNone, depth));
      }
    } while (token_ == "when");
    choice.arguments.emplace_back();
    if (Skip("else")) {
      ASSIGN_OR_RETURN(choice.arguments.back(), Above(kNone, depth));
    }
    RETURN_IF_ERROR(Expect("end"));
    return choice;
  }

  Parsed FunctionCall(int depth) {
    const std::string name = Take();
    if (!Skip("("))
      return absl::InvalidArgumentError("unexpected '" + name +
                                        "': a variable starts with a colon");
    Expression call = Call(name, {});
    if (call.function == nullptr)
      return absl::InvalidArgumentError("pgbench has no function " + name + "()");
    while (!Skip(")")) {
      if (!call.arguments.empty()) RETURN_IF_ERROR(Expect(","));
      ASSIGN_OR_RETURN(call.arguments.emplace_back(), Above(kNone, depth));
    }
    const size_t count = call.arguments.size();
    if (count < call.function->arguments_min || count > call.function->arguments_max)
      return absl::InvalidArgumentError("wrong number of arguments for " + name + "()");
    if (call.function->seeded && count < call.function->arguments_max)
      call.arguments.push_back({.kind = Kind::kVariable, .value = "default_seed"});
    return call;
  }

  absl::string_view rest_;
  std::string token_;  // Empty at the end.
};

absl::StatusOr<Value> ValueOf(const std::string& name, const Variables& variables) {
  const auto found = variables.find(name);
  if (found == variables.end()) return absl::InvalidArgumentError(":" + name + " is not set");
  const auto* const text = std::get_if<std::string>(&found->second);
  if (text == nullptr) return found->second;
  absl::StatusOr<Value> value = ParseValue(*text);
  if (value.ok()) return value;
  return absl::InvalidArgumentError(absl::StrCat("in :", name, ", ", value.status().message()));
}

}  // namespace

absl::StatusOr<Expression> ParseExpression(absl::string_view text) { return Parser(text).Whole(); }

absl::StatusOr<Value> Evaluate(const Expression& expression, Scope* scope) {
  const std::vector<Expression>& arguments = expression.arguments;
  switch (expression.kind) {
    case Kind::kConstant:
      return expression.value;
    case Kind::kVariable:
      return ValueOf(ToText(expression.value), scope->variables);
    case Kind::kAnd:
    case Kind::kOr:
      // Unlike in SQL, a NULL on the left decides the result.
      for (const Expression& argument : arguments) {
        ASSIGN_OR_RETURN(Value value, Evaluate(argument, scope));
        if (value == Value()) return value;
        if (IsTrue(value) == (expression.kind == Kind::kOr)) return Value(IsTrue(value));
      }
      return Value(expression.kind == Kind::kAnd);
    case Kind::kCase:
      for (size_t i = 0; i + 1 < arguments.size(); i += 2) {
        ASSIGN_OR_RETURN(const Value condition, Evaluate(arguments[i], scope));
        if (IsTrue(condition)) return Evaluate(arguments[i + 1], scope);
      }
      return Evaluate(arguments.back(), scope);
    case Kind::kCall:
      break;
  }
  std::vector<Value> values;
  for (const Expression& argument : arguments) {
    ASSIGN_OR_RETURN(values.emplace_back(), Evaluate(argument, scope));
  }
  if (expression.function->strict && std::ranges::count(values, Value()) > 0) return Value();
  return expression.function->call(values, scope);
}

}  // namespace workload::script
