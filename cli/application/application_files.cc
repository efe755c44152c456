#include "cli/application/application_files.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "cli/import/text_file.h"
#include "cli/shell/statement_splitter.h"
#include "runtime/base/status_macros.h"

namespace cli {
namespace {

using simulation::UserStatement;
using workload::script::ErrorAt;

std::string LastPathPart(const std::string& path) { return path.substr(path.rfind('/') + 1); }

// Returns `text` from its first token on.
absl::string_view SkipLeadingComments(absl::string_view text) {
  for (int depth = 0; !text.empty();) {
    if (absl::ConsumePrefix(&text, "/*")) {
      ++depth;
    } else if (depth > 0 && absl::ConsumePrefix(&text, "*/")) {
      --depth;
    } else if (depth > 0 || absl::ascii_isspace(text[0])) {
      text.remove_prefix(1);
    } else if (absl::StartsWith(text, "--")) {
      text.remove_prefix(std::min(text.find('\n'), text.size()));
    } else {
      break;
    }
  }
  return text;
}

bool IsCopyFromStdin(absl::string_view text) {
  if (!absl::StartsWithIgnoreCase(text, "copy")) return false;
  const std::vector<std::string> words =
      absl::StrSplit(absl::AsciiStrToLower(text), absl::ByAnyChar(" \t\n()"), absl::SkipEmpty());
  return !std::ranges::search(words, std::vector<std::string>{"from", "stdin"}).empty();
}

// Cuts a file into statements and backslash commands. A command keeps its backslash.
class SqlFileCutter {
 public:
  absl::StatusOr<std::vector<UserStatement>> Cut(const std::string& path,
                                                 const Variables* variables) {
    const absl::StatusOr<std::unique_ptr<TextFile>> opened = TextFile::Open(path, "");
    if (!opened.ok()) return ErrorAt(path, opened.status().message());
    const TextFile* const file = opened->get();
    if (!file->doubt().empty()) absl::FPrintF(stderr, "%s: %s\n", path, file->doubt());
    name_ = LastPathPart(path);
    const bool has_line_feeds = absl::StrContains(file->text(), '\n');
    lines_ = absl::StrSplit(absl::StrReplaceAll(file->text(), {{"\r\n", "\n"}}),
                            has_line_feeds ? '\n' : '\r');
    if (!lines_.empty() && lines_.back().empty()) lines_.pop_back();
    while (read_ < lines_.size()) CutLine(variables);
    if (const char open = splitter_.waits_for(); open != '=' && open != '-') {
      return ErrorAt(Place(first_line_), absl::StrCat("a ",
                                                      open == '('   ? "parenthesis"
                                                      : open == '*' ? "comment"
                                                                    : "quote",
                                                      " in this statement is never closed"));
    }
    EndStatement();
    if (pieces_.empty()) return ErrorAt(path, "the file has no statement");
    return std::move(pieces_);
  }

 private:
  std::string Place(size_t line) const { return absl::StrCat(name_, ":", line); }

  void CutLine(const Variables* variables) {
    absl::string_view line = absl::StripAsciiWhitespace(lines_[read_]);
    if (splitter_.empty() && line.empty()) comment_.clear();
    if (splitter_.empty() && absl::ConsumePrefix(&line, "--"))
      absl::StrAppend(&comment_, " ", line);
    splitter_.Feed(lines_[read_++]);
    while (true) {
      if (splitter_.empty()) first_line_ = read_;
      const StatementSplitter::Found found = splitter_.Next(variables);
      if (found == StatementSplitter::Found::kEndOfLine) return;
      EndStatement();
      if (found == StatementSplitter::Found::kCommand) return TakeCommand();
    }
  }

  void EndStatement() {
    const std::string whole = splitter_.Take();
    const absl::string_view text = absl::StripSuffix(SkipLeadingComments(whole), ";");
    if (text.empty()) return;
    const size_t line = first_line_ + std::count(whole.data(), text.data(), '\n');
    pieces_.push_back({Place(line), std::string(text), std::exchange(comment_, {})});
    if (!IsCopyFromStdin(text)) return;
    std::string& data = pieces_.back().copy_data.emplace();
    while (read_ < lines_.size()) {
      const absl::string_view row = lines_[read_++];
      if (absl::StripTrailingAsciiWhitespace(row) == "\\.") return;
      absl::StrAppend(&data, row, "\n");
    }
  }

  // A backslash at the end of a line continues the command.
  void TakeCommand() {
    pieces_.push_back({Place(read_), std::string(absl::StripAsciiWhitespace(splitter_.rest()))});
    std::string& text = pieces_.back().text;
    while (text.size() > 1 && text.back() == '\\' && read_ < lines_.size()) {
      text.back() = ' ';
      absl::StrAppend(&text, absl::StripAsciiWhitespace(lines_[read_++]));
    }
  }

  std::string name_;
  std::vector<std::string> lines_;
  size_t read_ = 0;        // The number of lines read.
  size_t first_line_ = 0;  // Where the splitter's statement began.
  std::string comment_;
  StatementSplitter splitter_;
  std::vector<UserStatement> pieces_;
};

}  // namespace

absl::StatusOr<std::vector<UserStatement>> ReadStatements(const std::string& path,
                                                          const Variables& variables) {
  ASSIGN_OR_RETURN(std::vector<UserStatement> pieces, SqlFileCutter().Cut(path, &variables));
  // These ask psql to run no commands and to stop at an error, as this reader always does.
  for (const char* fulfilled : {"\\restrict ", "\\unrestrict ", "\\set ON_ERROR_STOP"}) {
    std::erase_if(pieces,
                  [&](const UserStatement& one) { return one.text.starts_with(fulfilled); });
  }
  for (const UserStatement& piece : pieces) {
    if (piece.text.starts_with('\\'))
      return ErrorAt(piece.place, "a schema or an invariant takes only SQL, not " +
                                      piece.text.substr(0, piece.text.find(' ')));
  }
  return pieces;
}

absl::StatusOr<workload::script::Script> ReadScript(const std::string& argument) {
  workload::script::Script script;
  const size_t at = argument.rfind('@');
  const bool weighted =
      at != std::string::npos && absl::SimpleAtoi(argument.substr(at + 1), &script.weight);
  if (!weighted) script.weight = 1;
  if (script.weight < 0) return ErrorAt(argument, "a weight cannot be negative");
  const std::string path = weighted ? argument.substr(0, at) : argument;
  script.name = LastPathPart(path);
  ASSIGN_OR_RETURN(const std::vector<UserStatement> pieces, SqlFileCutter().Cut(path, nullptr));
  workload::script::ScriptBuilder builder;
  for (const UserStatement& piece : pieces) {
    if (piece.copy_data) return ErrorAt(piece.place, "a pgbench script cannot use COPY FROM STDIN");
    if (piece.text.starts_with('\\')) {
      RETURN_IF_ERROR(builder.AddMeta(piece.place, piece.text.substr(1)));
    } else {
      builder.AddSql(piece.place, piece.text);
    }
  }
  ASSIGN_OR_RETURN(script.commands, builder.Finish());
  return script;
}

}  // namespace cli
