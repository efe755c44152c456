// The functions and operators of the extension ltree.
#include <algorithm>
#include <cstdint>
#include <deque>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/ltree/boolean_query.h"
#include "sql/extensions/ltree/extension.h"
#include "sql/extensions/ltree/ltree.h"
#include "sql/extensions/ltree/path_terms.h"

namespace sql::ltree {
namespace {

// Returns the elements of an array, or else the value itself.
absl::StatusOr<absl::Span<const Datum>> EachOf(const Datum& value) {
  if (value.kind() != Datum::Kind::kArray) return absl::MakeConstSpan(&value, 1);
  if (value.array().shape.size() > 1)
    return SqlError(sqlstate::kArraySubscriptError, "array must be one-dimensional");
  if (std::ranges::any_of(value.array().elements, &Datum::is_null))
    return SqlError(sqlstate::kNullNotAllowed, "array must not contain nulls");
  return absl::MakeConstSpan(value.array().elements);
}

// --- Parts of paths ---

int64_t Depth(const std::string& path) { return static_cast<int64_t>(DepthOf(path)); }

absl::StatusOr<std::string> Slice(const std::string& path, int64_t start, int64_t end) {
  const Labels labels = Split(path);
  if (start < 0 || start >= std::ssize(labels) || start > end)
    return SqlError(sqlstate::kInvalidParameter, "invalid positions");
  return absl::StrJoin(absl::MakeConstSpan(labels).subspan(start, end - start), ".");
}

absl::StatusOr<std::string> Subpath(const std::string& path, int64_t start, Arguments all) {
  const int64_t depth = Depth(path), length = all.size() > 2 ? all[2].integer() : depth;
  // PostgreSQL 15 counts from the end a second time if the start is still negative.
  if (start < 0) start += start < -depth ? 2 * depth : depth;
  return Slice(path, start, (length < 0 ? depth : start) + length);
}

absl::StatusOr<int64_t> IndexOfPart(const std::string& path, const std::string& part,
                                    Arguments all) {
  const Labels labels = Split(path), wanted = Split(part);
  int64_t at = all.size() > 2 ? all[2].integer() : 0;
  if (at < 0) at = std::max<int64_t>(0, at + std::ssize(labels));
  for (; !wanted.empty() && at + std::ssize(wanted) <= std::ssize(labels); ++at) {
    if (std::equal(wanted.begin(), wanted.end(), labels.begin() + at)) return at;
    RETURN_IF_ERROR(runtime::CheckInterrupt());
  }
  return -1;
}

absl::StatusOr<std::string> JoinPaths(const std::string& a, const std::string& b) {
  return ParsePath(absl::StrCat(a, a.empty() || b.empty() ? "" : ".", b));
}

// A path does not count as its own ancestor here, so the empty path has none.
absl::StatusOr<Datum> CommonAncestor(Arguments arguments) {
  Labels common;
  bool first = true;
  for (size_t i = 0; i < arguments.size(); ++i) {
    ASSIGN_OR_RETURN(const auto paths, EachOf(arguments[i]));
    for (const Datum& path : paths) {
      RETURN_IF_ERROR(runtime::CheckInterrupt());
      Labels labels = Split(path.text());
      if (labels.empty()) return Datum();
      labels.pop_back();
      if (std::exchange(first, false)) common = labels;
      common.erase(std::ranges::mismatch(common, labels).in1, common.end());
    }
  }
  return first ? Datum() : Datum(absl::StrJoin(common, "."));
}

int64_t OrderOfPaths(const std::string& a, const std::string& b) {
  return std::clamp(a.compare(b), -1, 1);
}

template <Comparison kComparison>
bool ComparePaths(const std::string& a, const std::string& b) {
  return Satisfies(kComparison, a.compare(b));
}

Datum PathAsText(const Datum& path) { return path; }

std::string BinaryForm(const Function& self, const Datum& value) {
  std::string bytes;
  SendVersionedText(self.arguments[0], value, &bytes);
  return bytes;
}

// --- Tests of one path ---

using PathTest = absl::StatusOr<bool> (*)(const std::string& path, const std::string& other);

absl::StatusOr<bool> IsAncestor(const std::string& a, const std::string& b) {
  return a.empty() || (b.starts_with(a) && (b.size() == a.size() || b[a.size()] == '.'));
}

absl::StatusOr<bool> IsDescendant(const std::string& a, const std::string& b) {
  return IsAncestor(b, a);
}

bool MatchesLabel(const LabelPattern& pattern, absl::string_view label) {
  if (pattern.any_case) {
    return MatchesLabel({ToLower(pattern.label), pattern.by_words, false, pattern.prefix},
                        ToLower(label));
  }
  const auto fits = [&pattern](absl::string_view text, absl::string_view wanted) {
    return pattern.prefix ? absl::StartsWith(text, wanted) : text == wanted;
  };
  if (!pattern.by_words) return fits(label, pattern.label);
  const Labels words = Split(label, '_');
  return std::ranges::all_of(Split(pattern.label, '_'), [&](absl::string_view wanted) {
    return std::ranges::any_of(words, [&](absl::string_view word) { return fits(word, wanted); });
  });
}

bool MatchesLevel(const Level& level, absl::string_view label) {
  const auto matches = [label](const LabelPattern& each) { return MatchesLabel(each, label); };
  return level.choices.empty() || std::ranges::any_of(level.choices, matches) != level.negated;
}

// It does not backtrack: each level passes over the labels once.
absl::StatusOr<bool> MatchesLquery(const std::string& path, const std::string& pattern) {
  ASSIGN_OR_RETURN(const std::vector<Level> levels, ReadLevels(pattern));
  const Labels labels = Split(path);
  std::vector<size_t> ends = {0};  // How many labels the levels so far can match, ascending.
  for (const Level& level : levels) {
    size_t reach = 0;  // The level matches all labels from `start` up to this place.
    for (const size_t start : std::exchange(ends, {})) {
      const size_t limit = std::min(labels.size(), start + level.max);
      for (reach = std::max(reach, start); reach < limit; ++reach) {
        RETURN_IF_ERROR(runtime::CheckInterrupt());
        if (!MatchesLevel(level, labels[reach])) break;
      }
      const size_t first = std::max(start + level.min, ends.empty() ? 0 : ends.back() + 1);
      for (size_t end = first; end <= reach; ++end) ends.push_back(end);
    }
    if (ends.empty()) return false;
    RETURN_IF_ERROR(runtime::CheckInterrupt());
  }
  return ends.back() == labels.size();
}

absl::StatusOr<bool> MatchesLtxtquery(const std::string& path, const std::string& query) {
  const Labels labels = Split(path);
  return EvaluateBooleanQuery(query, [&labels](absl::string_view word) {
    const LabelPattern pattern = ReadLabelPattern(word);
    return std::ranges::any_of(labels, [&pattern](absl::string_view label) {
      return runtime::Interrupted() || MatchesLabel(pattern, label);
    });
  });
}

// Returns the first path that passes the test with any of `others`, or null.
absl::StatusOr<const Datum*> FindPath(PathTest test, const Datum& paths, const Datum& others) {
  ASSIGN_OR_RETURN(const auto all_paths, EachOf(paths));
  ASSIGN_OR_RETURN(const auto all_others, EachOf(others));
  for (const Datum& path : all_paths) {
    for (const Datum& other : all_others) {
      ASSIGN_OR_RETURN(const bool passes, test(path.text(), other.text()));
      if (passes) return &path;
    }
  }
  return nullptr;
}

template <PathTest kTest>
absl::StatusOr<Datum> FirstPath(const Datum& paths, const Datum& other) {
  ASSIGN_OR_RETURN(const Datum* const found, FindPath(kTest, paths, other));
  return found != nullptr ? *found : Datum();
}

template <PathTest kTest>
absl::StatusOr<bool> AnyPath(const Function& self, const Datum& a, const Datum& b) {
  const bool paths_first = self.arguments[0].id == TypeId::kLtree;
  ASSIGN_OR_RETURN(const Datum* const found,
                   paths_first ? FindPath(kTest, a, b) : FindPath(kTest, b, a));
  return found != nullptr;
}

// --- Registration ---

struct PathOperator {
  const char* symbol;
  const char* function;
  const char* types;
  PlainBody body;
  const IndexSupport* index = nullptr;
};

constexpr PlainBody kAbove = Wrap<AnyPath<IsAncestor>>, kBelow = Wrap<AnyPath<IsDescendant>>;
constexpr PlainBody kFits = Wrap<AnyPath<MatchesLquery>>, kHas = Wrap<AnyPath<MatchesLtxtquery>>;

constexpr PathOperator kPathOperators[] = {
    {"@>", "ltree_isparent", "(ltree, ltree) bool", kAbove, &kAncestorSupport},
    {"@>", "_ltree_isparent", "(ltree[], ltree) bool", kAbove, &kAncestorSupport},
    {"@>", "_ltree_r_risparent", "(ltree, ltree[]) bool", kAbove, &kAncestorSupport},
    {"<@", "ltree_risparent", "(ltree, ltree) bool", kBelow, &kDescendantSupport},
    {"<@", "_ltree_risparent", "(ltree[], ltree) bool", kBelow, &kDescendantSupport},
    {"<@", "_ltree_r_isparent", "(ltree, ltree[]) bool", kBelow, &kDescendantSupport},
    {"~", "ltq_regex", "(ltree, lquery) bool", kFits, &kPatternSupport},
    {"~", "ltq_rregex", "(lquery, ltree) bool", kFits, &kPatternSupport},
    {"~", "_ltq_regex", "(ltree[], lquery) bool", kFits, &kPatternSupport},
    {"~", "_ltq_rregex", "(lquery, ltree[]) bool", kFits, &kPatternSupport},
    {"?", "lt_q_regex", "(ltree, lquery[]) bool", kFits, &kPatternSupport},
    {"?", "lt_q_rregex", "(lquery[], ltree) bool", kFits, &kPatternSupport},
    {"?", "_lt_q_regex", "(ltree[], lquery[]) bool", kFits, &kPatternSupport},
    {"?", "_lt_q_rregex", "(lquery[], ltree[]) bool", kFits, &kPatternSupport},
    {"@", "ltxtq_exec", "(ltree, ltxtquery) bool", kHas},
    {"@", "ltxtq_rexec", "(ltxtquery, ltree) bool", kHas},
    {"@", "_ltxtq_exec", "(ltree[], ltxtquery) bool", kHas},
    {"@", "_ltxtq_rexec", "(ltxtquery, ltree[]) bool", kHas},
    {"?@>", "_ltree_extract_isparent", "(ltree[], ltree) ltree", Wrap<FirstPath<IsAncestor>>},
    {"?<@", "_ltree_extract_risparent", "(ltree[], ltree) ltree", Wrap<FirstPath<IsDescendant>>},
    {"?~", "_ltq_extract_regex", "(ltree[], lquery) ltree", Wrap<FirstPath<MatchesLquery>>},
    {"?@", "_ltxtq_extract_exec", "(ltree[], ltxtquery) ltree", Wrap<FirstPath<MatchesLtxtquery>>},
    {"||", "ltree_addltree", "(ltree, ltree) ltree", Wrap<JoinPaths>},
    {"||", "ltree_addtext", "(ltree, text) ltree", Wrap<JoinPaths>},
    {"||", "ltree_textadd", "(text, ltree) ltree", Wrap<JoinPaths>},
};

constexpr FunctionEntry kPathFunctions[] = {
    {"subltree(ltree, int4, int4) ltree", Wrap<Slice>},
    {"subpath(ltree, int4, int4?) ltree", Wrap<Subpath>},
    {"nlevel(ltree) int4", Wrap<Depth>},
    {"index(ltree, ltree, int4?) int4", Wrap<IndexOfPart>},
    {"text2ltree(text) ltree", Wrap<ParsePath>},
    {"ltree2text(ltree) text", Wrap<PathAsText>},
    {"lca(ltree[]) ltree", Wrap<CommonAncestor>},
    {"lca(ltree, ltree, ltree?, ltree?, ltree?, ltree?, ltree?, ltree?) ltree",
     Wrap<CommonAncestor>},
    {"ltree_cmp(ltree, ltree) int4", Wrap<OrderOfPaths>},
    {"ltree_eq(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kEqual>>},
    {"ltree_ne(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kNotEqual>>},
    {"ltree_lt(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kLess>>},
    {"ltree_le(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kLessEqual>>},
    {"ltree_gt(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kGreater>>},
    {"ltree_ge(ltree, ltree) bool", Wrap<ComparePaths<Comparison::kGreaterEqual>>},
    {"ltree_send(ltree) bytea", Wrap<BinaryForm>},
    {"lquery_send(lquery) bytea", Wrap<BinaryForm>},
    {"ltxtq_send(ltxtquery) bytea", Wrap<BinaryForm>},
};

// Each operator is also a function. Each test also has a form with ^, which uses no index.
class AllEntries {
 public:
  AllEntries() : entries_(std::begin(kPathFunctions), std::end(kPathFunctions)) {
    for (const PathOperator& each : kPathOperators) {
      Add(each.symbol, each).index = each.index;
      Add(each.function, each);
      if (absl::EndsWith(each.types, "bool")) Add(absl::StrCat("^", each.symbol), each);
    }
  }
  FunctionEntries entries() const { return entries_; }

 private:
  FunctionEntry& Add(const std::string& name, const PathOperator& of) {
    signatures_.push_back(name + of.types);
    return entries_.emplace_back(FunctionEntry{signatures_.back().c_str(), of.body});
  }

  std::deque<std::string> signatures_;
  std::vector<FunctionEntry> entries_;
};

}  // namespace
}  // namespace sql::ltree

sql::FunctionEntries sql::LtreeFunctions() {
  static const auto* const all = new ltree::AllEntries;
  return all->entries();
}
