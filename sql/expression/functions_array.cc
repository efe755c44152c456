// Array functions and operators. All arrays have one dimension and a lower bound of 1.
#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/expression/casts.h"
#include "sql/expression/letters.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"
#include "sql/types/value_limit.h"

namespace sql {
namespace {

using Elements = std::vector<Datum>;

// Returns the element type of the function's first argument.
Type ElementType(const Function& self) { return Type{self.arguments[0].id}; }

bool Same(const Type& type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  return Compare(type, a, b) == 0;
}

int64_t Cardinality(const Array& array) { return static_cast<int64_t>(array.elements.size()); }
std::optional<int64_t> Length(const Array& array, int64_t dimension) {
  if (dimension != 1 || array.elements.empty()) return std::nullopt;
  return Cardinality(array);
}
std::optional<int64_t> Lower(const Array& array, int64_t dimension) {
  if (!Length(array, dimension)) return std::nullopt;
  return 1;
}
std::optional<int64_t> Dimensions(const Array& array) { return Lower(array, 1); }
std::optional<std::string> Bounds(const Array& array) {
  if (array.elements.empty()) return std::nullopt;
  return absl::StrCat("[1:", array.elements.size(), "]");
}

Datum Element(const Array& array, int64_t index) {
  if (index < 1 || index > Cardinality(array)) return Datum();
  return array.elements[static_cast<size_t>(index - 1)];
}

// --- Building arrays ---

absl::StatusOr<Array> Append(const Datum& array, const Datum& element) {
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddElementsOf(array));
  RETURN_IF_ERROR(result.AddCopies(element, 1));
  return result.Finish();
}
absl::StatusOr<Array> Prepend(const Datum& element, const Datum& array) {
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddCopies(element, 1));
  RETURN_IF_ERROR(result.AddElementsOf(array));
  return result.Finish();
}
absl::StatusOr<Datum> Concatenate(const Datum& a, const Datum& b) {
  if (a.is_null()) return b;
  if (b.is_null()) return a;
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddElementsOf(a));
  RETURN_IF_ERROR(result.AddElementsOf(b));
  return Datum(result.Finish());
}
Datum Remove(const Function& self, const Datum& array, const Datum& element) {
  if (array.is_null()) return Datum();
  Elements elements = array.array().elements;
  std::erase_if(elements,
                [&](const Datum& other) { return Same(ElementType(self), other, element); });
  return Datum(Array{std::move(elements)});
}
absl::StatusOr<Datum> Replace(const Function& self, const Datum& array, const Datum& from,
                              const Datum& to) {
  if (array.is_null()) return Datum();
  ArrayBuilder result;
  for (const Datum& element : array.array().elements) {
    RETURN_IF_ERROR(result.AddCopies(Same(ElementType(self), element, from) ? to : element, 1));
  }
  return Datum(result.Finish());
}

absl::StatusOr<Datum> Fill(const Datum& element, const Datum& sizes) {
  constexpr int64_t kElementsMax = int64_t{1} << 27;
  if (sizes.is_null())
    return SqlError("22004", "dimension array or low bound array cannot be null");
  const Elements& bounds = sizes.array().elements;
  if (bounds.size() > 1) return NotSupported("an array of more than one dimension");
  if (bounds.empty()) return Datum(Array());
  if (bounds[0].is_null()) return SqlError("22004", "dimension values cannot be null");
  const int64_t size = bounds[0].integer();
  if (size < 0 || size > kElementsMax) {
    return SqlError(sqlstate::kLimitExceeded,
                    absl::StrCat("array size exceeds the maximum allowed (", kElementsMax, ")"));
  }
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddCopies(element, static_cast<size_t>(size)));
  return Datum(result.Finish());
}

// --- Searching ---

// Implements generate_subscripts() as an array, which the planner expands into rows.
Array Subscripts(const Array& array, int64_t dimension) {
  Array subscripts;
  const size_t length = dimension == 1 ? array.elements.size() : 0;
  for (size_t i = 0; i < length; ++i) {
    subscripts.elements.emplace_back(static_cast<int64_t>(i) + 1);
  }
  return subscripts;
}

std::optional<int64_t> PositionFrom(const Function& self, const Datum& array, const Datum& element,
                                    const Datum& begin) {
  if (array.is_null() || begin.is_null()) return std::nullopt;
  const Elements& elements = array.array().elements;
  for (size_t i = static_cast<size_t>(std::max<int64_t>(begin.integer(), 1)) - 1;
       i < elements.size(); ++i) {
    if (Same(ElementType(self), elements[i], element)) return static_cast<int64_t>(i) + 1;
  }
  return std::nullopt;
}
std::optional<int64_t> Position(const Function& self, const Datum& array, const Datum& element) {
  return PositionFrom(self, array, element, Datum(int64_t{1}));
}
std::optional<Array> Positions(const Function& self, const Datum& array, const Datum& element) {
  if (array.is_null()) return std::nullopt;
  Array positions;
  const Elements& elements = array.array().elements;
  for (size_t i = 0; i < elements.size(); ++i) {
    if (Same(ElementType(self), elements[i], element)) {
      positions.elements.emplace_back(static_cast<int64_t>(i) + 1);
    }
  }
  return positions;
}

// A null element never matches.
bool Has(const Type& type, const Array& array, const Datum& element) {
  return !element.is_null() &&
         std::any_of(array.elements.begin(), array.elements.end(), [&](const Datum& other) {
           return !other.is_null() && Compare(type, other, element) == 0;
         });
}
bool Contains(const Function& self, const Array& array, const Array& part) {
  return std::all_of(part.elements.begin(), part.elements.end(),
                     [&](const Datum& element) { return Has(ElementType(self), array, element); });
}
bool IsContained(const Function& self, const Array& part, const Array& array) {
  return Contains(self, array, part);
}
bool Overlaps(const Function& self, const Array& a, const Array& b) {
  return std::any_of(a.elements.begin(), a.elements.end(),
                     [&](const Datum& element) { return Has(ElementType(self), b, element); });
}

// --- To and from text ---

absl::StatusOr<Datum> JoinWithNulls(const Function& self, const Evaluation& in, const Datum& array,
                                    const Datum& separator, const Datum& null) {
  if (array.is_null() || separator.is_null()) return Datum();
  std::string result;
  bool first = true;
  for (const Datum& element : array.array().elements) {
    if (element.is_null() && null.is_null()) continue;
    if (!first) RETURN_IF_ERROR(AppendLimited(&result, {separator.text()}));
    RETURN_IF_ERROR(AppendLimited(
        &result, {element.is_null() ? null.text() : WriteText(ElementType(self), element, in)}));
    first = false;
  }
  return Datum(std::move(result));
}
absl::StatusOr<Datum> Join(const Function& self, const Evaluation& in, const Datum& array,
                           const Datum& separator) {
  return JoinWithNulls(self, in, array, separator, Datum());
}

// A null separator splits the text into characters. Parts that equal `null` become null.
absl::StatusOr<Datum> SplitWithNulls(const Datum& text, const Datum& separator, const Datum& null) {
  if (text.is_null()) return Datum();
  ArrayBuilder parts;
  const auto add = [&](absl::string_view part) {
    const bool is_null = !null.is_null() && part == null.text();
    return parts.Add(is_null ? Datum() : Datum(std::string(part)));
  };
  absl::string_view rest = text.text();
  if (rest.empty()) return Datum(parts.Finish());
  while (separator.is_null() && !rest.empty()) {
    RETURN_IF_ERROR(add(rest.substr(0, CharacterBytes(rest[0]))));
    rest.remove_prefix(std::min(rest.size(), CharacterBytes(rest[0])));
  }
  if (separator.is_null()) return Datum(parts.Finish());
  const std::string& cut = separator.text();
  for (size_t at = cut.empty() ? rest.npos : rest.find(cut); at != rest.npos; at = rest.find(cut)) {
    RETURN_IF_ERROR(add(rest.substr(0, at)));
    rest.remove_prefix(at + cut.size());
  }
  RETURN_IF_ERROR(add(rest));
  return Datum(parts.Finish());
}
absl::StatusOr<Datum> Split(const Datum& text, const Datum& separator) {
  return SplitWithNulls(text, separator, Datum());
}

constexpr FunctionEntry kArrayFunctions[] = {
    {"array_length(T[], int4) int4", Wrap<Length>},
    {"array_upper(T[], int4) int4", Wrap<Length>},
    {"array_lower(T[], int4) int4", Wrap<Lower>},
    {"array_ndims(T[]) int4", Wrap<Dimensions>},
    {"array_dims(T[]) text", Wrap<Bounds>},
    {"cardinality(T[]) int4", Wrap<Cardinality>},
    {"[](T[], int4) T", Wrap<Element>},

    {"array_append(T[], T) T[]", Wrap<Append>, kTakesNulls},
    {"array_prepend(T, T[]) T[]", Wrap<Prepend>, kTakesNulls},
    {"array_cat(T[], T[]) T[]", Wrap<Concatenate>, kTakesNulls},
    {"array_remove(T[], T) T[]", Wrap<Remove>, kTakesNulls},
    {"array_replace(T[], T, T) T[]", Wrap<Replace>, kTakesNulls},
    {"array_fill(T, int4[]) T[]", Wrap<Fill>, kTakesNulls},
    // The only string type accepted as an element is text, so that varchar || 'b' yields text.
    {"||(V[], V) V[]", Wrap<Append>, kTakesNulls},
    {"||(V, V[]) V[]", Wrap<Prepend>, kTakesNulls},
    {"||(text[], text) text[]", Wrap<Append>, kTakesNulls},
    {"||(text, text[]) text[]", Wrap<Prepend>, kTakesNulls},
    {"||(T[], T[]) T[]", Wrap<Concatenate>, kTakesNulls},

    {"array_position(T[], T) int4", Wrap<Position>, kTakesNulls},
    {"array_position(T[], T, int4) int4", Wrap<PositionFrom>, kTakesNulls},
    {"array_positions(T[], T) int4[]", Wrap<Positions>, kTakesNulls},
    {"generate_subscripts(T[], int4) int4[]", Wrap<Subscripts>},
    {"@>(T[], T[]) bool", Wrap<Contains>},
    {"<@(T[], T[]) bool", Wrap<IsContained>},
    {"&&(T[], T[]) bool", Wrap<Overlaps>},

    {"array_to_string(T[], text) text", Wrap<Join>, kStable | kTakesNulls},
    {"array_to_string(T[], text, text) text", Wrap<JoinWithNulls>, kStable | kTakesNulls},
    {"string_to_array(text, text) text[]", Wrap<Split>, kTakesNulls},
    {"string_to_array(text, text, text) text[]", Wrap<SplitWithNulls>, kTakesNulls},
};

}  // namespace

FunctionEntries ArrayFunctions() { return kArrayFunctions; }

}  // namespace sql
