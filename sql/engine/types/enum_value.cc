#include "sql/engine/types/enum_value.h"

#include <algorithm>
#include <cstdint>
#include <numeric>
#include <string>
#include <utility>
#include <vector>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

// A key is a fraction whose digits are the bytes 1 to 255. It never ends in the lowest digit, which
// leaves room before it. An empty `low` or `high` is no bound.
std::string KeyBetween(absl::string_view low, absl::string_view high) {
  constexpr int kLowest = 1, kBeyond = 256;
  std::string key;
  for (size_t i = 0;; ++i) {
    const int from = i < low.size() ? static_cast<uint8_t>(low[i]) : kLowest;
    const int to = i < high.size() ? static_cast<uint8_t>(high[i]) : kBeyond;
    // Most labels are appended, and small steps keep their keys short.
    if (to - from > 1) return key + static_cast<char>(to == kBeyond ? from + 1 : (from + to) / 2);
    key.push_back(static_cast<char>(from));
    if (from < to) high = {};
  }
}

}  // namespace

absl::Status InsertEnumLabel(const std::string& name, size_t index,
                             std::vector<EnumLabel>* labels) {
  constexpr size_t kLabelBytesMax = 63;
  if (name.size() > kLabelBytesMax) {
    return SqlError({.sqlstate = sqlstate::kInvalidName,
                     .message = absl::StrCat("invalid enum label \"", name, "\""),
                     .detail = "Labels must be 63 bytes or less."});
  }
  if (absl::c_any_of(*labels, [&](const EnumLabel& label) { return label.name == name; })) {
    return SqlError(sqlstate::kDuplicateObject,
                    absl::StrCat("enum label \"", name, "\" already exists"));
  }
  std::string key = KeyBetween(index == 0 ? "" : (*labels)[index - 1].key,
                               index == labels->size() ? "" : (*labels)[index].key);
  labels->insert(labels->begin() + static_cast<ptrdiff_t>(index), {name, std::move(key)});
  return absl::OkStatus();
}

Datum EnumValue(const EnumLabel& label) { return Datum(label.key + '\0' + label.name); }

absl::string_view EnumKeyOf(const Datum& value) {
  return absl::string_view(value.text()).substr(0, value.text().find('\0'));
}

absl::string_view EnumNameOf(const Datum& value) {
  return absl::string_view(value.text()).substr(value.text().find('\0') + 1);
}

absl::StatusOr<Datum> EnumOfName(const Type& type, absl::string_view name) {
  for (const EnumLabel& label : LabelsOf(type)) {
    if (label.name == name) return EnumValue(label);
  }
  return SqlError(sqlstate::kInvalidText,
                  absl::StrCat("invalid input value for enum ", TypeName(PlainTypeOf(type)), ": \"",
                               name, "\""));
}

absl::StatusOr<Datum> EnumOfKey(const Type& type, absl::string_view key) {
  const std::vector<EnumLabel>& labels = LabelsOf(type);
  const auto found =
      absl::c_partition_point(labels, [key](const EnumLabel& label) { return label.key < key; });
  if (found != labels.end() && found->key == key) return EnumValue(*found);
  return absl::DataLossError(absl::StrCat("a stored value is not a label of ", TypeName(type)));
}

std::vector<float> EnumSortOrders(const std::vector<EnumLabel>& labels) {
  std::vector<float> orders(labels.size());
  // The oldest label of a gap is the one whose key was made from the two around the gap.
  for (std::vector<std::pair<size_t, size_t>> gaps = {{0, labels.size()}}; !gaps.empty();) {
    const auto [begin, end] = gaps.back();
    gaps.pop_back();
    if (begin == end) continue;
    const bool has_low = begin > 0, has_high = end < labels.size();
    const std::string key =
        KeyBetween(has_low ? labels[begin - 1].key : "", has_high ? labels[end].key : "");
    const auto found = std::ranges::lower_bound(labels, key, {}, &EnumLabel::key);
    const size_t oldest = std::clamp(static_cast<size_t>(found - labels.begin()), begin, end - 1);
    const float low = has_low ? orders[begin - 1] : 0;
    orders[oldest] = low + 1;
    if (has_high) orders[oldest] = has_low ? (low + orders[end]) / 2 : orders[end] - 1;
    gaps.emplace_back(begin, oldest);
    gaps.emplace_back(oldest + 1, end);
  }
  if (std::ranges::adjacent_find(orders) != orders.end())
    std::iota(orders.begin(), orders.end(), 1.0F);
  return orders;
}

}  // namespace sql
