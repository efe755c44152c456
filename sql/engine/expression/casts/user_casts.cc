#include "sql/engine/expression/casts/user_casts.h"

#include <algorithm>

#include "sql/engine/catalog/objects/user_operator.h"

namespace sql {

const UserCast* UserCasts::Find(const Type& from, const Type& to) const {
  if (!all_) all_ = catalog_.OfKind<UserCast>(Object::Kind::kCast);
  if (all_->empty()) return nullptr;
  const Type source = PlainTypeOf(from);
  const Type target = PlainTypeOf(to);
  for (const UserCast* const cast : *all_) {
    if (cast->source() == OidOf(source) && cast->target() == OidOf(target) &&
        (only_ == nullptr || std::ranges::count(*only_, cast->id.value()) > 0))
      return cast;
  }
  return from.array && to.array ? Find(ElementTypeOf(source), ElementTypeOf(target)) : nullptr;
}

bool UserCasts::Allow(const Type& from, const Type& to, CastContext context) const {
  const UserCast* const cast = Find(from, to);
  if (cast == nullptr) return false;
  if (context == CastContext::kImplicit) return cast->context == UserCast::Context::kImplicit;
  return context == CastContext::kExplicit || cast->context != UserCast::Context::kExplicit;
}

const std::vector<uint64_t>* UserCasts::None() {
  static const auto* const kNoCasts = new std::vector<uint64_t>();
  return kNoCasts;
}

bool Resolver::Converts(const Type& from, const Type& to, CastContext context) const {
  if (user_casts_ == nullptr || user_casts_->Find(from, to) == nullptr)
    return CanCast(from, to, context);
  return user_casts_->Allow(from, to, context);
}

}  // namespace sql
