#include "cli/application/recorded_scripts.h"

#include <algorithm>
#include <cstddef>
#include <cstdint>
#include <filesystem>
#include <fstream>
#include <iterator>
#include <map>
#include <set>
#include <string>
#include <system_error>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "cli/application/logged_transactions.h"
#include "cli/client/sql_client.h"
#include "cli/common/printable.h"
#include "cli/shell/user_programs.h"
#include "cli/terminal/result_table.h"
#include "runtime/base/random.h"
#include "runtime/base/status_macros.h"
#include "simulation/nodes/application/user_session.h"
#include "workload/sql/script/value.h"

namespace cli {
namespace recorded {
namespace {

// A script keeps the values of this many runs, which are drawn evenly from all.
constexpr size_t kRunsKept = 100;

using Values = std::vector<std::string>;

struct Kind {
  std::string database;
  std::vector<std::string> pieces;
  int64_t count = 0;
  std::vector<Values> runs = {};
};

// Returns the kinds, the most frequent first.
absl::StatusOr<std::vector<Kind>> ReadKinds(const std::vector<std::string>& logs,
                                            LeftOutTransactions* left_out) {
  std::vector<Kind> kinds;
  std::map<std::pair<std::string, std::vector<std::string>>, size_t> places;
  runtime::Random random(1);
  const auto take = [&](LoggedTransaction one) {
    const auto [place, is_new] = places.try_emplace({one.database, one.pieces}, kinds.size());
    if (is_new) kinds.push_back({one.database, one.pieces});
    Kind& kind = kinds[place->second];
    const auto drawn = static_cast<size_t>(random.Uniform(0, kind.count++));
    if (kind.runs.size() < kRunsKept) {
      kind.runs.push_back(std::move(one.values));
    } else if (drawn < kRunsKept) {
      kind.runs[drawn] = std::move(one.values);
    }
  };
  for (const std::string& log : logs) RETURN_IF_ERROR(ReadLoggedTransactions(log, take, left_out));
  std::ranges::sort(kinds, [](const Kind& a, const Kind& b) {
    return std::tie(b.count, a.database, a.pieces) < std::tie(a.count, b.database, b.pieces);
  });
  return kinds;
}

bool IsPartOfName(char c) { return absl::ascii_isalnum(c) || c == '_'; }

// Returns "id" for a text that ends in "id = ", and otherwise "value".
std::string NameAfter(absl::string_view piece) {
  piece = absl::StripTrailingAsciiWhitespace(piece);
  if (!absl::ConsumeSuffix(&piece, "=")) return "value";
  piece = absl::StripSuffix(absl::StripTrailingAsciiWhitespace(piece), "\"");
  size_t start = piece.size();
  while (start > 0 && IsPartOfName(piece[start - 1])) --start;
  const std::string name = absl::AsciiStrToLower(piece.substr(start));
  // SQL would shorten a longer name.
  return workload::script::NameLength(name) == 0 || name.size() > 40 ? "value" : name;
}

// Turns the values that differ between the runs into variables. Those that are equal in every run
// share one.
class ScriptWriter {
 public:
  explicit ScriptWriter(const Kind* kind) : kind_(*kind) {
    for (const std::string& piece : kind_.pieces) AvoidNamesIn(piece);
    for (const Values& run : kind_.runs) {
      for (const std::string& value : run) AvoidNamesIn(value);
    }
    run_ = NewName("run");
    for (size_t i = 0; i + 1 < kind_.pieces.size(); ++i) AddValue(i);
    body_ += kind_.pieces.back();
  }

  const std::string& body() const { return body_; }

  std::string Text() const {
    std::string text = absl::StrFormat("-- Runs in the log: %d. Database: %s.\n", kind_.count,
                                       simulation::OneLine(kind_.database, 64));
    if (variables_.empty()) return text + body_;
    absl::StrAppendFormat(
        &text,
        "-- The first query draws the values of one of %d runs. The log has no answers: where the\n"
        "-- application computes a value from one, or decides by one, say so with \\gset and "
        "\\if.\n"
        "\\set %s random(1, %d)\nSELECT * FROM (VALUES",
        kind_.runs.size(), run_, kind_.runs.size());
    for (size_t run = 0; run < kind_.runs.size(); ++run) {
      absl::StrAppend(&text, run == 0 ? "" : ",", "\n  (", run + 1);
      for (const Variable& variable : variables_)
        absl::StrAppend(&text, ", ", QuotedText(variable.values[run]));
      text += ")";
    }
    absl::StrAppend(&text, "\n) recorded (", run_);
    for (const Variable& variable : variables_)
      absl::StrAppend(&text, ", ", QuotedName(variable.name));
    return absl::StrCat(text, ") WHERE ", run_, " = :", run_, " \\gset\n\n", body_);
  }

 private:
  struct Variable {
    std::string name;
    Values values;  // One for each run.
  };

  // A script replaces variables within quotes too.
  void AvoidNamesIn(const std::string& text) {
    for (size_t colon = text.find(':'); colon != text.npos; colon = text.find(':', colon + 1)) {
      const absl::string_view rest = absl::string_view(text).substr(colon + 1);
      taken_.emplace(rest.substr(0, workload::script::NameLength(rest)));
    }
  }

  void AddValue(size_t index) {
    body_ += kind_.pieces[index];
    Values values;
    values.reserve(kind_.runs.size());
    for (const Values& run : kind_.runs) values.push_back(run[index]);
    if (std::ranges::count(values, values.front()) == std::ssize(values)) {
      body_ += values.front();
      return;
    }
    const auto known = std::ranges::find(variables_, values, &Variable::values);
    const Variable& variable =
        known != variables_.end()
            ? *known
            : variables_.emplace_back(
                  Variable{NewName(NameAfter(kind_.pieces[index])), std::move(values)});
    const std::string& next = kind_.pieces[index + 1];
    absl::StrAppend(&body_, body_.ends_with(':') ? " :" : ":", variable.name,
                    !next.empty() && IsPartOfName(next[0]) ? " " : "");
  }

  std::string NewName(const std::string& stem) {
    std::string name = stem;
    for (int number = 2; taken_.contains(name); ++number) name = absl::StrCat(stem, number);
    taken_.insert(name);
    return name;
  }

  const Kind& kind_;
  std::set<std::string> taken_ = {"client_id", "scale", "random_seed", "default_seed"};
  std::string run_;
  std::vector<Variable> variables_;
  std::string body_;
};

std::string LeftOutInWords(const LeftOutTransactions& left_out) {
  std::string text;
  for (const auto& [reason, count] : left_out)
    absl::StrAppend(&text, "Left out: ", count, ", because ", reason, ".\n");
  return text;
}

}  // namespace
}  // namespace recorded

absl::StatusOr<std::string> WriteRecordedScripts(const std::vector<std::string>& logs,
                                                 const std::string& folder) {
  std::error_code error;
  if (std::filesystem::exists(folder, error) && !std::filesystem::is_empty(folder, error))
    return absl::InvalidArgumentError("--scripts-to needs a new or empty folder, and " + folder +
                                      " is not one");
  LeftOutTransactions left_out;
  ASSIGN_OR_RETURN(const std::vector<recorded::Kind> kinds, recorded::ReadKinds(logs, &left_out));
  if (kinds.empty()) {
    return absl::InvalidArgumentError(
        left_out.empty()
            ? "the log has no statement: run the application with log_statement = 'all'"
            : "no transaction of the log can become a script, for example because " +
                  left_out.begin()->first);
  }
  std::filesystem::create_directories(folder, error);
  ResultTable table{{{"script"}, {"runs", true}, {"begins with"}}, {}};
  std::string workload;
  for (const recorded::Kind& kind : kinds) {
    const std::string name = absl::StrCat("transaction", table.rows.size() + 1, ".sql");
    const std::string path = std::filesystem::path(folder) / name;
    const recorded::ScriptWriter script(&kind);
    if (!(std::ofstream(path) << script.Text() << std::flush))
      return absl::InvalidArgumentError("cannot write " + path);
    table.rows.push_back({name, absl::StrCat(kind.count), simulation::OneLine(script.body(), 70)});
    absl::StrAppend(&workload, " ", QuotedForShell(absl::StrCat(path, "@", kind.count)));
  }
  return absl::StrCat(
      Draw(table, {.row_count = false}), recorded::LeftOutInWords(left_out),
      "\nThe scripts repeat recorded values. Edit those that the application computes, and run:\n"
      "isochron sim --schema FILE --invariants FILE --workload",
      Printable(workload), "\n");
}

}  // namespace cli
