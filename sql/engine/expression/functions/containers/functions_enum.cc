// enum_first(), enum_last() and enum_range(). They read the labels from the type of the call.
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/enum_value.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

template <bool kFirst>
absl::StatusOr<Datum> OutermostLabel(Arguments call) {
  const std::vector<EnumLabel>& labels = LabelsOf(call.result_type());
  if (!labels.empty()) return EnumValue(kFirst ? labels.front() : labels.back());
  return SqlError(sqlstate::kNotInPrerequisiteState,
                  absl::StrCat("enum ", TypeName(call.result_type()), " contains no values"));
}

// A null bound is no bound.
Array LabelsBetween(const Datum& first, const Datum& last, Arguments call) {
  Array values;
  for (const EnumLabel& label : LabelsOf(call.result_type())) {
    if ((first.is_null() || label.key >= EnumKeyOf(first)) &&
        (last.is_null() || label.key <= EnumKeyOf(last))) {
      values.elements.push_back(EnumValue(label));
    }
  }
  return values;
}
Array AllLabels(Arguments call) { return LabelsBetween(Datum(), Datum(), call); }

constexpr FunctionEntry kEnumFunctions[] = {
    {"enum_first(anyenum) anyenum", Wrap<OutermostLabel<true>>, kStable | kTakesNulls},
    {"enum_last(anyenum) anyenum", Wrap<OutermostLabel<false>>, kStable | kTakesNulls},
    {"enum_range(anyenum) anyenum[]", Wrap<AllLabels>, kStable | kTakesNulls},
    {"enum_range(anyenum, anyenum) anyenum[]", Wrap<LabelsBetween>, kStable | kTakesNulls},
};

}  // namespace

FunctionEntries EnumFunctions() { return kEnumFunctions; }

}  // namespace sql
