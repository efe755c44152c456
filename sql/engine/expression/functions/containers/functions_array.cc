// Array functions and operators.
#include <algorithm>
#include <cstdint>
#include <functional>
#include <optional>
#include <string>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

using Elements = Row;

// Returns the element type of the function's first argument.
Type ElementType(const Function& self) { return Type{self.arguments[0].id}; }

bool Same(const Type& type, const Datum& a, const Datum& b) {
  if (a.is_null() || b.is_null()) return a.is_null() && b.is_null();
  return Compare(type, a, b) == 0;
}

int64_t Cardinality(const Array& array) { return static_cast<int64_t>(array.elements.size()); }
std::optional<ArrayDimension> DimensionOf(const Array& array, int64_t number) {
  const ArrayShape shape = ShapeOf(array);
  if (number < 1 || number > std::ssize(shape)) return std::nullopt;
  return shape[static_cast<size_t>(number - 1)];
}
template <auto kProperty>
std::optional<int64_t> OfDimension(const Array& array, int64_t number) {
  const std::optional<ArrayDimension> dimension = DimensionOf(array, number);
  if (!dimension) return std::nullopt;
  return std::invoke(kProperty, *dimension);
}
std::optional<int64_t> Dimensions(const Array& array) {
  if (array.elements.empty()) return std::nullopt;
  return std::ssize(ShapeOf(array));
}
std::optional<std::string> Bounds(const Array& array) {
  if (array.elements.empty()) return std::nullopt;
  return ShapeText(ShapeOf(array));
}

int32_t FirstSubscript(const Array& array) {
  return array.shape.empty() ? 1 : array.shape[0].lower;
}

Datum Element(const Array& array, int64_t subscript) {
  const int64_t index = subscript - FirstSubscript(array);
  if (array.shape.size() > 1 || index < 0 || index >= Cardinality(array)) return Datum();
  return array.elements[static_cast<size_t>(index)];
}

absl::Status RequireOneDimension(const Array& array, absl::string_view action) {
  if (array.shape.size() <= 1) return absl::OkStatus();
  return SqlError(sqlstate::kFeatureNotSupported,
                  absl::StrCat(action, " multidimensional arrays is not supported"));
}

// --- Building arrays ---

// Gives `changed` the lower bound of the one-dimensional array `original`.
absl::StatusOr<Array> BoundedLike(const Datum& original, Array changed) {
  if (original.is_null()) return changed;
  if (original.array().shape.size() > 1)
    return SqlError(sqlstate::kDataException, "argument must be empty or one-dimensional array");
  const auto length = static_cast<int32_t>(changed.elements.size());
  return Reshaped(std::move(changed), {{length, FirstSubscript(original.array())}});
}

absl::StatusOr<Array> Append(const Datum& array, const Datum& element) {
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddElementsOf(array));
  RETURN_IF_ERROR(result.AddCopies(element, 1));
  return BoundedLike(array, result.Finish());
}
absl::StatusOr<Array> Prepend(const Datum& element, const Datum& array) {
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddCopies(element, 1));
  RETURN_IF_ERROR(result.AddElementsOf(array));
  return BoundedLike(array, result.Finish());
}
// An array with one dimension less becomes one slice of the other.
absl::StatusOr<Datum> Concatenate(const Datum& a, const Datum& b) {
  if (a.is_null()) return b;
  if (b.is_null() || b.array().elements.empty()) return a;
  if (a.array().elements.empty()) return b;
  ArrayShape shape = ShapeOf(a.array()), added = ShapeOf(b.array());
  if (shape.size() < added.size()) std::swap(shape, added);
  if (added.size() < shape.size()) added.insert(added.begin(), ArrayDimension{.length = 1});
  if (!std::equal(shape.begin() + 1, shape.end(), added.begin() + 1, added.end())) {
    return SqlError(sqlstate::kArraySubscriptError, "cannot concatenate incompatible arrays");
  }
  shape[0].length += added[0].length;
  ArrayBuilder elements;
  RETURN_IF_ERROR(elements.AddElementsOf(a));
  RETURN_IF_ERROR(elements.AddElementsOf(b));
  ASSIGN_OR_RETURN(Array result, Reshaped(elements.Finish(), std::move(shape)));
  return Datum(std::move(result));
}
absl::StatusOr<std::optional<Array>> Remove(const Function& self, const Datum& array,
                                            const Datum& element) {
  if (array.is_null()) return std::nullopt;
  RETURN_IF_ERROR(RequireOneDimension(array.array(), "removing elements from"));
  Elements elements = array.array().elements;
  std::erase_if(elements,
                [&](const Datum& other) { return Same(ElementType(self), other, element); });
  return BoundedLike(array, {std::move(elements)});
}
absl::StatusOr<Datum> Replace(const Function& self, const Datum& array, const Datum& from,
                              const Datum& to) {
  if (array.is_null()) return Datum();
  return MapElements(array.array(), [&](const Datum& element) {
    return Same(ElementType(self), element, from) ? to : element;
  });
}

absl::StatusOr<Array> TrimArray(const Array& array, int64_t count) {
  ArrayShape shape = ShapeOf(array);
  const int32_t length = shape.empty() ? 0 : shape[0].length;
  if (count < 0 || count > length) {
    return SqlError(sqlstate::kArraySubscriptError,
                    absl::StrCat("number of elements to trim must be between 0 and ", length));
  }
  if (count == length) return Array();
  for (ArrayDimension& dimension : shape) dimension.lower = 1;
  shape[0].length -= static_cast<int32_t>(count);
  const auto end = array.elements.end() - count * (Cardinality(array) / length);
  return Reshaped({Elements(array.elements.begin(), end)}, std::move(shape));
}

// The element is followed by the lengths of the dimensions, and optionally by their lower bounds.
absl::StatusOr<Array> Fill(const Datum& element, Arguments arguments) {
  ArrayShape shape;
  for (size_t i = 1; i < arguments.size(); ++i) {
    if (arguments[i].is_null())
      return SqlError(sqlstate::kNullNotAllowed,
                      "dimension array or low bound array cannot be null");
    const Array& numbers = arguments[i].array();
    if (i == 1) shape.resize(numbers.elements.size());
    if (numbers.shape.size() > 1 || numbers.elements.size() != shape.size()) {
      return SqlError(sqlstate::kArraySubscriptError, "wrong number of array subscripts");
    }
    for (size_t j = 0; j < shape.size(); ++j) {
      if (numbers.elements[j].is_null())
        return SqlError(sqlstate::kNullNotAllowed, "dimension values cannot be null");
      (i == 1 ? shape[j].length : shape[j].lower) =
          static_cast<int32_t>(numbers.elements[j].integer());
    }
  }
  ASSIGN_OR_RETURN(const size_t count, ElementCountOf(shape));
  ArrayBuilder result;
  RETURN_IF_ERROR(result.AddCopies(element, count));
  return Reshaped(result.Finish(), std::move(shape));
}

// --- Searching ---

Array SubscriptsOf(const Array& array, int64_t number, Arguments arguments) {
  const ArrayDimension dimension = DimensionOf(array, number).value_or(ArrayDimension());
  Elements subscripts;
  for (int64_t i = dimension.lower; i <= UpperBoundOf(dimension); ++i) subscripts.emplace_back(i);
  if (arguments.size() > 2 && arguments[2].boolean())
    std::reverse(subscripts.begin(), subscripts.end());
  return {std::move(subscripts)};
}

absl::StatusOr<Datum> Positions(const Function& self, const Datum& array, const Datum& element) {
  if (array.is_null()) return Datum();
  RETURN_IF_ERROR(RequireOneDimension(array.array(), "searching for elements in"));
  Array positions;
  int64_t subscript = FirstSubscript(array.array());
  for (const Datum& other : array.array().elements) {
    if (Same(ElementType(self), other, element)) positions.elements.emplace_back(subscript);
    ++subscript;
  }
  return Datum(std::move(positions));
}
absl::StatusOr<Datum> PositionFrom(const Function& self, const Datum& array, const Datum& element,
                                   const Datum& begin) {
  if (array.is_null() || begin.is_null()) return Datum();
  ASSIGN_OR_RETURN(const Datum positions, Positions(self, array, element));
  for (const Datum& position : positions.array().elements) {
    if (position.integer() >= begin.integer()) return position;
  }
  return Datum();
}
absl::StatusOr<Datum> Position(const Function& self, const Datum& array, const Datum& element) {
  return PositionFrom(self, array, element, Datum(int64_t{INT32_MIN}));
}

// A null element never matches.
// Implements width_bucket() for the sorted lower bounds of the buckets.
absl::StatusOr<int64_t> BucketAmong(const Function& self, const Datum& value, const Array& bounds) {
  if (ShapeOf(bounds).size() > 1)
    return SqlError(sqlstate::kArraySubscriptError, "thresholds must be one-dimensional array");
  if (std::ranges::any_of(bounds.elements, &Datum::is_null))
    return SqlError("22004", "thresholds array must not contain NULLs");
  const auto is_reached = [&](const Datum& bound) {
    return Compare(self.arguments[0], bound, value) <= 0;
  };
  return std::ranges::partition_point(bounds.elements, is_reached) - bounds.elements.begin();
}

bool Has(const Type& type, const Array& array, const Datum& element) {
  return !element.is_null() &&
         std::any_of(array.elements.begin(), array.elements.end(), [&](const Datum& other) {
           return !other.is_null() && Compare(type, other, element) == 0;
         });
}
// Whether all, or any, of the elements of `part` are in `array`.
template <bool kAll>
absl::StatusOr<bool> Contains(const Function& self, const Array& array, const Array& part) {
  for (const Datum& element : part.elements) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (Has(ElementType(self), array, element) != kAll) return !kAll;
  }
  return kAll;
}
absl::StatusOr<bool> IsContained(const Function& self, const Array& part, const Array& array) {
  return Contains<true>(self, array, part);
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
absl::StatusOr<Datum> JoinElements(const Function& self, const Evaluation& in, const Datum& array,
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

// Implements pg_options_to_table(), which splits texts of the form name=value.
Array SplitOptions(const Function& self, const Array& options) {
  Array rows;
  for (const Datum& option : options.elements) {
    if (option.is_null()) continue;
    const std::string& text = option.text();
    const size_t at = text.find('=');
    rows.elements.emplace_back(Record{
        self.result,
        {Datum(text.substr(0, at)), at == text.npos ? Datum() : Datum(text.substr(at + 1))}});
  }
  return rows;
}

constexpr FunctionEntry kArrayFunctions[] = {
    {"array_length(T[], int4) int4", Wrap<OfDimension<&ArrayDimension::length>>},
    {"array_upper(T[], int4) int4", Wrap<OfDimension<UpperBoundOf>>},
    {"array_lower(T[], int4) int4", Wrap<OfDimension<&ArrayDimension::lower>>},
    {"array_ndims(T[]) int4", Wrap<Dimensions>},
    {"array_dims(T[]) text", Wrap<Bounds>},
    {"cardinality(T[]) int4", Wrap<Cardinality>},
    {"[](T[], int4) T", Wrap<Element>},

    {"array_append(T[], T) T[]", Wrap<Append>, kTakesNulls},
    {"array_prepend(T, T[]) T[]", Wrap<Prepend>, kTakesNulls},
    {"array_cat(T[], T[]) T[]", Wrap<Concatenate>, kTakesNulls},
    {"array_remove(T[], T) T[]", Wrap<Remove>, kTakesNulls},
    {"array_replace(T[], T, T) T[]", Wrap<Replace>, kTakesNulls},
    {"trim_array(T[], int4) T[]", Wrap<TrimArray>},
    {"array_fill(T, int4[], int4[]?) T[]", Wrap<Fill>, kTakesNulls},
    // The only string type accepted as an element is text, so that varchar || 'b' yields text.
    {"||(V[], V) V[]", Wrap<Append>, kTakesNulls},
    {"||(V, V[]) V[]", Wrap<Prepend>, kTakesNulls},
    {"||(text[], text) text[]", Wrap<Append>, kTakesNulls},
    {"||(text, text[]) text[]", Wrap<Prepend>, kTakesNulls},
    {"||(T[], T[]) T[]", Wrap<Concatenate>, kTakesNulls},

    {"array_position(T[], T) int4", Wrap<Position>, kTakesNulls},
    {"array_position(T[], T, int4) int4", Wrap<PositionFrom>, kTakesNulls},
    {"width_bucket(T, T[]) int4", Wrap<BucketAmong>, 0, runtime::Level::k2},
    {"array_positions(T[], T) int4[]", Wrap<Positions>, kTakesNulls},
    {"generate_subscripts(T[], int4, bool?) setof int4", Wrap<SubscriptsOf>},
    {"@>(T[], T[]) bool", Wrap<Contains<true>>, 0, runtime::Level::k1, &kArrayContainsSupport},
    {"<@(T[], T[]) bool", Wrap<IsContained>, 0, runtime::Level::k1, &kArrayContainedSupport},
    {"&&(T[], T[]) bool", Wrap<Contains<false>>, 0, runtime::Level::k1, &kArraysOverlapSupport},

    {"array_to_string(T[], text) text", Wrap<JoinElements>, kStable | kTakesNulls},
    {"array_to_string(T[], text, text) text", Wrap<JoinWithNulls>, kStable | kTakesNulls},
    {"string_to_array(text, text) text[]", Wrap<Split>, kTakesNulls},
    {"string_to_array(text, text, text) text[]", Wrap<SplitWithNulls>, kTakesNulls},
    {"string_to_table(text, text) setof text", Wrap<Split>, kTakesNulls},
    {"string_to_table(text, text, text) setof text", Wrap<SplitWithNulls>, kTakesNulls},
    {"pg_options_to_table(text[]) setof option_name text, option_value text", Wrap<SplitOptions>},
};

}  // namespace

FunctionEntries ArrayFunctions() { return kArrayFunctions; }

}  // namespace sql
