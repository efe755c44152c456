// PolymorphicTypes: what anyelement, anycompatible and their relatives stand for in one call of a
// routine (PostgreSQL's manual, 38.2.5).
#ifndef SQL_ENGINE_EXPRESSION_RESOLVER_POLYMORPHISM_H_
#define SQL_ENGINE_EXPRESSION_RESOLVER_POLYMORPHISM_H_

#include <cstdint>
#include <optional>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/types/type.h"

namespace sql {

class PolymorphicTypes {
 public:
  // Records an argument for a parameter of the polymorphic type `declared`.
  void Add(uint32_t declared, const Type& given);
  // Whether the arguments so far fit their parameters and each other.
  bool Agree() const;
  // Returns the type for a declared one, which need not be polymorphic. Fails with 42804 if the
  // arguments do not determine it.
  absl::StatusOr<Type> Actual(const Catalog& catalog, uint32_t declared) const;

 private:
  void SetElement(const Type& type);
  void SetRange(uint32_t declared, const Type& given);
  std::optional<Type> Compatible() const;

  bool fits_ = true;
  std::optional<Type> element_;
  std::optional<Type> range_;
  std::vector<Type> compatible_;
  std::optional<Type> compatible_range_;
  std::vector<uint32_t> declared_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_RESOLVER_POLYMORPHISM_H_
