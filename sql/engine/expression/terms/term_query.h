// How an index serves an operator.
//
// An inverted index stores terms: facts about a value, such as its elements or its lexemes. The
// column's operator class says which kinds of terms it has. An operator's IndexSupport says which
// kind it needs, and turns the other operand into a TermQuery.
#ifndef SQL_ENGINE_EXPRESSION_TERMS_TERM_QUERY_H_
#define SQL_ENGINE_EXPRESSION_TERMS_TERM_QUERY_H_

#include <cstddef>
#include <optional>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/rows/inverted_codec.h"

namespace sql {

// A condition on a row's terms. It may hold for rows that the operator rejects, but never the
// reverse, so the scan tests each row again. The default holds for every row.
struct TermQuery {
  std::optional<TermRange> terms = {};  // If set, the row has one of these terms.
  // Otherwise at least `needed` of the parts hold.
  size_t needed = 0;
  std::vector<TermQuery> parts = {};

  static TermQuery AllOf(std::vector<TermQuery> parts);
  static TermQuery AnyOf(std::vector<TermQuery> parts);

  bool holds_always() const { return !terms && needed == 0; }
  bool holds_never() const { return !terms && needed > parts.size(); }
};

// Removes the parts that hold always or never, and those that cost more reads than they save.
TermQuery Simplified(TermQuery query);

// One operand of `test` is an indexed column, and the other is `value`.
struct TermRequest {
  const Function& test;
  size_t column;     // Its position in the index.
  const Type& type;  // The column's type, without domains.
  const Datum& value;
  const Evaluation& in;

  // These return one query for each distinct term.
  std::vector<TermQuery> Each(std::vector<std::string> terms) const;
  TermQuery Range(std::string first, std::string last) const;
};

// A search for `value` finds at least the rows within `radius` of a target. An ordered index finds
// those that overlap it, and an inverted one those of its TermQuery.
struct Vicinity {
  double radius = 0;
  Type type;
  Datum value;
};

struct IndexSupport {
  // `request.value` is not null.
  using MakeQuery = absl::StatusOr<TermQuery> (*)(const TermRequest& request);

  TermKind terms = {};
  // For an index on the left operand, and on the right one. Null if it does not help.
  MakeQuery left = nullptr;
  MakeQuery right = nullptr;
  // For an ordered index on the left operand: the start of every text that matches `pattern`.
  // PrefixCall() in sql/engine/plan/key_tests.cc lists the records that have this.
  std::string (*prefix)(const std::string& pattern) = nullptr;
  const IndexSupport* next = nullptr;  // How other kinds of terms serve the same operator.
  // It holds only for values whose extents meet (sql/engine/rows/extent.h).
  bool needs_overlap = false;
  // For a distance: the search around `target` in each round, from 0. The radius grows with the
  // round. Returns nullopt once the index is of no more use.
  std::optional<Vicinity> (*around)(const Type& type, const Datum& target, size_t round) = nullptr;
};

// How an index with kTrigramTerms serves the operators on text. One extension registers it.
struct PatternQueries {
  IndexSupport::MakeQuery equal;
  IndexSupport::MakeQuery like;  // For ILIKE too.
  IndexSupport::MakeQuery regex;
  IndexSupport::MakeQuery any_case_regex;
};

// The tables of operators refer to these.
inline constexpr IndexSupport kOverlapSupport{.needs_overlap = true};
extern const IndexSupport kArrayContainsSupport, kArrayContainedSupport, kArraysOverlapSupport;
extern const IndexSupport kArraysEqualSupport, kComparisonSupport;
extern const IndexSupport kJsonbContainsSupport, kJsonbContainedSupport;
extern const IndexSupport kJsonbPathExistsSupport, kJsonbPathMatchSupport;
extern const IndexSupport kJsonbKeySupport, kJsonbAnyKeySupport, kJsonbAllKeysSupport;
extern const IndexSupport kLikeSupport, kAnyCaseLikeSupport, kTextsEqualSupport;
extern const IndexSupport kRegexSupport, kAnyCaseRegexSupport, kStartsWithSupport;

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_TERMS_TERM_QUERY_H_
