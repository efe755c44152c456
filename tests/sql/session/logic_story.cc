#include "tests/sql/session/logic_story.h"

#include <algorithm>

#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "runtime/base/check.h"
#include "sql/engine/frame/settings/setting_table.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

std::string JoinLines(const std::vector<std::string>& lines) {
  std::string text;
  for (const std::string& line : lines) absl::StrAppend(&text, line, "\n");
  return text;
}

// Returns the row count of a command tag: 3 for "INSERT 0 3".
std::string CountOf(const std::string& tag) {
  const size_t blank = tag.rfind(' ');
  return blank == std::string::npos ? tag : tag.substr(blank + 1);
}

}  // namespace

std::string LogicStory::Filled(std::string text) const {
  for (const auto& [name, value] : kept_) {
    text = absl::StrReplaceAll(text, {{absl::StrCat("${", name, "}"), value}});
  }
  return text;
}

// Returns "ok", "count 3" or "error 23505 ...". A matching `expected` is returned unchanged.
std::string LogicStory::Outcome(const std::string& expected) const {
  Client& client = *cluster_.client(session_);
  if (!client.status().ok()) {
    const ErrorReport report = ReportOf(client.status());
    const std::string full = absl::StrCat("error ", report.sqlstate, " ", report.message);
    // The file may give just a prefix of the error message.
    return absl::StartsWith(full, expected) && expected.size() >= 11 ? expected : full;
  }
  if (absl::StartsWith(expected, "count")) {
    return absl::StrCat("count ", CountOf(client.results().back().tag));
  }
  return "ok";
}

std::string LogicStory::Answer(const Block& block, const std::string& verb, bool sorted) {
  ++statements_;
  Client& client = cluster_.Run(session_, Filled(absl::StrJoin(block.lines, "\n")));
  const std::string statement = JoinLines(block.lines);
  if (!client.status().ok()) return absl::StrCat("statement ", Outcome(""), "\n", statement);
  if (client.results().empty()) return absl::StrCat(verb, "\n", statement, "----\n");
  std::vector<std::string> rows = client.results().back().rows;
  // An empty line would end the block.
  for (std::string& row : rows) {
    if (row.empty()) row = "(empty)";
  }
  if (sorted) std::sort(rows.begin(), rows.end());
  return absl::StrCat(verb, "\n", statement, "----\n", JoinLines(rows));
}

std::string LogicStory::Play(const Block& block) {
  const std::vector<std::string> words = absl::StrSplit(block.command, absl::MaxSplits(' ', 1));
  const std::string& verb = words[0];
  const std::string rest = words.size() > 1 ? words[1] : "";
  const std::string text = Filled(absl::StrJoin(block.lines, "\n"));
  const std::string as_it_was = absl::StrCat(block.command, "\n", JoinLines(block.lines));
  if (verb == "session") {
    const std::vector<std::string> parts = absl::StrSplit(rest, " at ");
    int node = 1;
    if (parts.size() > 1) CHECK(absl::SimpleAtoi(parts[1], &node)) << rest;
    session_ = parts[0];
    cluster_.client(session_, node);
    return as_it_was;
  }
  if (verb == "sleep") {
    const std::optional<runtime::Duration> duration = ParseDuration(rest);
    CHECK(duration.has_value()) << rest;
    cluster_.cluster().RunFor(*duration);
    return as_it_was;
  }
  if (verb == "statement") {
    ++statements_;
    cluster_.Run(session_, text);
    return absl::StrCat("statement ", Outcome(rest), "\n", JoinLines(block.lines));
  }
  if (verb == "copy") {
    ++statements_;
    cluster_.Run(session_, text, JoinLines(block.expected));
    const std::string outcome = Outcome("count");
    return absl::StrCat("copy ", absl::StartsWith(outcome, "count ") ? outcome.substr(6) : outcome,
                        "\n", JoinLines(block.lines), "----\n", JoinLines(block.expected));
  }
  if (verb == "begin") {
    ++statements_;
    cluster_.Begin(session_, text);
    if (rest == "waiting") {
      cluster_.cluster().RunFor(std::chrono::milliseconds(200));
      if (!cluster_.client(session_)->running())
        return absl::StrCat("begin\n", JoinLines(block.lines));
    }
    return as_it_was;
  }
  if (verb == "await") {
    CHECK(cluster_.Await(session_)) << session_ << " waits for ever";
    if (Client& client = *cluster_.client(session_); rest == "rows" && client.status().ok())
      return absl::StrCat("await rows\n----\n", JoinLines(client.results().back().rows));
    return absl::StrCat("await ", Outcome(rest), "\n");
  }
  if (verb == "let") {
    Client& client = cluster_.Run(session_, text);
    if (!client.status().ok()) return absl::StrCat("statement ", Outcome(""), "\n", text, "\n");
    kept_[rest] = client.results().back().rows.at(0);
    return as_it_was;
  }
  if (verb == "query") return Answer(block, block.command, rest == "rowsort");
  return absl::StrCat("unknown command: ", block.command, "\n");
}

std::string LogicStory::Retell(std::istream& file) {
  std::string told;
  Block block;
  const auto play = [&] {
    if (!block.command.empty()) told += Play(block);
    block = {};
  };
  for (std::string line; std::getline(file, line);) {
    if (line.empty()) {
      play();
      told += "\n";
    } else if (block.command.empty() && line[0] == '#') {
      told += line + "\n";
    } else if (block.command.empty()) {
      block.command = line;
    } else if (!block.answered && line == "----") {
      block.answered = true;
    } else {
      (block.answered ? block.expected : block.lines).push_back(line);
    }
  }
  play();
  return told;
}

}  // namespace sql
