#include "sql/engine/expression/resolver/former_types.h"

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>

#include "sql/engine/expression/type_category.h"
#include "sql/engine/types/client_address.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/numbers/unsigned_value.h"

namespace sql {
namespace {

// Whether the value is a text that starts like a position, but is none.
bool IsMistypedLsn(const Datum& value) {
  if (value.is_null()) return false;
  const std::string& text = value.text();
  const size_t end = text.find_first_not_of(" 0123456789ABCDEFabcdef");
  return end > 0 && end != std::string::npos && text[end] == '/' && !ParseLsn(text).ok();
}

}  // namespace

std::optional<std::vector<Type>> FormerTypesOf(absl::Span<const Type> types) {
  const auto has_former = [](const Type& type) { return FormerTypeOf(type).has_value(); };
  if (std::ranges::none_of(types, has_former)) return std::nullopt;
  std::vector<Type> former(types.begin(), types.end());
  for (Type& type : former) type = FormerTypeOf(type).value_or(type);
  return former;
}

void UseFormerTypeToMatch(Type* a, Type* b) {
  for (const auto& [one, other] : {std::pair(a, b), std::pair(b, a)}) {
    const std::optional<Type> former = FormerTypeOf(*one);
    if (former && former->array == other->array &&
        CategoryOf({former->id}) == CategoryOf({other->id}))
      *one = *former;
  }
}

bool IsAddressAsText(const Type& from, const Type& to, CastContext context) {
  return from == kClientAddressType && IsText(to.id) && context == CastContext::kImplicit;
}

bool IsLiteralOnlyForText(const ExpressionPtr& expression, const Type& type) {
  if ((type.id != TypeId::kPgLsn && type.id != TypeId::kInet) || !IsUnknown(expression->type))
    return false;
  const auto* const literal = As<Constant>(expression);
  return literal != nullptr && !literal->value.is_null() &&
         !FromText(type, literal->value.text(), {}).ok();
}

bool IsMeantAsLsn(const ExpressionPtr& operand) {
  const auto* const constant = As<Constant>(operand);
  if (constant == nullptr || constant->value.is_null()) return false;
  if (!IsUnknown(operand->type)) return operand->type.id == TypeId::kPgLsn;
  const absl::StatusOr<Datum> list = FromText(ArrayTypeOf(kTextType), constant->value.text(), {});
  return list.ok() ? std::ranges::any_of(list->array().elements, IsMistypedLsn)
                   : IsMistypedLsn(constant->value);
}

}  // namespace sql
