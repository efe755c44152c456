#include "sql/syntax/do_block.h"

#include <algorithm>
#include <initializer_list>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/strip.h"
#include "runtime/status_macros.h"
#include "sql/syntax/tokens.h"
#include "sql/types/error.h"

namespace sql::syntax {

namespace {

constexpr std::pair<absl::string_view, const char*> kConditionNames[] = {
    {"others", ""},
    {"feature_not_supported", "0A"},
    {"data_exception", "22"},
    {"string_data_right_truncation", "22001"},
    {"numeric_value_out_of_range", "22003"},
    {"division_by_zero", "22012"},
    {"invalid_parameter_value", "22023"},
    {"invalid_text_representation", "22P02"},
    {"integrity_constraint_violation", "23"},
    {"not_null_violation", "23502"},
    {"foreign_key_violation", "23503"},
    {"unique_violation", "23505"},
    {"check_violation", "23514"},
    {"dependent_objects_still_exist", "2BP01"},
    {"invalid_schema_name", "3F"},
    {"insufficient_privilege", "42501"},
    {"syntax_error", "42601"},
    {"duplicate_column", "42701"},
    {"undefined_column", "42703"},
    {"undefined_object", "42704"},
    {"duplicate_object", "42710"},
    {"wrong_object_type", "42809"},
    {"undefined_function", "42883"},
    {"undefined_table", "42P01"},
    {"duplicate_schema", "42P06"},
    {"duplicate_table", "42P07"},
    {"invalid_table_definition", "42P16"},
    {"raise_exception", "P0001"},
};

class DoParser {
 public:
  DoParser(absl::string_view body, std::vector<SourceToken> tokens)
      : body_(body), tokens_(std::move(tokens)) {}

  absl::StatusOr<DoStep> Whole() {
    if (!Sees({"begin", "declare", "<<"})) return Unexpected();
    ASSIGN_OR_RETURN(DoStep block, Step(0));
    Accept(";");
    if (next_ < tokens_.size()) return Unexpected();
    return block;
  }

 private:
  using Kind = DoStep::Kind;
  using Words = std::initializer_list<absl::string_view>;
  static constexpr int kDepthMax = 50;

  absl::string_view Peek() const {
    if (next_ >= tokens_.size()) return {};
    return body_.substr(tokens_[next_].begin, tokens_[next_].end - tokens_[next_].begin);
  }
  absl::string_view Take() {
    const absl::string_view word = Peek();
    ++next_;
    return word;
  }
  bool Sees(Words words) const {
    return std::ranges::any_of(
        words, [this](absl::string_view word) { return absl::EqualsIgnoreCase(Peek(), word); });
  }
  bool Accept(absl::string_view word) {
    if (!Sees({word})) return false;
    ++next_;
    return true;
  }
  absl::Status Expect(absl::string_view word) {
    return Accept(word) ? absl::OkStatus() : Unexpected();
  }
  absl::Status Unexpected() const {
    if (Peek().empty()) return SqlError(sqlstate::kSyntaxError, "syntax error at end of input");
    return SqlError(sqlstate::kSyntaxError,
                    absl::StrCat("syntax error at or near \"", Peek(), "\""));
  }
  absl::Status Refuse() const {
    return NotSupported(absl::StrCat(absl::AsciiStrToUpper(Peek()), " in a DO block"));
  }

  // Takes the text up to the first of `ends` outside of brackets.
  absl::StatusOr<std::string> TextUntil(Words ends) {
    const size_t first = next_;
    for (int open = 0; open > 0 || !Sees(ends); ++next_) {
      if (Sees({"", ";"})) return Unexpected();
      if (Sees({"(", "["})) ++open;
      if (Sees({")", "]"}) && --open < 0) return Unexpected();
    }
    if (next_ == first) return Unexpected();
    const size_t begin = tokens_[first].begin;
    return std::string(body_.substr(begin, tokens_[next_ - 1].end - begin));
  }

  absl::StatusOr<std::vector<DoStep>> Steps(int depth) {
    if (depth > kDepthMax)
      return SqlError(sqlstate::kStatementTooComplex, "the DO block is nested too deeply");
    std::vector<DoStep> steps;
    while (!Sees({"end", "else", "elsif", "elseif", "exception", "when"})) {
      ASSIGN_OR_RETURN(steps.emplace_back(), Step(depth + 1));
      RETURN_IF_ERROR(Expect(";"));
    }
    return steps;
  }

  absl::StatusOr<DoStep> Step(int depth) {
    if (Sees({"declare", "for", "foreach", "while", "loop", "case", "assert", "get", "<<"}))
      return Refuse();
    if (Accept("begin")) return Block(depth);
    if (Accept("if")) return If(depth);
    if (Accept("raise")) return Raise();
    if (Accept("null")) return DoStep{};
    if (Accept("return")) return DoStep{.kind = Kind::kReturn};
    if (Accept("execute")) {
      ASSIGN_OR_RETURN(const std::string command, TextUntil({";", "into", "using"}));
      if (!Sees({";"})) return Refuse();
      return DoStep{.kind = Kind::kExecute, .sql = "SELECT (SELECT " + command + ")::text"};
    }
    const bool perform = Accept("perform");
    ASSIGN_OR_RETURN(const std::string text,
                     Sees({"select"}) ? TextUntil({";", "into"}) : TextUntil({";"}));
    if (!Sees({";"})) return Refuse();
    return perform ? DoStep{Kind::kPerform, "SELECT " + text} : DoStep{Kind::kSql, text};
  }

  absl::StatusOr<DoStep> Block(int depth) {
    DoStep block;
    ASSIGN_OR_RETURN(block.steps, Steps(depth));
    for (bool more = Accept("exception"); more; more = Sees({"when"})) {
      RETURN_IF_ERROR(Expect("when"));
      DoStep& handler = block.branches.emplace_back(DoStep{.kind = Kind::kBranch});
      do {
        ASSIGN_OR_RETURN(handler.sqlstates.emplace_back(), Condition());
      } while (Accept("or"));
      RETURN_IF_ERROR(Expect("then"));
      ASSIGN_OR_RETURN(handler.steps, Steps(depth));
    }
    RETURN_IF_ERROR(Expect("end"));
    return block;
  }

  absl::StatusOr<std::string> Condition() {
    for (const auto& [name, prefix] : kConditionNames) {
      if (Accept(name)) return prefix;
    }
    if (!Accept("sqlstate")) return Refuse();
    absl::string_view code = Peek();
    if (!absl::ConsumePrefix(&code, "'") || !absl::ConsumeSuffix(&code, "'") || code.size() != 5)
      return Unexpected();
    ++next_;
    return std::string(absl::StripSuffix(code, "000"));
  }

  absl::StatusOr<DoStep> If(int depth) {
    DoStep choice{.kind = Kind::kIf};
    do {
      ASSIGN_OR_RETURN(const std::string condition, TextUntil({"then"}));
      RETURN_IF_ERROR(Expect("then"));
      choice.branches.push_back({Kind::kBranch, "SELECT (SELECT " + condition + ")::boolean"});
      ASSIGN_OR_RETURN(choice.branches.back().steps, Steps(depth));
    } while (Accept("elsif") || Accept("elseif"));
    if (Accept("else")) {
      choice.branches.push_back({Kind::kBranch, "SELECT true"});
      ASSIGN_OR_RETURN(choice.branches.back().steps, Steps(depth));
    }
    RETURN_IF_ERROR(Expect("end"));
    RETURN_IF_ERROR(Expect("if"));
    return choice;
  }

  absl::StatusOr<DoStep> Raise() {
    if (Sees({";"})) return DoStep{.kind = Kind::kRethrow};
    DoStep raise{.kind = Kind::kRaise, .severity = "EXCEPTION"};
    if (Sees({"debug", "log", "info", "notice", "warning", "exception"})) {
      raise.severity = absl::AsciiStrToUpper(Take());
    }
    if (absl::EndsWith(Peek(), "'")) {
      ASSIGN_OR_RETURN(const std::string message, FormattedMessage());
      RETURN_IF_ERROR(AddOption("MESSAGE", message, &raise));
    } else if (!Sees({"using"})) {
      if (Sees({"", ";"})) return Unexpected();
      const std::string name = absl::AsciiStrToLower(Peek());
      ASSIGN_OR_RETURN(const std::string prefix, Condition());
      const std::string condition = name == "sqlstate" ? (prefix + "000").substr(0, 5) : name;
      RETURN_IF_ERROR(AddOption("ERRCODE", "'" + condition + "'", &raise));
    }
    for (bool more = Accept("using"); more; more = Accept(",")) {
      if (!Sees({"errcode", "message", "detail", "hint", "column", "constraint", "datatype",
                 "table", "schema"})) {
        return Unexpected();
      }
      const std::string option = absl::AsciiStrToUpper(Take());
      if (!Accept(":=")) RETURN_IF_ERROR(Expect("="));
      ASSIGN_OR_RETURN(const std::string value, TextUntil({";", ","}));
      RETURN_IF_ERROR(AddOption(option, value, &raise));
    }
    raise.sql = "SELECT ARRAY[" + raise.sql + "]";
    return raise;
  }

  // Returns the expression for the format string of RAISE and its arguments.
  absl::StatusOr<std::string> FormattedMessage() {
    std::string sql = "format(" + absl::StrReplaceAll(Take(), {{"%%", "%%"}, {"%", "%s"}});
    while (Accept(",")) {
      ASSIGN_OR_RETURN(const std::string value, TextUntil({";", ",", "using"}));
      absl::StrAppend(&sql, ", coalesce((", value, ")::text, '<NULL>')");
    }
    return sql + ")";
  }

  static absl::Status AddOption(const std::string& name, const std::string& value, DoStep* raise) {
    if (std::ranges::count(raise->options, name) > 0) {
      return SqlError(sqlstate::kSyntaxError, "RAISE option already specified: " + name);
    }
    absl::StrAppend(&raise->sql, raise->options.empty() ? "(" : ", (", value, ")::text");
    raise->options.push_back(name);
    return absl::OkStatus();
  }

  const absl::string_view body_;
  const std::vector<SourceToken> tokens_;
  size_t next_ = 0;
};

}  // namespace

absl::StatusOr<std::string> SqlstateOfCondition(const std::string& condition) {
  const auto is_code = [](char c) { return absl::ascii_isdigit(c) || absl::ascii_isupper(c); };
  if (condition.size() == 5 && std::ranges::all_of(condition, is_code)) return condition;
  for (const auto& [name, prefix] : kConditionNames) {
    if (name == condition && name != "others") return absl::StrCat(prefix, "000").substr(0, 5);
  }
  return NotSupported(absl::StrCat("the exception condition \"", condition, "\""));
}

absl::StatusOr<DoStep> ParseDoBlock(const std::string& body) {
  ASSIGN_OR_RETURN(std::vector<SourceToken> tokens, Tokenize(body));
  return DoParser(body, std::move(tokens)).Whole();
}

}  // namespace sql::syntax
