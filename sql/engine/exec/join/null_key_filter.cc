#include "sql/engine/exec/join/null_key_filter.h"

#include <cstddef>
#include <utility>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/exec/step.h"

namespace sql {

absl::Status NullKeyFilter::AddRight(const ColumnBatch& rows) {
  const RowFlags nulls = NullsInAny(shape_.right_keys.Of(rows));
  for (const uint32_t row : rows.selected) {
    const bool has_null = !nulls.empty() && nulls[row] != 0;
    RETURN_IF_ERROR((has_null ? with_null_ : without_null_).Add(RowOfBatch(rows, row)));
  }
  return absl::OkStatus();
}

absl::Status NullKeyFilter::Narrow(ColumnBatch* left_rows) const {
  const RowFlags nulls = NullsInAny(shape_.left_keys.Of(*left_rows));
  for (const uint32_t row : std::exchange(left_rows->selected, {})) {
    const bool has_null = !nulls.empty() && nulls[row] != 0;
    bool unknown = false;
    if (has_null || !with_null_.empty()) {
      const Row left = RowOfBatch(*left_rows, row);
      ASSIGN_OR_RETURN(unknown, MayMatch(left, with_null_));
      if (!unknown && has_null) {
        ASSIGN_OR_RETURN(unknown, MayMatch(left, without_null_));
      }
    }
    if (!unknown) left_rows->selected.push_back(row);
  }
  return absl::OkStatus();
}

absl::StatusOr<bool> NullKeyFilter::MayMatch(const Row& left, const RowStore& rights) const {
  const ExpressionPtr& condition = shape_.rules.plan.condition;
  RowStore::Reader reader(&rights);
  for (size_t i = 0; i < rights.size(); ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    ASSIGN_OR_RETURN(const Row* const right, reader.Get(i));
    if (!KeysMayBeEqual(left, *right)) continue;
    if (condition == nullptr) return true;
    Row both(left.begin(), left.begin() + static_cast<ptrdiff_t>(shape_.left_width));
    both.insert(both.end(), right->begin(), right->end());
    ASSIGN_OR_RETURN(const bool holds, Holds(*condition, On(&context_, &both)));
    if (holds) return true;
  }
  return false;
}

bool NullKeyFilter::KeysMayBeEqual(const Row& left, const Row& right) const {
  for (size_t i = 0; i < shape_.key_types.size(); ++i) {
    const Datum& a = left[shape_.left_keys.slots()[i]];
    const Datum& b = right[shape_.right_keys.slots()[i]];
    if (!a.is_null() && !b.is_null() && Compare(shape_.key_types[i], a, b) != 0) return false;
  }
  return true;
}

}  // namespace sql
