#include "sql/extensions/ltree/boolean_query.h"

#include <algorithm>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr size_t kBooleanQueryItemsMax = 1 << 20;

struct PrintedQueryItem {
  absl::string_view text;
  size_t left = 0;  // The place of the left operand. The right one comes just before its operator.

  bool is_binary() const { return text == "&" || text == "|"; }
};

std::vector<PrintedQueryItem> ItemsToPrint(absl::string_view query) {
  std::vector<PrintedQueryItem> items;
  std::vector<size_t> operands;
  while (!query.empty()) {
    PrintedQueryItem item{TakeQueryItem(&query)};
    if (item.is_binary()) {
      operands.pop_back();
      item.left = operands.back();
    } else if (item.text != "!") {
      operands.emplace_back();
    }
    operands.back() = items.size();
    items.push_back(item);
  }
  return items;
}

}  // namespace

absl::StatusOr<std::string> ParseBooleanQuery(
    absl::string_view text, absl::StatusOr<std::string> (*parse_word)(absl::string_view)) {
  const auto invalid = [](const char* what) {
    return SqlError(sqlstate::kSyntaxError, absl::StrCat("syntax error: the query lacks ", what));
  };
  std::string query;
  std::string pending;  // A stack of operators and open parentheses.
  size_t items = 0;
  const auto complete = [&](absl::string_view operators) {
    for (; !pending.empty() && absl::StrContains(operators, pending.back()); pending.pop_back())
      query += {pending.back(), ' '};
  };
  bool needs_operand = true;
  while (!(text = absl::StripLeadingAsciiWhitespace(text)).empty()) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const char first = text.front();
    if (first != '(' && first != ')' && ++items > kBooleanQueryItemsMax) {
      return SqlError(sqlstate::kLimitExceeded,
                      absl::StrCat("the query has more than ", kBooleanQueryItemsMax, " items"));
    }
    if (absl::StrContains("&|)", first) == needs_operand)
      return invalid(needs_operand ? "an operand" : "an operator");
    const absl::string_view word = text.substr(0, text.find_first_of("!&|() \t\n\v\f\r"));
    text.remove_prefix(std::max<size_t>(word.size(), 1));
    if (!word.empty()) {
      ASSIGN_OR_RETURN(const std::string spelling, parse_word(word));
      absl::StrAppend(&query, spelling, " ");
    } else if (first == ')') {
      complete("!&|");
      if (pending.empty()) return invalid("an opening parenthesis");
      pending.pop_back();
    } else {
      if (!needs_operand) complete(first == '&' ? "!&" : "!&|");
      pending += first;
    }
    needs_operand = word.empty() && first != ')';
  }
  if (needs_operand) return invalid("an operand");
  complete("!&|");
  if (!pending.empty()) return invalid("a closing parenthesis");
  return query;
}

void AppendBooleanQueryText(absl::string_view query, std::string* out) {
  struct Step {
    const char* literal = nullptr;  // If it is null, the step prints the item.
    size_t item = 0;
  };
  const std::vector<PrintedQueryItem> items = ItemsToPrint(query);
  std::vector<Step> steps = {{.item = items.size() - 1}};
  const auto push = [&steps](size_t item, bool enclosed) {
    if (enclosed) steps.push_back({" )"});
    steps.push_back({.item = item});
    if (enclosed) steps.push_back({"( "});
  };
  while (!steps.empty()) {
    const auto [literal, at] = steps.back();
    steps.pop_back();
    const PrintedQueryItem& item = items[at];
    if (literal != nullptr) {
      out->append(literal);
    } else if (item.is_binary()) {
      push(at - 1, items[at - 1].text == "|");
      steps.push_back({item.text == "&" ? " & " : " | "});
      push(item.left, items[item.left].text == "|");
    } else {
      absl::StrAppend(out, item.text);
      if (item.text == "!") push(at - 1, items[at - 1].is_binary() || items[at - 1].text == "!");
    }
  }
}

void AppendHeldBooleanQuery(const Type&, const Datum& query, const FormatOptions&,
                            std::string* out) {
  AppendBooleanQueryText(query.text(), out);
}

absl::string_view TakeQueryItem(absl::string_view* query) {
  const absl::string_view item = query->substr(0, query->find(' '));
  query->remove_prefix(item.size() + 1);
  return item;
}

absl::StatusOr<bool> EvaluateBooleanQuery(absl::string_view query,
                                          absl::FunctionRef<bool(absl::string_view word)> holds) {
  std::vector<bool> values;
  const auto pop = [&values] {
    const bool value = values.back();
    values.pop_back();
    return value;
  };
  while (!query.empty()) {
    const absl::string_view item = TakeQueryItem(&query);
    if (item == "&" || item == "|") {
      const bool right = pop(), left = pop();
      values.push_back(item == "&" ? left && right : left || right);
    } else {
      values.push_back(item == "!" ? !pop() : holds(item));
    }
    RETURN_IF_ERROR(runtime::CheckInterrupt());
  }
  return pop();
}

}  // namespace sql
