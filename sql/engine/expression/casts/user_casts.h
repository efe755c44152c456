// UserCasts: the casts of CREATE CAST that apply while one statement is bound.
//
// A user's cast replaces the automatic one through text. So that a later cast cannot change the
// meaning of a stored definition, the definition sees only the casts that it was made with.
#ifndef SQL_ENGINE_EXPRESSION_CASTS_USER_CASTS_H_
#define SQL_ENGINE_EXPRESSION_CASTS_USER_CASTS_H_

#include <cstdint>
#include <functional>
#include <optional>
#include <utility>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/expression/function.h"

namespace sql {

struct UserCast;  // Defined in sql/engine/catalog/objects/user_operator.h.

class UserCasts {
 public:
  // Applies a cast that Find() has returned. `to` is no domain.
  using Binder = std::function<absl::StatusOr<ExpressionPtr>(
      const UserCast& cast, const ExpressionPtr& operand, const Type& to, CastContext context)>;

  // `catalog` must outlive this object.
  UserCasts(const Catalog* catalog, Binder binder)
      : catalog_(*catalog), binder_(std::move(binder)) {}

  // Returns the cast between the base types, or else between the elements of two arrays, or null.
  const UserCast* Find(const Type& from, const Type& to) const;
  // Whether Find() returns a cast that applies in this context.
  bool Allow(const Type& from, const Type& to, CastContext context) const;
  const Binder& binder() const { return binder_; }

  // While it lives, only the casts among `ids` apply, or all if that is null. `casts` may be null.
  class Only {
   public:
    Only(UserCasts* casts, const std::vector<uint64_t>* ids) : casts_(casts) {
      if (casts_ != nullptr) before_ = std::exchange(casts_->only_, ids);
    }
    ~Only() {
      if (casts_ != nullptr) casts_->only_ = before_;
    }
    Only(const Only&) = delete;
    Only& operator=(const Only&) = delete;

   private:
    UserCasts* const casts_;
    const std::vector<uint64_t>* before_ = nullptr;
  };
  // An empty list for Only.
  static const std::vector<uint64_t>* None();

 private:
  const Catalog& catalog_;
  const Binder binder_;
  const std::vector<uint64_t>* only_ = nullptr;
  mutable std::optional<std::vector<const UserCast*>> all_;  // Listed at the first use.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_CASTS_USER_CASTS_H_
