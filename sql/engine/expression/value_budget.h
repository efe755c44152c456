// ValueBudget: bounds the values that one expression or one computed row holds at the same time.
//
// Functions limit each single result, but many such results together could still exhaust memory. A
// copy of a budget is a checkpoint: assigning it back releases the values added since.
#ifndef SQL_ENGINE_EXPRESSION_VALUE_BUDGET_H_
#define SQL_ENGINE_EXPRESSION_VALUE_BUDGET_H_

#include <cstddef>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {

class ValueBudget {
 public:
  static constexpr size_t kBytesMax = 2 * kValueBytesMax;

  // Returns false if the budget is exceeded. The caller then reports Exceeded().
  [[nodiscard]] bool Add(const Datum& value) {
    if (value.kind() == Datum::Kind::kText) bytes_ += value.text().size();
    if (value.kind() >= Datum::Kind::kArray) bytes_ += value.bytes();
    return bytes_ <= kBytesMax;
  }

  size_t bytes() const { return bytes_; }

  [[gnu::cold]] static absl::Status Exceeded() {
    return SqlError({.sqlstate = sqlstate::kOutOfMemory,
                     .message = "out of memory",
                     .detail = absl::StrCat("The values computed for one row need more than ",
                                            kBytesMax, " bytes.")});
  }

 private:
  size_t bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_VALUE_BUDGET_H_
