#include "cli/application/logged_transactions.h"

#include <algorithm>
#include <cstddef>
#include <functional>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/import/text_file.h"
#include "sql/engine/syntax/parse.h"
#include "sql/engine/syntax/scanning/lexeme.h"
#include "sql/engine/syntax/trees/statement.h"
#include "workload/sql/script/script.h"

namespace cli {
namespace logged {
namespace {

namespace syntax = sql::syntax;
using syntax::Lexeme;
using Fields = std::map<std::string, std::string>;

// Undoes runtime::AppendLogField(). Returns nothing for a line that is cut short.
std::optional<Fields> FieldsOf(absl::string_view line) {
  Fields fields;
  for (size_t equals = line.find('='); equals != line.npos; equals = line.find('=')) {
    std::string& value = fields[std::string(line.substr(0, equals))];
    line.remove_prefix(equals + 1);
    size_t end = std::min(line.find(' '), line.size());
    if (absl::ConsumePrefix(&line, "\"")) {
      for (end = 0; end < line.size() && line[end] != '"';) end += line[end] == '\\' ? 2 : 1;
      if (end >= line.size() || !absl::CUnescape(line.substr(0, end), &value)) return {};
      ++end;  // The closing quote.
    } else {
      value = std::string(line.substr(0, end));
    }
    line.remove_prefix(std::min(end + 1, line.size()));
  }
  if (!fields.contains("parameters")) return {};  // It is the last field.
  return fields;
}

// Comments and runs of blanks become one blank, or a line break if they have one.
std::vector<Lexeme> LexemesOf(std::string_view text) {
  std::vector<Lexeme> lexemes;
  Lexeme last;
  std::string_view blank;
  while (!text.empty()) {
    const Lexeme lexeme = syntax::FirstLexeme(text, last);
    text.remove_prefix(lexeme.text.size());
    if (lexeme.kind == Lexeme::Kind::kBlank) {
      blank = lexeme.text == "\n" || blank.size() > 1 ? "\n  " : " ";
      continue;
    }
    if (!blank.empty() && !lexemes.empty()) lexemes.push_back({Lexeme::Kind::kBlank, blank});
    blank = {};
    lexemes.push_back(last = lexeme);
  }
  return lexemes;
}

// Reads "$1 = 'a', $2 = NULL".
Fields ParametersOf(const std::string& text) {
  Fields values;
  std::string name;
  for (const Lexeme& lexeme : LexemesOf(text)) {
    if (lexeme.kind == Lexeme::Kind::kParameter) name = lexeme.text;
    if (lexeme.kind == Lexeme::Kind::kString || lexeme.IsWord("null")) values[name] = lexeme.text;
  }
  return values;
}

template <typename... Kinds>
bool IsOneOf(const syntax::Statement& statement) {
  return (std::holds_alternative<Kinds>(statement.node) || ...);
}

// Collects the statements of one session into transactions.
class Session {
 public:
  Session(const std::function<void(LoggedTransaction)>* take, LeftOutTransactions* left_out)
      : take_(take), left_out_(left_out) {}

  // A text outside a block is one transaction, however many statements it has.
  void AddText(Fields* line) {
    database_ = (*line)["database"];
    const auto statements = syntax::Parse((*line)["statement"]);
    if (statements.ok()) {
      const Fields parameters = ParametersOf((*line)["parameters"]);
      for (const syntax::Statement& statement : *statements) Add(statement, parameters);
    } else {
      Spoil("the log hides a secret in them, or their text does not parse");
    }
    if (!in_block_) End();
  }

  // Call it at the end of the log.
  void Abandon() {
    if (in_block_) Spoil("the log does not have their end");
    End();
  }

 private:
  void Add(const syntax::Statement& statement, const Fields& parameters) {
    using enum syntax::TransactionControl::Kind;
    // A script has no prepared statements for a driver to free.
    if (IsOneOf<syntax::Deallocate>(statement)) return;
    const auto* const control = std::get_if<syntax::TransactionControl>(&statement.node);
    if (control != nullptr && (control->kind == kCommit || control->kind == kRollback)) {
      if (control->kind == kRollback && works_) Spoil("the client rolled them back");
      End();
      in_block_ = control->chain;
      return;
    }
    if (control != nullptr && control->kind == kBegin) {
      in_block_ = true;
      has_begin_ = statements_ == 0 || has_begin_;
      if (statements_ > 0) return;
    }
    if (IsOneOf<syntax::SchemaChange, syntax::Maintenance>(statement))
      Spoil("they change or maintain the schema");
    if (IsOneOf<syntax::Copy, syntax::Prepare, syntax::Execute>(statement))
      Spoil("they use COPY, PREPARE or EXECUTE");
    works_ = works_ ||
             IsOneOf<syntax::Select, syntax::Insert, syntax::Update, syntax::Delete, syntax::Merge,
                     syntax::Do, syntax::CallProcedure, syntax::DeclareCursor>(statement);
    Append(statement.text, parameters);
  }

  void Append(const std::string& text, const Fields& parameters) {
    using enum Lexeme::Kind;
    for (const Lexeme& lexeme : LexemesOf(text)) {
      std::string value(lexeme.text);
      if (lexeme.kind == kParameter) {
        const auto found = parameters.find(value);
        if (found == parameters.end()) return Spoil("the log hides their parameters as secrets");
        value = found->second;
      } else if (lexeme.kind != kNumber && lexeme.kind != kString) {
        if (value != ";") open_.pieces.back() += value;
        continue;
      }
      open_.values.push_back(std::move(value));
      open_.pieces.emplace_back();
    }
    open_.pieces.back() += ";\n";
    ++statements_;
  }

  void Spoil(const char* reason) {
    if (flaw_ == nullptr) flaw_ = reason;
  }

  void End() {
    if (!works_ && statements_ > (has_begin_ ? 1 : 0)) Spoil("they touch no rows, as SET does");
    if (flaw_ != nullptr) {
      ++(*left_out_)[flaw_];
    } else if (works_) {
      if (statements_ > 1 && !has_begin_) open_.pieces.front().insert(0, "BEGIN;\n");
      if (statements_ > 1) open_.pieces.back() += "COMMIT;\n";
      open_.database = database_;
      (*take_)(std::move(open_));
    }
    open_ = {};
    statements_ = 0;
    in_block_ = has_begin_ = works_ = false;
    flaw_ = nullptr;
  }

  const std::function<void(LoggedTransaction)>* const take_;
  LeftOutTransactions* const left_out_;
  std::string database_;
  LoggedTransaction open_;
  int statements_ = 0;
  bool in_block_ = false;
  bool has_begin_ = false;
  bool works_ = false;          // Whether a statement may read or write rows.
  const char* flaw_ = nullptr;  // Why the open transaction is left out.
};

}  // namespace
}  // namespace logged

absl::Status ReadLoggedTransactions(const std::string& path,
                                    const std::function<void(LoggedTransaction)>& take,
                                    LeftOutTransactions* left_out) {
  const absl::StatusOr<std::unique_ptr<TextFile>> file = TextFile::Open(path, "");
  if (!file.ok()) return workload::script::ErrorAt(path, file.status().message());
  std::map<std::pair<std::string, std::string>, logged::Session> sessions;
  size_t number = 0;
  for (const absl::string_view line : absl::StrSplit((*file)->text(), '\n')) {
    ++number;
    // A line has its time, its severity and its event before the fields.
    const absl::string_view head = line.substr(0, line.find('='));
    if (absl::EndsWith(head, " log.dropped lines")) {
      return workload::script::ErrorAt(absl::StrCat(path, ":", number),
                                       "the node has dropped lines here, so transactions may be "
                                       "incomplete: use a part of the log without a gap");
    }
    if (!absl::EndsWith(head, " sql.statement user")) continue;
    std::optional<logged::Fields> fields = logged::FieldsOf(line.substr(head.rfind(' ') + 1));
    if (!fields)
      return workload::script::ErrorAt(absl::StrCat(path, ":", number), "the line is cut short");
    sessions.try_emplace({(*fields)["client"], (*fields)["pid"]}, &take, left_out)
        .first->second.AddText(&*fields);
  }
  for (auto& [name, session] : sessions) session.Abandon();
  return absl::OkStatus();
}

}  // namespace cli
