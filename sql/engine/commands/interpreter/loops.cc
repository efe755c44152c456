#include "sql/engine/commands/interpreter/loops.h"

#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/commands/interpreter/conversion.h"
#include "sql/engine/types/type_definition.h"

namespace sql::plpgsql {
namespace {

absl::StatusOr<int64_t> LoopBound(const Datum& value, const char* name) {
  if (!value.is_null()) return value.integer();
  return SqlError(sqlstate::kNullNotAllowed, absl::StrCat(name, " of FOR loop cannot be null"));
}

absl::Status AssignFields(const Targets& into, const Datum& row, Variables* variables) {
  if (row.is_null()) return variables->AssignRow(into, {}, {});
  if (row.kind() != Datum::Kind::kRecord) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    "cannot assign non-composite value to a row variable");
  }
  std::vector<OutputColumn> columns;
  for (const RecordField& field : FieldsOf(row.record().type)) {
    columns.push_back({field.name, field.type});
  }
  return variables->AssignRow(into, row.record().fields, columns);
}

}  // namespace

absl::StatusOr<CountingLoop> CountingLoop::Begin(const Count& count, const Variables& variables) {
  CountingLoop loop;
  ASSIGN_OR_RETURN(loop.next_, LoopBound(variables.value(count.first), "lower bound"));
  ASSIGN_OR_RETURN(loop.last_, LoopBound(variables.value(count.last), "upper bound"));
  if (count.step) {
    ASSIGN_OR_RETURN(loop.step_, LoopBound(variables.value(*count.step), "BY value"));
  }
  if (loop.step_ <= 0) {
    return SqlError(sqlstate::kInvalidParameter, "BY value of FOR loop must be greater than zero");
  }
  if (count.reverse) loop.step_ = -loop.step_;
  return loop;
}

absl::StatusOr<bool> CountingLoop::Next(const Targets& into, Variables* variables) {
  if (step_ > 0 ? next_ > last_ : next_ < last_) return false;
  RETURN_IF_ERROR(variables->Set(into.front().slot, Datum(next_)));
  next_ += step_;
  return true;
}

absl::StatusOr<ArrayLoop> ArrayLoop::Begin(const Traverse& traverse, const Variables& variables) {
  ArrayLoop loop;
  loop.array_ = variables.value(traverse.array);
  loop.type_ = BaseTypeOf(variables.type(traverse.array));
  if (loop.array_.is_null()) {
    return SqlError(sqlstate::kNullNotAllowed, "FOREACH expression must not be null");
  }
  if (!loop.type_.array) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    "FOREACH expression must yield an array, not type " + TypeName(loop.type_));
  }
  const ArrayShape shape = ShapeOf(loop.array_.array());
  if (traverse.slice > shape.size()) {
    return SqlError(sqlstate::kArraySubscriptError,
                    absl::StrCat("slice dimension (", traverse.slice,
                                 ") is out of the valid range 0..", shape.size()));
  }
  loop.slice_.assign(shape.end() - static_cast<ptrdiff_t>(traverse.slice), shape.end());
  return loop;
}

absl::StatusOr<bool> ArrayLoop::Next(const Targets& into, Variables* variables) {
  const Target& first = into.front();
  const bool has_slices = !slice_.empty();
  if (first.path.empty() && has_slices != (into.size() == 1 && variables->type(first.slot).array)) {
    return SqlError(sqlstate::kDatatypeMismatch,
                    has_slices ? "FOREACH ... SLICE loop variable must be of an array type"
                               : "FOREACH loop variable must not be of an array type");
  }
  const Row& elements = array_.array().elements;
  if (next_ == elements.size()) return false;
  if (has_slices) {
    ASSIGN_OR_RETURN(const size_t length, ElementCountOf(slice_));
    const Datum* const begin = &elements[std::exchange(next_, next_ + length)];
    ASSIGN_OR_RETURN(Array slice, Reshaped({Row(begin, begin + length)}, slice_));
    RETURN_IF_ERROR(variables->Assign(first, Datum(std::move(slice)), type_));
  } else if (into.size() == 1) {
    RETURN_IF_ERROR(variables->Assign(first, elements[next_++], ElementTypeOf(type_)));
  } else {
    RETURN_IF_ERROR(AssignFields(into, elements[next_++], variables));
  }
  return true;
}

}  // namespace sql::plpgsql
