#include "cli/shell/command_arguments.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "cli/shell/user_programs.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/error.h"

namespace cli {
namespace {

absl::Status Unterminated() { return absl::InvalidArgumentError("unterminated quoted string"); }

char TakeCharacter(absl::string_view* text) {
  const char c = text->front();
  text->remove_prefix(1);
  return c;
}

// Removes what follows a backslash in single quotes, and returns the character that it stands for.
char TakeEscape(absl::string_view* text) {
  const bool hex = text->size() > 1 && (*text)[0] == 'x' && absl::ascii_isxdigit((*text)[1]);
  if (hex) text->remove_prefix(1);
  const absl::string_view digits = hex ? "0123456789abcdef" : "01234567";
  size_t code = 0;
  int taken = 0;
  for (; taken < (hex ? 2 : 3) && !text->empty(); ++taken) {
    const size_t digit = digits.find(absl::ascii_tolower(text->front()));
    if (digit == absl::string_view::npos) break;
    code = code * digits.size() + digit;
    text->remove_prefix(1);
  }
  if (taken > 0) return static_cast<char>(code);
  const char c = TakeCharacter(text);
  const size_t control = absl::string_view("ntbrf").find(c);
  return control == absl::string_view::npos ? c : "\n\t\b\r\f"[control];
}

// `text` starts after the opening quote.
absl::StatusOr<std::string> TakeSingleQuoted(absl::string_view* text) {
  std::string value;
  while (!text->empty()) {
    const char c = TakeCharacter(text);
    if (c == '\'' && !absl::ConsumePrefix(text, "'")) return value;
    value.push_back(c == '\\' && !text->empty() ? TakeEscape(text) : c);
  }
  return Unterminated();
}

// In a program's command line, :'name' is quoted for the system's shell.
std::string WithVariables(absl::string_view command, const Variables& variables) {
  std::string replaced;
  while (!command.empty()) {
    const std::optional<VariableUse> use = variables.UseAt(command);
    if (use && (use->plain || command[1] == '\'')) {
      replaced += use->plain ? use->value : QuotedForShell(variables.Get(use->name));
      command.remove_prefix(use->length);
    } else {
      replaced.push_back(TakeCharacter(&command));
    }
  }
  return replaced;
}

// Removes a character, a variable or a quoted text, and returns its value.
absl::StatusOr<std::string> TakeArgumentPart(absl::string_view* text, const Variables* variables) {
  if (const auto use = variables != nullptr ? variables->UseAt(*text) : std::nullopt) {
    text->remove_prefix(use->length);
    return use->value;
  }
  const char c = TakeCharacter(text);
  if (c == '\'') return TakeSingleQuoted(text);
  if (c != '"' && c != '`') return std::string(1, c);
  const size_t end = text->find(c);
  if (end == absl::string_view::npos) return Unterminated();
  const absl::string_view quoted = text->substr(0, end);
  text->remove_prefix(end + 1);
  if (c == '"' || variables == nullptr) return absl::StrCat("\"", quoted, "\"");
  ASSIGN_OR_RETURN(const std::string output, OutputOfProgram(WithVariables(quoted, *variables)));
  return std::string(absl::StripSuffix(output, "\n"));
}

// Removes one word from `text`. Quotes and parentheses keep a word together.
absl::string_view TakeCopyWord(absl::string_view* text) {
  *text = absl::StripLeadingAsciiWhitespace(*text);
  size_t end = 0;
  int depth = 0;
  for (char quote = 0; end < text->size();) {
    const char c = (*text)[end];
    if (quote == 0 && depth == 0 && end > 0 &&
        (absl::ascii_isspace(c) || c == '(' || (*text)[end - 1] == ')'))
      break;
    ++end;
    if (quote != 0) {
      if (c == quote) quote = 0;
    } else if (c == '\'' || c == '"') {
      quote = c;
    } else {
      depth += static_cast<int>(c == '(') - static_cast<int>(c == ')');
    }
  }
  const absl::string_view word = text->substr(0, end);
  text->remove_prefix(end);
  return word;
}

std::string UnquotedPath(absl::string_view word) {
  if (word.size() < 2 || word.front() != '\'' || word.back() != '\'') return std::string(word);
  return absl::StrReplaceAll(word.substr(1, word.size() - 2), {{"''", "'"}});
}

}  // namespace

absl::StatusOr<std::vector<std::string>> TakeArguments(absl::string_view* line,
                                                       const Variables* variables,
                                                       bool allows_pipe) {
  std::vector<std::string> arguments;
  while (true) {
    *line = absl::StripLeadingAsciiWhitespace(*line);
    if (line->empty() || absl::ConsumePrefix(line, "\\\\") || line->front() == '\\')
      return arguments;
    std::string& argument = arguments.emplace_back();
    if (allows_pipe && line->front() == '|') argument = std::string(std::exchange(*line, ""));
    while (!line->empty() && !absl::ascii_isspace(line->front()) && line->front() != '\\') {
      ASSIGN_OR_RETURN(const std::string part, TakeArgumentPart(line, variables));
      argument += part;
    }
  }
}

std::string UnquotedName(absl::string_view name, bool folds) {
  std::string plain;
  for (bool quoted = false; !name.empty();) {
    const char c = TakeCharacter(&name);
    if (c == '"' && !(quoted && absl::ConsumePrefix(&name, "\""))) {
      quoted = !quoted;
    } else {
      plain.push_back(folds && !quoted ? absl::ascii_tolower(c) : c);
    }
  }
  return plain;
}

absl::StatusOr<CopyCommand> ParseCopyCommand(absl::string_view arguments) {
  absl::string_view options = arguments;
  std::string direction;
  while (!options.empty() && direction != "from" && direction != "to")
    direction = absl::AsciiStrToLower(TakeCopyWord(&options));
  const absl::string_view head = arguments.substr(0, arguments.size() - options.size());
  const absl::string_view file = TakeCopyWord(&options);
  const std::string keyword = absl::AsciiStrToLower(file);
  if (keyword == "program") return sql::NotSupported("\\copy with PROGRAM");
  if (UnquotedPath(file).empty()) {
    return absl::InvalidArgumentError(
        "write \\copy TABLE FROM FILE [OPTIONS], or \\copy TABLE TO FILE [OPTIONS]");
  }
  const bool from = direction == "from";
  const bool own_stream = keyword == "pstdin" || keyword == "pstdout";
  const bool stream = own_stream || keyword == "stdin" || keyword == "stdout";
  return CopyCommand{.statement = absl::StrCat("COPY ", head, from ? " STDIN" : " STDOUT", options),
                     .from = from,
                     .file = stream ? "" : UnquotedPath(file),
                     .own_stream = own_stream};
}

}  // namespace cli
