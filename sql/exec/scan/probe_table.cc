#include "sql/exec/scan/probe_table.h"

#include <algorithm>
#include <numeric>
#include <utility>

namespace sql {

ProbeTable::ProbeTable(const std::vector<Type>& key_types, ColumnBatch rows)
    : rows_(std::move(rows)),
      width_(rows_.columns.size() - key_types.size()),
      keys_(key_types),
      by_key_(rows_.size) {
  const std::vector<uint32_t> numbers =
      keys_.Add(ColumnSpan(rows_.columns).subspan(width_), rows_.size);
  starts_.resize(keys_.size() + 1);
  for (const uint32_t number : numbers)
    matches_max_ = std::max<size_t>(matches_max_, ++starts_[number]);
  std::partial_sum(starts_.begin(), starts_.end(), starts_.begin());
  for (size_t row = numbers.size(); row-- > 0;)
    by_key_[--starts_[numbers[row]]] = static_cast<uint32_t>(row);
}

size_t ProbeTable::bytes() const {
  return rows_.bytes() + keys_.bytes() + ((by_key_.size() + starts_.size()) * sizeof(uint32_t));
}

}  // namespace sql
