#include "sql/engine/commands/plpgsql/sql_statements.h"

#include <algorithm>
#include <cstdint>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"

namespace sql::plpgsql {
namespace {

// Reads what follows INTO.
void ReadInto(Run* run, Compilation* out) {
  if (!run->into.empty()) out->in.RejectNext("INTO specified more than once");
  run->strict = out->in.Accept("strict");
  run->into = out->ReadTargets();
}

// Reads an SQL statement. The parser gets blanks in place of its INTO clause.
void CompilePlainSql(Compilation* out) {
  TokenReader& in = out->in;
  const size_t start = in.position();
  const bool creates = in.Sees({"create"});
  Run run{.source = Sql{}};
  Tokens into;
  // Semicolons in parentheses, and in the BEGIN ATOMIC of a function, do not end the statement.
  int parentheses = 0;
  int blocks = 0;
  while (parentheses > 0 || blocks > 0 || !in.Sees({";"})) {
    if (in.at_end()) return in.RejectNext("unexpected end of function definition");
    const size_t position = in.position();
    const Token& token = in.Take();
    if (token.Is("(")) ++parentheses;
    if (token.Is(")")) --parentheses;
    if ((creates && token.Is("begin") && in.Sees({"atomic"})) || (blocks > 0 && token.Is("case"))) {
      ++blocks;
    }
    if (blocks > 0 && token.Is("end")) --blocks;
    if ((token.Is("insert") || token.Is("merge") || token.Is(".")) && in.Sees({"into"})) in.Take();
    if (token.Is("into") && blocks == 0) {
      ReadInto(&run, out);
      into = in.Since(position);
    }
  }
  const Tokens tokens = in.Since(start);
  if (tokens.empty()) return in.RejectNext();
  std::string text = in.TextOf(tokens);
  if (!into.empty()) {
    const size_t length = into.back().end - into.front().begin;
    text.replace(into.front().begin - tokens.front().begin, length, length, ' ');
    text.erase(text.find_last_not_of(" \t\r\n") + 1);
  }
  run.source = out->MakeSql(Sql::Kind::kStatement, text, tokens);
  out->Emit(std::move(run));
}

void CompilePerform(Compilation* out) {
  const Tokens tokens = out->in.TakeUntil({";"}, "expression");
  Sql query = out->MakeSql(Sql::Kind::kExpression, out->in.TextOf(tokens), tokens);
  query.kind = Sql::Kind::kStatement;
  query.text.insert(0, "SELECT ");
  query.shift = 0;
  out->Emit(Run{std::move(query), Run::Use::kPerform});
}

void ReadUsing(Words ends, DynamicSql* dynamic, Compilation* out) {
  do {
    dynamic->parameters.push_back(out->ReadValue(ends));
  } while (out->in.Accept(","));
}

void CompileExecute(Compilation* out) {
  TokenReader& in = out->in;
  DynamicSql dynamic{out->ReadValue({";", "into", "using"})};
  Run run{.source = Sql{}};
  if (in.Accept("into")) ReadInto(&run, out);
  if (in.Accept("using")) ReadUsing({";", ",", "into"}, &dynamic, out);
  if (in.Accept("into")) ReadInto(&run, out);
  run.source = std::move(dynamic);
  out->Emit(std::move(run));
}

// --- Cursors ---

Slot ReadCursor(Compilation* out) {
  const Token& first = out->in.Peek();
  const Target target = out->ReadVariable();
  if (!target.path.empty()) {
    out->in.Fail(SqlError(sqlstate::kDatatypeMismatch, "cursor variable must be a simple variable",
                          static_cast<int>(first.begin)));
  }
  return target.slot;
}

void ReadCursorArguments(const std::string& name, const BoundCursor& cursor, Compilation* out) {
  TokenReader& in = out->in;
  const auto reject = [&](const std::string& message) { in.Reject(message, in.Peek()); };
  const std::string the_cursor = absl::StrCat("cursor \"", name, "\"");
  if (in.Accept("(") == cursor.arguments.empty()) {
    return reject(the_cursor + (cursor.arguments.empty() ? " has no arguments" : " has arguments"));
  }
  const auto name_of = [out](Slot slot) { return out->program.variables[slot].name; };
  std::vector<Slot> given;
  for (size_t i = 0; i < cursor.arguments.size(); ++i) {
    auto argument = cursor.arguments.begin() + static_cast<ptrdiff_t>(i);
    if (in.Sees({":=", "=>"}, 1)) {
      argument = std::ranges::find(cursor.arguments, in.Peek().text, name_of);
      if (argument == cursor.arguments.end()) {
        return reject(absl::StrCat(the_cursor, " has no argument named \"", in.Peek().text, "\""));
      }
      in.Seek(in.position() + 2);
    }
    if (std::ranges::count(given, *argument) > 0) {
      return reject(absl::StrCat("value for parameter \"", name_of(*argument), "\" of ", the_cursor,
                                 " specified more than once"));
    }
    given.push_back(*argument);
    out->Emit(Compute{out->ReadExpression({")", ","}), {*argument}});
    const bool is_last = i + 1 == cursor.arguments.size();
    if (!in.Accept(is_last ? ")" : ",")) {
      return reject(
          absl::StrCat(is_last ? "too many" : "not enough", " arguments for ", the_cursor));
    }
  }
}

void CompileOpen(Compilation* out) {
  TokenReader& in = out->in;
  const Slot cursor = ReadCursor(out);
  if (out->cursors.contains(cursor)) return CompileOpenBound(cursor, /*loops=*/false, out);
  const bool scroll = !in.Accept("no");
  in.Accept("scroll");
  if (!in.Accept("for")) in.RejectNext("syntax error, expected \"FOR\"");
  out->Emit(Open{ReadSource(";", out), cursor, scroll});
}

// Reads the direction of FETCH or MOVE. Returns whether it may pass more than one row.
bool ReadDirection(Fetch* fetch, Compilation* out) {
  using Kind = syntax::Fetch::Kind;
  TokenReader& in = out->in;
  syntax::Fetch& how = fetch->how;
  if (in.Sees({"into", ";"}, 1) || in.Sees({"."}, 1)) return false;  // Only the cursor follows.
  bool several = false;
  const auto read_count = [&] { fetch->count = out->ReadValue({"from", "in"}, kIntegerType); };
  if (in.Sees({"prior", "last", "backward"})) how.count = -1;
  if (in.Sees({"first", "last", "absolute"})) how.kind = Kind::kAbsolute;
  if (in.Sees({"relative"})) how.kind = Kind::kRelative;
  if (in.Sees({"next", "prior", "first", "last"})) {
    in.Take();
  } else if (in.Accept("absolute") || in.Accept("relative")) {
    read_count();
  } else {
    if (!in.Accept("forward")) in.Accept("backward");
    several = !in.Sees({"from", "in"});
    if (in.Accept("all")) {
      how.count *= INT64_MAX;
    } else if (several) {
      read_count();
    }
  }
  if (!in.Accept("from") && !in.Accept("in")) in.RejectNext("expected FROM or IN");
  return several;
}

void CompileFetch(bool moves, Compilation* out) {
  Fetch fetch;
  fetch.how.move = moves;
  if (ReadDirection(&fetch, out) && !moves) {
    out->in.Fail(SqlError(sqlstate::kFeatureNotSupported,
                          "FETCH statement cannot return multiple rows",
                          static_cast<int>(out->in.Peek().begin)));
  }
  fetch.cursor = ReadCursor(out);
  if (!moves) {
    out->in.Expect("into");
    fetch.into = out->ReadTargets();
  }
  out->Emit(std::move(fetch));
}

void CompileEndOfTransaction(Compilation* out) {
  TokenReader& in = out->in;
  EndTransaction end{.commit = in.Take().Is("commit"), .chain = false};
  out->place.activity = end.commit ? "at COMMIT" : "at ROLLBACK";
  if (in.Accept("and")) {
    end.chain = !in.Accept("no");
    in.Expect("chain");
  }
  out->program.controls_session = true;
  out->Emit(end);
}

}  // namespace

void CompileSqlStatement(Compilation* out) {
  TokenReader& in = out->in;
  const auto begins = [&](absl::string_view word, const char* activity) {
    out->place.activity = activity;
    return in.Accept(word);
  };
  if (begins("perform", "at PERFORM")) return CompilePerform(out);
  if (begins("execute", "at EXECUTE")) return CompileExecute(out);
  if (begins("open", "at OPEN")) return CompileOpen(out);
  if (begins("fetch", "at FETCH")) return CompileFetch(/*moves=*/false, out);
  if (begins("move", "at MOVE")) return CompileFetch(/*moves=*/true, out);
  if (begins("close", "at CLOSE")) return out->Emit(Close{ReadCursor(out)});
  if (in.Sees({"commit", "rollback"})) return CompileEndOfTransaction(out);
  if (in.Peek().kind != Token::Kind::kWord) return in.RejectNext();
  if (in.Sees({"call"})) {
    out->place.activity = "at CALL";
    return out->Emit(CallProcedure{out->ReadQuery({";"})});
  }
  out->place.activity = in.Sees({"do"}) ? "at DO" : "at SQL statement";
  CompilePlainSql(out);
}

Source ReadSource(absl::string_view end, Compilation* out) {
  if (!out->in.Accept("execute")) return out->ReadQuery({end});
  DynamicSql dynamic{out->ReadValue({end, "using"})};
  if (out->in.Accept("using")) ReadUsing({end, ","}, &dynamic, out);
  return dynamic;
}

std::optional<Slot> FindBoundCursor(const Compilation& compilation) {
  const TokenReader& in = compilation.in;
  syntax::Name name = {in.Peek().text};
  if (in.Sees({"."}, 1)) name.push_back(in.Peek(2).text);
  const std::optional<Compilation::Found> found = compilation.Find(name);
  if (!found || !compilation.cursors.contains(found->slot)) return std::nullopt;
  return found->slot;
}

void CompileOpenBound(Slot slot, bool loops, Compilation* out) {
  const auto found = out->cursors.find(slot);
  if (found == out->cursors.end()) return out->in.RejectNext();
  const BoundCursor& cursor = found->second;
  ReadCursorArguments(out->program.variables[slot].name, cursor, out);
  out->Emit(Open{cursor.query, slot, cursor.scroll && !loops, loops});
}

}  // namespace sql::plpgsql
