#include <pg_query.h>

#include <algorithm>
#include <vector>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "sql/engine/syntax/scanning/pg_tree.h"
#include "sql/engine/types/error.h"

namespace sql::syntax {
namespace {

// The limit on the depth of the tree. Each level may take 2 KB of stack.
constexpr size_t kLevelsMax = 1000;
// A link in a chain of set operations takes less stack, so this many count as one level.
constexpr size_t kSetOperationsPerLevel = 6;

// A cheap test of whether the text has enough tokens to exceed the limit. Most statements do not.
bool MayBeDeep(const std::string& text) {
  const auto ends_word = [](char c) {
    return !absl::ascii_isalnum(static_cast<unsigned char>(c)) && c != '_' && c != '.' &&
           c != ',' && c != ')';
  };
  return std::count_if(text.begin(), text.end(), ends_word) > static_cast<int64_t>(kLevelsMax);
}

// Computes an upper bound on the depth of the parse tree from a stream of tokens. Consecutive
// operators may nest, as in 1 + 1 + 1, and so do joins and set operations. A comma, AND, OR or a
// new clause starts a sibling. A parenthesized part may end up below every operator that follows
// it.
class Levels {
 public:
  void See(const PgQuery__ScanToken& token) {
    switch (token.token) {
      case PG_QUERY__TOKEN__ASCII_59:  // A semicolon.
        open_.assign(1, {});
        above_ = 0;
        return;
      case PG_QUERY__TOKEN__ASCII_40:  // An opening parenthesis.
      case PG_QUERY__TOKEN__ASCII_91:  // An opening square bracket.
        return Open(false);
      case PG_QUERY__TOKEN__CASE:
        return Open(true);
      case PG_QUERY__TOKEN__ASCII_41:  // A closing parenthesis.
      case PG_QUERY__TOKEN__ASCII_93:  // A closing square bracket.
        return Close(false);
      case PG_QUERY__TOKEN__END_P:
        return Close(true);
      case PG_QUERY__TOKEN__JOIN:
        ++open_.back().chained;
        return Beside();
      case PG_QUERY__TOKEN__UNION:
      case PG_QUERY__TOKEN__INTERSECT:
      case PG_QUERY__TOKEN__EXCEPT:
        if (open_.back().set_operations++ % kSetOperationsPerLevel == 0) ++open_.back().chained;
        return Beside();
      case PG_QUERY__TOKEN__ASCII_44:  // A comma.
      case PG_QUERY__TOKEN__AND:
      case PG_QUERY__TOKEN__OR:
      case PG_QUERY__TOKEN__SELECT:
      case PG_QUERY__TOKEN__FROM:
      case PG_QUERY__TOKEN__WHERE:
      case PG_QUERY__TOKEN__ON:
      case PG_QUERY__TOKEN__WHEN:
      case PG_QUERY__TOKEN__THEN:
      case PG_QUERY__TOKEN__ELSE:
      case PG_QUERY__TOKEN__GROUP_P:
      case PG_QUERY__TOKEN__ORDER:
        return Beside();
      case PG_QUERY__TOKEN__IDENT:
      case PG_QUERY__TOKEN__ICONST:
      case PG_QUERY__TOKEN__FCONST:
      case PG_QUERY__TOKEN__SCONST:
      case PG_QUERY__TOKEN__PARAM:
      case PG_QUERY__TOKEN__ASCII_46:  // A dot.
        return;
      default:
        return Add(1);
    }
  }

  size_t depth() const { return above_ + open_.back().deepest; }

 private:
  // The text between a pair of parentheses, or between CASE and END.
  struct Part {
    bool is_case = false;
    size_t operators = 0;  // Counted since the last comma or other separator.
    size_t chained = 0;    // The levels of joins and set operations.
    size_t set_operations = 0;
    size_t deepest = 0;
  };

  void Add(size_t levels) {
    Part& part = open_.back();
    part.operators += levels;
    part.deepest = std::max(part.deepest, part.operators + part.chained);
  }
  void Beside() {
    open_.back().operators = 0;
    Add(0);
  }
  void Open(bool is_case) {
    above_ += open_.back().operators + open_.back().chained + 1;
    open_.push_back({.is_case = is_case});
  }
  // An END that closes no CASE is a name.
  void Close(bool is_case) {
    if (open_.size() == 1 || open_.back().is_case != is_case) return;
    const size_t closed = open_.back().deepest;
    open_.pop_back();
    above_ -= open_.back().operators + open_.back().chained + 1;
    Add(closed + 1);
  }

  std::vector<Part> open_ = std::vector<Part>(1);
  size_t above_ = 0;  // The levels of all parts that enclose the innermost part.
};

}  // namespace

absl::Status CheckNesting(const std::string& text) {
  if (!MayBeDeep(text)) return absl::OkStatus();
  const PgQueryScanResult result = pg_query_scan(text.c_str());
  const absl::Cleanup free = [&result] { pg_query_free_scan_result(result); };
  if (result.error != nullptr) return absl::OkStatus();  // The parser gives a better error.
  Arena arena;
  const PgQuery__ScanResult* const tokens = pg_query__scan_result__unpack(
      arena.allocator(), result.pbuf.len,
      reinterpret_cast<const uint8_t*>(result.pbuf.data));  // NOLINT: its own bytes.
  if (tokens == nullptr) {
    return SqlError(sqlstate::kInternalError, "the scanner's tokens cannot be read");
  }
  Levels levels;
  for (size_t i = 0; i < tokens->n_tokens; ++i) {
    levels.See(*tokens->tokens[i]);
    if (levels.depth() > kLevelsMax) {
      return SqlError(
          {.sqlstate = sqlstate::kStatementTooComplex,
           .message = "the statement is nested too deeply",
           .detail =
               "Expressions and joins may be nested in 1000 levels, and set operations in 6000.",
           .position = tokens->tokens[i]->start});
    }
  }
  return absl::OkStatus();
}

}  // namespace sql::syntax
