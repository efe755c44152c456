#include "cli/shell/variables.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/client/sql_client.h"

namespace cli {
namespace {

struct ControlVariable {
  absl::string_view name;
  absl::string_view choices;  // The first is the default. Empty if the shell lacks the variable.
};

constexpr ControlVariable kControlVariables[] = {
    {"AUTOCOMMIT", "on, off"},
    {"ECHO", "none, queries, all, errors"},
    {"ECHO_HIDDEN", "off, on"},
    {"ON_ERROR_ROLLBACK", "off, on, interactive"},
    {"ON_ERROR_STOP", "off, on"},
    {"QUIET", "off, on"},
    {"VERBOSITY", "default, verbose, terse, sqlstate"},
    {"COMP_KEYWORD_CASE", ""},
    {"FETCH_COUNT", ""},
    {"HIDE_TABLEAM", ""},
    {"HIDE_TOAST_COMPRESSION", ""},
    {"HISTCONTROL", ""},
    {"HISTFILE", ""},
    {"HISTSIZE", ""},
    {"IGNOREEOF", ""},
    {"PROMPT1", ""},
    {"PROMPT2", ""},
    {"PROMPT3", ""},
    {"SHOW_ALL_RESULTS", ""},
    {"SHOW_CONTEXT", ""},
    {"SINGLELINE", ""},
    {"SINGLESTEP", ""},
};

const ControlVariable* FindControl(absl::string_view name) {
  const auto* const found = std::ranges::find(kControlVariables, name, &ControlVariable::name);
  return found == std::end(kControlVariables) ? nullptr : found;
}

bool IsVariablePart(char c) { return absl::ascii_isalnum(c) || c == '_' || (c & 0x80) != 0; }

}  // namespace

absl::StatusOr<bool> ParseSwitch(absl::string_view text, absl::string_view what) {
  const auto starts = [text](absl::string_view word) {
    return !text.empty() && !absl::EqualsIgnoreCase(text, "o") &&
           absl::StartsWithIgnoreCase(word, text);
  };
  if (starts("on") || starts("true") || starts("yes") || text == "1") return true;
  if (starts("off") || starts("false") || starts("no") || text == "0") return false;
  return absl::InvalidArgumentError(absl::StrCat(what, " expects on or off, not \"", text, "\""));
}

Variables::Variables() {
  for (const ControlVariable& control : kControlVariables) Unset(std::string(control.name));
}

absl::Status Variables::Set(const std::string& name, std::string value) {
  if (name.empty() || !std::ranges::all_of(name, IsVariablePart))
    return absl::InvalidArgumentError(absl::StrCat("invalid variable name: \"", name, "\""));
  if (const ControlVariable* const control = FindControl(name)) {
    if (control->choices.empty()) return sql::NotSupported("psql's variable " + name);
    const std::vector<std::string> choices = absl::StrSplit(control->choices, ", ");
    const absl::StatusOr<bool> on = value.empty() ? true : ParseSwitch(value, name);
    const std::string choice = on.ok() ? (*on ? "on" : "off") : absl::AsciiStrToLower(value);
    if (std::ranges::find(choices, choice) == choices.end()) {
      return absl::InvalidArgumentError(
          absl::StrCat(name, " cannot be \"", value, "\"; its values are ", control->choices));
    }
    value = choice;
  }
  values_[name] = std::move(value);
  return absl::OkStatus();
}

void Variables::Unset(const std::string& name) {
  const ControlVariable* const control = FindControl(name);
  if (control == nullptr || control->choices.empty()) {
    values_.erase(name);
  } else {
    values_[name] = std::string(control->choices.substr(0, control->choices.find(',')));
  }
}

std::string Variables::Get(const std::string& name) const {
  const auto found = values_.find(name);
  return found == values_.end() ? "" : found->second;
}

bool Variables::IsControl(absl::string_view name) { return FindControl(name) != nullptr; }

std::optional<VariableUse> Variables::UseAt(absl::string_view text) const {
  absl::string_view rest = text;
  if (!absl::ConsumePrefix(&rest, ":")) return std::nullopt;
  const absl::string_view close = absl::ConsumePrefix(&rest, "'")    ? "'"
                                  : absl::ConsumePrefix(&rest, "\"") ? "\""
                                  : absl::ConsumePrefix(&rest, "{?") ? "}"
                                                                     : "";
  const std::string name(rest.begin(), std::ranges::find_if_not(rest, IsVariablePart));
  rest.remove_prefix(name.size());
  const bool is_set = values_.contains(name);
  if (name.empty() || !absl::ConsumePrefix(&rest, close) || (!is_set && close != "}"))
    return std::nullopt;
  std::string value = Get(name);
  if (close == "}") value = is_set ? "TRUE" : "FALSE";
  if (close == "\"") value = QuotedName(value);
  if (close == "'") {
    // This is how psql writes a literal that has a backslash.
    value = absl::StrCat(absl::StrContains(value, '\\') ? " E" : "",
                         QuotedText(absl::StrReplaceAll(value, {{"\\", "\\\\"}})));
  }
  return VariableUse{text.size() - rest.size(), name, std::move(value), close.empty()};
}

}  // namespace cli
