// The functions and operators of the extensions intarray and intagg.
#include <algorithm>
#include <charconv>
#include <cstdint>
#include <iterator>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/function_library.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/intarray/extension.h"
#include "sql/extensions/ltree/boolean_query.h"

namespace sql::intarray {
namespace {

using Integers = std::vector<int64_t>;

// `value` is an array or one integer.
absl::StatusOr<Integers> IntegersOf(const Datum& value) {
  if (value.kind() != Datum::Kind::kArray) return Integers{value.integer()};
  Integers integers;
  for (const Datum& each : value.array().elements) {
    if (each.is_null()) return SqlError(sqlstate::kNullNotAllowed, "array must not contain nulls");
    integers.push_back(each.integer());
  }
  return integers;
}

absl::StatusOr<Integers> Sorted(const Datum& value) {
  constexpr size_t kSortedOnLoopMax = 10'000;
  ASSIGN_OR_RETURN(Integers integers, IntegersOf(value));
  const runtime::SelfContained work;
  if (integers.size() > kSortedOnLoopMax) work.LeaveLoop();
  std::ranges::sort(integers);
  return integers;
}

Integers WithoutRepeats(Integers integers) {
  integers.erase(std::unique(integers.begin(), integers.end()), integers.end());
  return integers;
}

// The result keeps the lower bounds of `original`, and its dimensions if it is as long.
absl::StatusOr<Array> ToArray(absl::Span<const int64_t> integers, const Array& original = {}) {
  ArrayBuilder array;
  for (const int64_t each : integers) RETURN_IF_ERROR(array.Add(Datum(each)));
  ArrayShape shape = original.shape;
  if (shape.empty() || integers.empty()) return array.Finish();
  if (integers.size() != original.elements.size()) {
    for (ArrayDimension& dimension : shape) dimension.length = 1;
    shape[0].length = static_cast<int32_t>(integers.size());
  }
  return Reshaped(array.Finish(), std::move(shape));
}

// --- Lists ---

int64_t CountOf(const Array& array) { return std::ssize(array.elements); }
Array Singleton(const Datum& integer) { return {{integer}}; }

template <bool kDescending>
absl::StatusOr<Array> Sort(const Datum& array) {
  ASSIGN_OR_RETURN(Integers integers, Sorted(array));
  if (kDescending) std::ranges::reverse(integers);
  return ToArray(integers, array.array());
}

absl::StatusOr<Array> SortTowards(const Datum& array, const std::string& direction) {
  if (absl::EqualsIgnoreCase(direction, "desc")) return Sort<true>(array);
  if (absl::EqualsIgnoreCase(direction, "asc") || CountOf(array.array()) < 2)
    return Sort<false>(array);
  return SqlError(sqlstate::kInvalidParameter, "the direction must be ASC or DESC");
}

absl::StatusOr<Array> Uniq(const Datum& array) {
  ASSIGN_OR_RETURN(Integers integers, IntegersOf(array));
  return ToArray(WithoutRepeats(std::move(integers)), array.array());
}

absl::StatusOr<int64_t> PlaceOf(const Datum& array, int64_t wanted) {
  ASSIGN_OR_RETURN(const Integers integers, IntegersOf(array));
  const auto found = std::ranges::find(integers, wanted);
  return found == integers.end() ? 0 : found - integers.begin() + 1;
}

// A negative start counts from the end. A length that is not positive leaves out that many there.
absl::StatusOr<Array> Subarray(const Datum& array, int64_t start, Arguments all) {
  ASSIGN_OR_RETURN(const Integers integers, IntegersOf(array));
  const int64_t size = std::ssize(integers), length = all.size() > 2 ? all[2].integer() : 0;
  if (start != 0) start += start > 0 ? -1 : size;
  const int64_t end = std::min(size, (length > 0 ? start : size) + length);
  start = std::max<int64_t>(start, 0);
  if (start >= end) return Array();
  return ToArray(absl::MakeConstSpan(integers).subspan(start, end - start));
}

absl::StatusOr<Array> Push(const Datum& a, const Datum& b) {
  ASSIGN_OR_RETURN(Integers integers, IntegersOf(a));
  ASSIGN_OR_RETURN(const Integers more, IntegersOf(b));
  integers.insert(integers.end(), more.begin(), more.end());
  return ToArray(integers);
}

absl::StatusOr<Array> Without(const Datum& array, int64_t unwanted) {
  ASSIGN_OR_RETURN(Integers integers, IntegersOf(array));
  std::erase(integers, unwanted);
  return ToArray(integers, array.array());
}

// --- Sets ---

enum class Keep : uint8_t { kEither, kBoth, kOnlyFirst };

template <Keep kKeep>
absl::StatusOr<Array> CombineSets(const Datum& a, const Datum& b) {
  ASSIGN_OR_RETURN(Integers first, Sorted(a));
  ASSIGN_OR_RETURN(const Integers second, Sorted(b));
  first = WithoutRepeats(std::move(first));
  Integers kept;
  const auto out = std::back_inserter(kept);
  if (kKeep == Keep::kEither) std::ranges::set_union(first, second, out);
  if (kKeep == Keep::kBoth) std::ranges::set_intersection(first, second, out);
  if (kKeep == Keep::kOnlyFirst) std::ranges::set_difference(first, second, out);
  return ToArray(WithoutRepeats(std::move(kept)));
}

absl::StatusOr<bool> IsSubset(const Datum& a, const Datum& b) {
  ASSIGN_OR_RETURN(const Array rest, CombineSets<Keep::kOnlyFirst>(a, b));
  return rest.elements.empty();
}

absl::StatusOr<bool> IsSuperset(const Datum& a, const Datum& b) { return IsSubset(b, a); }

absl::StatusOr<bool> SetsOverlap(const Datum& a, const Datum& b) {
  ASSIGN_OR_RETURN(const Array common, CombineSets<Keep::kBoth>(a, b));
  return !common.elements.empty();
}

template <bool kSame>
absl::StatusOr<bool> CompareSorted(const Datum& a, const Datum& b) {
  ASSIGN_OR_RETURN(const Integers first, Sorted(a));
  ASSIGN_OR_RETURN(const Integers second, Sorted(b));
  return (first == second) == kSame;
}

// --- query_int ---

int64_t NumberOfItem(absl::string_view item) {
  int64_t number = 0;
  std::from_chars(item.begin(), item.end(), number);
  return number;
}

absl::StatusOr<bool> ArrayMatches(const Datum& array, const std::string& query) {
  ASSIGN_OR_RETURN(const Integers integers, Sorted(array));
  return EvaluateBooleanQuery(query, [&integers](absl::string_view item) {
    return std::ranges::binary_search(integers, NumberOfItem(item));
  });
}

absl::StatusOr<bool> QueryMatches(const std::string& query, const Datum& array) {
  return ArrayMatches(array, query);
}

// A negated or very deep part of the query rules out no row.
absl::StatusOr<TermQuery> QueryNumbers(const TermRequest& request) {
  constexpr int kNestingMax = 32;
  struct Operand {
    TermQuery query = {};
    absl::string_view root = {};
    int nesting = 0;
  };
  std::vector<Operand> stack;
  for (absl::string_view rest = request.value.text(); !rest.empty();) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const absl::string_view item = TakeQueryItem(&rest);
    if (item == "&" || item == "|") {
      Operand right = std::move(stack.back());
      stack.pop_back();
      Operand& left = stack.back();
      if (left.root != item) left = {TermQuery::AnyOf({left.query}), item, left.nesting + 1};
      left.query.parts.push_back(std::move(right.query));
      if (item == "&") ++left.query.needed;
      left.nesting = std::max(left.nesting, right.nesting + 1);
    } else if (item != "!") {
      const Datum wanted(Singleton(Datum(NumberOfItem(item))));
      const TermRequest contains{request.test, request.column, request.type, wanted, request.in};
      ASSIGN_OR_RETURN(stack.emplace_back().query, kArrayContainsSupport.left(contains));
    }
    if (item == "!" || stack.back().nesting > kNestingMax) stack.back() = {};
  }
  return std::move(stack.back().query);
}

constexpr IndexSupport kQuerySupport{kElementTerms, QueryNumbers, QueryNumbers};
constexpr runtime::Level kSince = runtime::Level::k3;

constexpr FunctionEntry kArrayEntries[] = {
    {"@@(int4[], query_int) bool", Wrap<ArrayMatches>, 0, kSince, &kQuerySupport},
    {"~~(query_int, int4[]) bool", Wrap<QueryMatches>, 0, kSince, &kQuerySupport},
    // pg_catalog has these three for all arrays. A dump names them with the extension's schema.
    {"@>(int4[], int4[]) bool", Wrap<IsSuperset>, kPreferred, kSince, &kArrayContainsSupport},
    {"<@(int4[], int4[]) bool", Wrap<IsSubset>, kPreferred, kSince, &kArrayContainedSupport},
    {"&&(int4[], int4[]) bool", Wrap<SetsOverlap>, kPreferred, kSince, &kArraysOverlapSupport},
    {"#(int4[]) int4", Wrap<CountOf>},
    {"#(int4[], int4) int4", Wrap<PlaceOf>},
    {"+(int4[], int4) int4[]", Wrap<Push>},
    {"+(int4[], int4[]) int4[]", Wrap<Push>},
    {"-(int4[], int4) int4[]", Wrap<Without>},
    {"-(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kOnlyFirst>>},
    {"|(int4[], int4) int4[]", Wrap<CombineSets<Keep::kEither>>},
    {"|(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kEither>>},
    {"&(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kBoth>>},
    {"icount(int4[]) int4", Wrap<CountOf>},
    {"sort(int4[]) int4[]", Wrap<Sort<false>>},
    {"sort(int4[], text) int4[]", Wrap<SortTowards>},
    {"sort_asc(int4[]) int4[]", Wrap<Sort<false>>},
    {"sort_desc(int4[]) int4[]", Wrap<Sort<true>>},
    {"uniq(int4[]) int4[]", Wrap<Uniq>},
    {"idx(int4[], int4) int4", Wrap<PlaceOf>},
    {"subarray(int4[], int4, int4?) int4[]", Wrap<Subarray>},
    {"intset(int4) int4[]", Wrap<Singleton>},
    {"boolop(int4[], query_int) bool", Wrap<ArrayMatches>},
    {"rboolop(query_int, int4[]) bool", Wrap<QueryMatches>},
    {"intarray_push_elem(int4[], int4) int4[]", Wrap<Push>},
    {"intarray_push_array(int4[], int4[]) int4[]", Wrap<Push>},
    {"intarray_del_elem(int4[], int4) int4[]", Wrap<Without>},
    {"intset_union_elem(int4[], int4) int4[]", Wrap<CombineSets<Keep::kEither>>},
    {"intset_subtract(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kOnlyFirst>>},
    {"_int_union(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kEither>>},
    {"_int_inter(int4[], int4[]) int4[]", Wrap<CombineSets<Keep::kBoth>>},
    {"_int_contains(int4[], int4[]) bool", Wrap<IsSuperset>},
    {"_int_contained(int4[], int4[]) bool", Wrap<IsSubset>},
    {"_int_overlap(int4[], int4[]) bool", Wrap<SetsOverlap>},
    {"_int_same(int4[], int4[]) bool", Wrap<CompareSorted<true>>},
    {"_int_different(int4[], int4[]) bool", Wrap<CompareSorted<false>>},
};

// --- intagg, which has other names for array_agg() and unnest() ---

std::unique_ptr<Accumulator> CollectIntegers(const Function& self) {
  const FunctionLibrary::List overloads = CoreFunctions().Named("pg_catalog", "array_agg");
  return (*std::ranges::find(overloads, self.arguments, &Function::arguments))->accumulate();
}

Array Enumerate(const Array& array) { return {array.elements}; }

constexpr FunctionEntry kAggregateEntries[] = {
    {"int_array_aggregate(int4) int4[]", CollectIntegers, kCollects},
    {"int_array_enum(int4[]) setof int4", Wrap<Enumerate>},
};

}  // namespace
}  // namespace sql::intarray

sql::FunctionEntries sql::IntarrayFunctions() { return intarray::kArrayEntries; }
sql::FunctionEntries sql::IntaggFunctions() { return intarray::kAggregateEntries; }
