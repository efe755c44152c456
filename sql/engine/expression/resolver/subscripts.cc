// Subscripts and slices: reading them, and assigning to them.
#include "sql/engine/expression/resolver/subscripts.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/user_casts.h"
#include "sql/engine/expression/functions/containers/records.h"
#include "sql/engine/expression/json/jsonb_edits.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/extension_registrar.h"
#include "sql/engine/types/value_limit.h"

namespace sql {
namespace {

// The subscripts from `first` to `last` of one dimension.
struct Extent {
  int64_t first = 0;
  int64_t last = 0;
};
using Box = std::vector<Extent>;

// Stands for a slice bound that is left out. It is beyond the range of subscripts.
constexpr int64_t kOmitted = INT64_MAX;

absl::Status SubscriptError(absl::string_view message) {
  return SqlError(sqlstate::kArraySubscriptError, message);
}

// Reads the subscripts that start at argument `from`. A slice has two for each dimension, and takes
// those that are left out from `shape`.
template <typename Values>
absl::StatusOr<Box> BoxOf(const Values& arguments, size_t from, bool slice,
                          const ArrayShape& shape) {
  Box box;
  for (size_t i = from; i < arguments.size(); i += slice ? 2 : 1) {
    const Datum& last = arguments[slice ? i + 1 : i];
    if (arguments[i].is_null() || last.is_null()) {
      return SqlError(sqlstate::kNullNotAllowed, "array subscript in assignment must not be null");
    }
    box.push_back({arguments[i].integer(), last.integer()});
  }
  for (size_t i = 0; slice && i < shape.size(); ++i) {
    if (i == box.size()) box.push_back({kOmitted, kOmitted});
    if (box[i].first == kOmitted) box[i].first = shape[i].lower;
    if (box[i].last == kOmitted) box[i].last = UpperBoundOf(shape[i]);
  }
  return box;
}

bool IsWithin(const Box& box, const ArrayShape& shape) {
  return absl::c_equal(box, shape, [](Extent extent, ArrayDimension dimension) {
    return extent.first >= dimension.lower && extent.last <= UpperBoundOf(dimension);
  });
}

// Returns the positions in Array::elements of a box that is within `shape`.
std::vector<int64_t> PositionsOf(const Box& box, const ArrayShape& shape) {
  std::vector<int64_t> positions = {0};
  for (size_t i = 0; i < box.size(); ++i) {
    for (const int64_t outer : std::exchange(positions, {})) {
      for (int64_t at = box[i].first; at <= box[i].last; ++at)
        positions.push_back(outer * shape[i].length + at - shape[i].lower);
    }
  }
  return positions;
}

absl::StatusOr<Datum> ElementAt(const Array& array, Arguments arguments) {
  const ArrayShape shape = ShapeOf(array);
  ASSIGN_OR_RETURN(const Box box, BoxOf(arguments, 1, /*slice=*/false, shape));
  return IsWithin(box, shape) ? array.elements[PositionsOf(box, shape)[0]] : Datum();
}

absl::StatusOr<Array> SliceOf(const Array& array, Arguments arguments) {
  const ArrayShape shape = ShapeOf(array);
  ASSIGN_OR_RETURN(Box box, BoxOf(arguments, 1, /*slice=*/true, shape));
  if (box.size() > shape.size()) return Array();
  ArrayShape sliced;
  for (size_t i = 0; i < box.size(); ++i) {
    box[i] = {std::max<int64_t>(box[i].first, shape[i].lower),
              std::min(box[i].last, UpperBoundOf(shape[i]))};
    if (box[i].first > box[i].last) return Array();
    sliced.push_back({.length = static_cast<int32_t>(box[i].last - box[i].first + 1)});
  }
  Array slice;
  for (const int64_t at : PositionsOf(box, shape)) slice.elements.push_back(array.elements[at]);
  return Reshaped(std::move(slice), std::move(sliced));
}

// Pads an array with nulls until it covers `box`. One with several dimensions cannot grow.
absl::StatusOr<Array> Covering(const Array& array, Box box) {
  const ArrayShape old = ShapeOf(array);
  if (!old.empty() && old.size() != box.size())
    return SubscriptError("wrong number of array subscripts");
  for (const Extent& extent : box) {
    if (extent.first == kOmitted || extent.last == kOmitted)
      return SubscriptError("array slice subscript must provide both boundaries");
    if (!old.empty() && extent.first > extent.last)
      return SubscriptError("upper bound cannot be less than lower bound");
  }
  if (IsWithin(box, old)) return array;
  if (old.size() > 1) return SubscriptError("array subscript out of range");
  if (!old.empty())
    box[0] = {std::min<int64_t>(box[0].first, old[0].lower),
              std::max(box[0].last, UpperBoundOf(old[0]))};
  ArrayShape shape;
  for (const auto& [first, last] : box) {
    shape.push_back({static_cast<int32_t>(std::clamp<int64_t>(last - first + 1, -1, INT32_MAX)),
                     static_cast<int32_t>(first)});
  }
  ASSIGN_OR_RETURN(const size_t count, ElementCountOf(shape));
  RETURN_IF_ERROR(CheckValueBytes(count * sizeof(Datum)));
  Array grown{Row(count)};
  if (!old.empty())
    absl::c_copy(array.elements, grown.elements.begin() + (old[0].lower - box[0].first));
  return Reshaped(std::move(grown), std::move(shape));
}

template <typename Values>
absl::StatusOr<Datum> AssignToBox(const Datum& old, const Datum& value, bool slice,
                                  const Values& arguments, size_t from) {
  const Array none;
  const Array& array = old.is_null() ? none : old.array();
  ASSIGN_OR_RETURN(const Box box, BoxOf(arguments, from, slice, ShapeOf(array)));
  if (slice && value.is_null()) return old;
  ASSIGN_OR_RETURN(Array changed, Covering(array, box));
  if (changed.elements.empty()) return Datum(std::move(changed));
  const std::vector<int64_t> positions = PositionsOf(box, ShapeOf(changed));
  if (slice && value.array().elements.size() < positions.size())
    return SubscriptError("source array too small");
  for (size_t i = 0; i < positions.size(); ++i)
    changed.elements[positions[i]] = slice ? value.array().elements[i] : value;
  return Datum(std::move(changed));
}

absl::StatusOr<Datum> AssignInArray(const Datum& old, const Datum& value, bool slice,
                                    Arguments arguments) {
  return AssignToBox(old, value, slice, arguments, 3);
}

// int2vector and oidvector count from 0.
absl::StatusOr<Array> CountedFromZero(const Array& vector) {
  return Reshaped(vector, {{.length = static_cast<int32_t>(vector.elements.size()), .lower = 0}});
}

std::optional<std::string> ByteOfName(const std::string& name, int64_t index) {
  if (index < 0 || index >= LengthOf({TypeId::kName})) return std::nullopt;
  return std::string(absl::ClippedSubstr(name, static_cast<size_t>(index), 1));
}

// --- Binding ---

using Subscripts = std::vector<BoundSubscript>;

absl::Status NoSubscripts(const Type& type, int position) {
  return SqlError(sqlstate::kDatatypeMismatch,
                  absl::StrCat("cannot subscript type ", KindName(type),
                               " because it does not support subscripting"),
                  position);
}

absl::StatusOr<ExpressionPtr> JsonbPathOf(Resolver* resolver, const Subscripts& subscripts,
                                          int position) {
  if (HasSlice(subscripts))
    return SqlError(sqlstate::kDatatypeMismatch, "jsonb subscript does not support slices",
                    position);
  std::vector<ExpressionPtr> steps;
  for (const BoundSubscript& subscript : subscripts) {
    const Type& type = subscript.upper->type;
    const UserCasts::Only built_in(resolver->user_casts(), UserCasts::None());
    if (!Resolver::CanCast(type, kIntegerType, CastContext::kImplicit) &&
        !Resolver::CanCast(type, kTextType, CastContext::kImplicit)) {
      return SqlError(sqlstate::kDatatypeMismatch,
                      absl::StrCat("subscript type ", KindName(type), " is not supported"),
                      position);
    }
    ASSIGN_OR_RETURN(steps.emplace_back(),
                     resolver->Cast(subscript.upper, kTextType, CastContext::kExplicit, position));
  }
  return resolver->MakeArray(std::move(steps), position);
}

// Returns null unless an extension has registered subscripts for the type.
const SubscriptRules* SubscriptRulesOf(const Type& type) {
  return type.array ? nullptr : FindRecordOfExtension<SubscriptRules>(type.id);
}

}  // namespace

bool HasSlice(const Subscripts& subscripts) {
  return absl::c_any_of(subscripts,
                        [](const BoundSubscript& subscript) { return subscript.slice; });
}

absl::StatusOr<ExpressionPtr> CastToPart(Resolver* resolver, ExpressionPtr value, const Type& part,
                                         int position) {
  if (!resolver->Converts(value->type, part, CastContext::kAssignment)) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    absl::StrCat("subscripted assignment requires type ", KindName(part),
                                 " but expression is of type ", KindName(value->type)),
                    position);
  }
  return resolver->Cast(std::move(value), part, CastContext::kAssignment, position);
}

// Appends the arguments that BoxOf() reads.
absl::Status AppendSubscriptBounds(Resolver* resolver, Subscripts subscripts, int position,
                                   std::vector<ExpressionPtr>* arguments) {
  RETURN_IF_ERROR(CheckDimensionCount(subscripts.size()));
  const auto cast = [&](ExpressionPtr bound) -> absl::StatusOr<ExpressionPtr> {
    if (bound == nullptr) return MakeConstant(kBigintType, Datum(kOmitted));
    if (!resolver->Converts(bound->type, kIntegerType, CastContext::kAssignment)) {
      return SqlError(sqlstate::kDatatypeMismatch, "array subscript must have type integer",
                      position);
    }
    return resolver->Cast(std::move(bound), kIntegerType, CastContext::kAssignment, position);
  };
  for (BoundSubscript& subscript : subscripts) {
    if (HasSlice(subscripts)) {
      // Next to a slice, [n] means [1:n].
      if (!subscript.slice) subscript.lower = MakeConstant(kIntegerType, Datum(int64_t{1}));
      ASSIGN_OR_RETURN(arguments->emplace_back(), cast(subscript.lower));
    }
    ASSIGN_OR_RETURN(arguments->emplace_back(), cast(subscript.upper));
  }
  return absl::OkStatus();
}

std::optional<size_t> IndexOfElement(const Datum& array, absl::Span<const Datum> subscripts) {
  if (array.is_null() || array.array().elements.empty()) return std::nullopt;
  const ArrayShape& shape = array.array().shape;
  if (subscripts.size() != std::max<size_t>(shape.size(), 1)) return std::nullopt;
  int64_t index = 0;
  for (size_t i = 0; i < subscripts.size(); ++i) {
    if (subscripts[i].is_null() || subscripts[i].integer() >= INT32_MAX) return std::nullopt;
    const ArrayDimension dimension = shape.empty() ? ArrayDimension() : shape[i];
    const int64_t offset = subscripts[i].integer() - dimension.lower;
    if (offset < 0 || (shape.size() > 1 && offset >= dimension.length)) return std::nullopt;
    index = index * dimension.length + offset;
  }
  return index;
}

std::optional<std::vector<int64_t>> IndexesOfSlice(const Datum& array,
                                                   absl::Span<const Datum> subscripts,
                                                   const Datum& source) {
  if (array.is_null() || array.array().elements.empty() || source.is_null()) return std::nullopt;
  const ArrayShape shape = ShapeOf(array.array());
  const absl::StatusOr<Box> box = BoxOf(subscripts, 0, /*slice=*/true, shape);
  if (!box.ok() || box->size() != shape.size()) return std::nullopt;
  const size_t given = source.array().elements.size();
  size_t count = 1;
  for (size_t i = 0; i < shape.size(); ++i) {
    const auto [first, last] = (*box)[i];
    const int64_t last_max = shape.size() == 1 ? INT32_MAX - 1 : UpperBoundOf(shape[i]);
    if (first < shape[i].lower || first > last || last > last_max) return std::nullopt;
    count *= static_cast<size_t>(last - first + 1);
    if (count > given) return std::nullopt;
  }
  return PositionsOf(*box, shape);
}

absl::StatusOr<Datum> WithPart(const Datum& array, absl::Span<const Datum> subscripts, bool slice,
                               const Datum& value) {
  return AssignToBox(array, value, slice, subscripts, 0);
}

absl::StatusOr<ExpressionPtr> Resolver::MakeSubscripts(ExpressionPtr container,
                                                       Subscripts subscripts, int position) {
  container = Decided(std::move(container));
  if (IsVector(container->type))
    container =
        InternalCall<CountedFromZero, true>("vector", PlainTypeOf(container->type), {container});
  const Type type = BaseTypeOf(container->type);
  if (type == kJsonbType) {
    ASSIGN_OR_RETURN(const ExpressionPtr path, JsonbPathOf(this, subscripts, position));
    return MakeOperator("#>", {container, path}, position);
  }
  if (const SubscriptRules* const rules = SubscriptRulesOf(type))
    return rules->read(this, std::move(container), subscripts, position);
  const bool slice = HasSlice(subscripts), single = !slice && subscripts.size() == 1;
  if (!type.array && (type.id != TypeId::kName || !single)) return NoSubscripts(type, position);
  std::vector<ExpressionPtr> arguments = {container};
  RETURN_IF_ERROR(AppendSubscriptBounds(this, std::move(subscripts), position, &arguments));
  if (!type.array) return InternalCall<ByteOfName, true>("element", {TypeId::kChar}, arguments);
  if (slice) return InternalCall<SliceOf, true>("slice", type, arguments);
  if (!single) return InternalCall<ElementAt, true>("element", ElementTypeOf(type), arguments);
  ASSIGN_OR_RETURN(ExpressionPtr element, MakeOperator("[]", arguments, position));
  return Relabelled(std::move(element), ElementTypeOf(type));
}

absl::StatusOr<ExpressionPtr> Resolver::AssignSubscripts(ExpressionPtr container,
                                                         Subscripts subscripts, ExpressionPtr value,
                                                         int position) {
  const Type type = BaseTypeOf(container->type);
  if (const SubscriptRules* const rules = SubscriptRulesOf(type)) {
    return rules->assign(this, std::move(container), subscripts, std::move(value), position);
  }
  if (!type.array && type != kJsonbType) return NoSubscripts(type, position);
  const bool slice = HasSlice(subscripts);
  const Type wanted = slice ? type : ElementTypeOf(type);
  ASSIGN_OR_RETURN(value, CastToPart(this, std::move(value), wanted, position));
  if (!type.array) {
    ASSIGN_OR_RETURN(const ExpressionPtr path, JsonbPathOf(this, subscripts, position));
    const Datum numbered(IsInteger(subscripts[0].upper->type.id));
    return InternalCall<AssignInJsonb, false>(
        "assign", type, {std::move(container), path, value, MakeConstant(kBooleanType, numbered)});
  }
  std::vector<ExpressionPtr> arguments = {std::move(container), value,
                                          MakeConstant(kBooleanType, Datum(slice))};
  RETURN_IF_ERROR(AppendSubscriptBounds(this, std::move(subscripts), position, &arguments));
  return InternalCall<AssignInArray, false>("assign", type, std::move(arguments));
}

}  // namespace sql
