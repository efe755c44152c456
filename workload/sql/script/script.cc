#include "workload/sql/script/script.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"

namespace workload::script {
namespace {

// Removes the first `length` bytes of `text` and the spaces after them, and returns those bytes.
std::string TakePrefix(absl::string_view* text, size_t length) {
  std::string prefix(text->substr(0, length));
  *text = absl::StripAsciiWhitespace(text->substr(prefix.size()));
  return prefix;
}

std::string TakeWord(absl::string_view* text) {
  return TakePrefix(text, text->find_first_of(" \t"));
}

absl::Status CheckVariableName(absl::string_view name) {
  if (!name.empty() && NameLength(name) == name.size()) return absl::OkStatus();
  return absl::InvalidArgumentError(absl::StrCat("'", name, "' cannot be the name of a variable"));
}

}  // namespace

absl::Status ErrorAt(absl::string_view place, absl::string_view message) {
  return absl::InvalidArgumentError(absl::StrCat(place, ": ", message));
}

Command& ScriptBuilder::Add(Command::Kind kind) {
  return commands_.emplace_back(Command{.kind = kind, .place = place_});
}

void ScriptBuilder::AddSql(const std::string& place, const std::string& text) {
  place_ = place;
  Add(pipeline_ ? Command::Kind::kQueue : Command::Kind::kSql).text = text;
  after_sql_ = true;
}

absl::Status ScriptBuilder::AddMeta(const std::string& place, absl::string_view line) {
  place_ = place;
  const std::string name = absl::AsciiStrToLower(TakeWord(&line));
  const absl::Status added = AddCommand(name, line);
  after_sql_ = false;
  return added.ok() ? added : ErrorAt(place, added.message());
}

absl::Status ScriptBuilder::AddCommand(const std::string& name, absl::string_view rest) {
  const bool pipes = name == "startpipeline" || name == "endpipeline";
  if ((pipes || name == "else" || name == "endif") && !rest.empty())
    return absl::InvalidArgumentError("\\" + name + " takes no argument");
  if (name == "if" || name == "elif" || name == "else" || name == "endif")
    return AddBranch(name, rest);
  if (name == "gset") return KeepResults(Command::Keep::kOnlyRow, rest);
  if (name == "aset") return KeepResults(Command::Keep::kLastRows, rest);
  if (name == "sleep") return AddSleep(rest);
  if (pipes) {
    if (pipeline_.has_value() != (name == "endpipeline"))
      return absl::InvalidArgumentError(pipeline_ ? "a pipeline is already open"
                                                  : "no pipeline is open");
    if (pipeline_) Add(Command::Kind::kSql);
    pipeline_ = pipeline_ ? std::nullopt : std::optional(place_);
    return absl::OkStatus();
  }
  if (name != "set" && name != "setshell" && name != "shell")
    return absl::InvalidArgumentError("pgbench 15 has no command \\" + name);
  Command& command = Add(name == "set" ? Command::Kind::kSet : Command::Kind::kShell);
  if (name != "shell") {
    command.name = TakeWord(&rest);
    RETURN_IF_ERROR(CheckVariableName(command.name));
  }
  if (rest.empty()) return absl::InvalidArgumentError("\\" + name + " lacks an argument");
  command.text = std::string(rest);
  if (name == "set") {
    ASSIGN_OR_RETURN(command.expression, ParseExpression(rest));
  }
  return absl::OkStatus();
}

absl::Status ScriptBuilder::AddBranch(const std::string& name, absl::string_view rest) {
  if (name == "if") open_.push_back({.place = place_});
  if (open_.empty()) return absl::InvalidArgumentError("\\" + name + " has no \\if");
  Conditional& open = open_.back();
  if (name == "elif" || name == "else") {
    if (!open.test) return absl::InvalidArgumentError("\\" + name + " follows \\else");
    open.exits.push_back(commands_.size());
    Add(Command::Kind::kJumpUnless).expression.value = false;
  }
  if (open.test) commands_[*std::exchange(open.test, std::nullopt)].target = commands_.size();
  if (name == "endif") {
    for (const size_t exit : open.exits) commands_[exit].target = commands_.size();
    open_.pop_back();
  } else if (name != "else") {
    open.test = commands_.size();
    ASSIGN_OR_RETURN(Add(Command::Kind::kJumpUnless).expression, ParseExpression(rest));
  }
  return absl::OkStatus();
}

absl::Status ScriptBuilder::AddSleep(absl::string_view rest) {
  using namespace std::chrono_literals;
  const std::string amount = rest.substr(0, 1) == ":"
                                 ? TakeWord(&rest)
                                 : TakePrefix(&rest, rest.find_first_not_of("0123456789"));
  const std::string unit = rest.empty() ? "s" : absl::AsciiStrToLower(rest);
  if (amount.empty() || (unit != "s" && unit != "ms" && unit != "us"))
    return absl::InvalidArgumentError("\\sleep takes an integer or a variable, then us, ms or s");
  Command& command = Add(Command::Kind::kSleep);
  command.unit = unit == "s" ? 1s : unit == "ms" ? 1ms : 1us;
  ASSIGN_OR_RETURN(command.expression, ParseExpression(amount));
  return absl::OkStatus();
}

absl::Status ScriptBuilder::KeepResults(Command::Keep keep, absl::string_view prefix) {
  if (!after_sql_ || pipeline_)
    return absl::InvalidArgumentError("\\gset and \\aset must follow a query outside a pipeline");
  commands_.back().keep = keep;
  commands_.back().name = std::string(prefix);
  return prefix.empty() ? absl::OkStatus() : CheckVariableName(prefix);
}

absl::StatusOr<std::vector<Command>> ScriptBuilder::Finish() {
  if (!open_.empty()) return ErrorAt(open_.back().place, "\\if has no \\endif");
  if (pipeline_) return ErrorAt(*pipeline_, "\\startpipeline has no \\endpipeline");
  return std::move(commands_);
}

}  // namespace workload::script
