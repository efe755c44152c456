#include "sql/engine/expression/resolver/polymorphism.h"

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "sql/engine/catalog/objects/range_parts.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/expression/function.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/expression/resolver/former_types.h"
#include "sql/engine/expression/routine_function.h"
#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/containers/range.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// A domain keeps the modifier of its base type.
Type WithoutOwnModifier(Type type) {
  if (!type.definition) type.modifier = -1;
  return type;
}

absl::StatusOr<Type> ArrayFor(const Type& element) {
  if (!element.array) return ArrayTypeOf(element);
  return SqlError(sqlstate::kUndefinedObject,
                  absl::StrCat("could not find array type for data type ", KindName(element)));
}

}  // namespace

void PolymorphicTypes::SetElement(const Type& type) {
  Type given = type;
  if (element_) UseFormerTypeToMatch(&*element_, &given);
  fits_ = fits_ && (!element_ || OidOf(*element_) == OidOf(given));
  if (!element_) element_ = WithoutOwnModifier(type);
}

void PolymorphicTypes::SetRange(uint32_t declared, const Type& given) {
  std::optional<Type>& range = IsAnyCompatible(declared) ? compatible_range_ : range_;
  fits_ = fits_ && !given.array &&
          (IsAnyRange(declared) ? IsRange(given.id) : IsMultirange(given.id)) &&
          (!range || SameKind(*range, RangeTypeOf(given)));
  if (fits_) range = RangeTypeOf(given);
}

void PolymorphicTypes::Add(uint32_t declared, const Type& given) {
  declared_.push_back(declared);
  if (IsUnknown(given)) return;
  const bool is_array =
      declared == pseudo_type::kAnyArray || declared == pseudo_type::kAnyCompatibleArray;
  if (is_array && !given.array) {
    fits_ = false;
    return;
  }
  Type element = is_array ? ElementTypeOf(BaseTypeOf(given)) : given;
  if (IsAnyRange(declared) || IsAnyMultirange(declared)) {
    SetRange(declared, given);
    if (!fits_) return;
    element = BoundTypeOf(given);
  }
  if (!IsAnyCompatible(declared)) return SetElement(element);
  compatible_.push_back(WithoutOwnModifier(std::move(element)));
}

std::optional<Type> PolymorphicTypes::Compatible() const {
  std::vector<ExpressionPtr> samples;
  samples.reserve(compatible_.size());
  for (const Type& type : compatible_) samples.push_back(MakeConstant(type, Datum()));
  ParameterTypes none;
  const absl::StatusOr<Type> common = Resolver(&none).CommonType(samples, "", -1);
  const auto converts = [&common](const Type& type) {
    return Resolver::CanCast(type, *common, CastContext::kImplicit);
  };
  if (!common.ok() || !std::ranges::all_of(compatible_, converts)) return std::nullopt;
  return *common;
}

bool PolymorphicTypes::Agree() const {
  const auto has = [this](uint32_t type) { return std::ranges::count(declared_, type) > 0; };
  if (!fits_ || (has(pseudo_type::kAnyNonArray) && element_ && element_->array)) return false;
  if (has(pseudo_type::kAnyEnum) &&
      (!element_ || element_->id != TypeId::kEnum || element_->array || IsDomain(*element_))) {
    return false;
  }
  if (compatible_.empty()) return true;
  const std::optional<Type> common = Compatible();
  return common && !(has(pseudo_type::kAnyCompatibleNonArray) && common->array) &&
         (!compatible_range_ || SameKind(SubtypeOf(*compatible_range_), *common));
}

absl::StatusOr<Type> PolymorphicTypes::Actual(const Catalog& catalog, uint32_t declared) const {
  if (!IsPolymorphic(declared)) return DeclaredType(catalog, declared);
  const bool compatible = IsAnyCompatible(declared);
  std::optional<Type> type = compatible ? Compatible() : element_;
  std::string which;
  if (type && (IsAnyRange(declared) || IsAnyMultirange(declared))) {
    type = compatible ? compatible_range_ : range_;
    if (type && IsAnyMultirange(declared)) type = MultirangeTypeOf(catalog, *type);
    which = absl::StrCat(FindSignatureType(declared)->name, " ");
  }
  if (!type) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    absl::StrCat("could not determine polymorphic type ", which,
                                 "because input has type unknown"));
  }
  const bool is_array =
      declared == pseudo_type::kAnyArray || declared == pseudo_type::kAnyCompatibleArray;
  return is_array ? ArrayFor(*type) : *type;
}

}  // namespace sql
