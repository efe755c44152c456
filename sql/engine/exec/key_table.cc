#include "sql/engine/exec/key_table.h"

#include <algorithm>

#include "runtime/base/status_macros.h"
#include "sql/engine/exec/step.h"
#include "sql/engine/expression/value_budget.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/plain_values.h"

namespace sql {

std::vector<Type> TypesOf(const std::vector<ExpressionPtr>& expressions) {
  std::vector<Type> types;
  for (const ExpressionPtr& expression : expressions) types.push_back(expression->type);
  return types;
}

std::vector<Type> TypesOf(const std::vector<OutputColumn>& columns) {
  std::vector<Type> types;
  for (const OutputColumn& column : columns) types.push_back(column.type);
  return types;
}

absl::Status EvaluateAll(const std::vector<ExpressionPtr>& expressions,
                         const ExecutionContext* context, const Row* row, Row* values) {
  ValueBudget budget;
  values->clear();
  values->reserve(expressions.size());
  for (const ExpressionPtr& expression : expressions) {
    ASSIGN_OR_RETURN(Datum value, Evaluate(*expression, On(context, row)));
    if (!budget.Add(value)) return ValueBudget::Exceeded();
    values->push_back(std::move(value));
  }
  return absl::OkStatus();
}

bool HasNull(const Row& row) {
  return std::any_of(row.begin(), row.end(), [](const Datum& value) { return value.is_null(); });
}

absl::StatusOr<KeyTable::Added> KeyTable::Add(Row* key) {
  const size_t hash = HashOf(*key);
  if (const std::optional<size_t> found = Find(hash, *key)) return Added{.number = *found};
  // The memory that each key uses in the hash map and the collision list.
  constexpr size_t kOverhead = 2 * (sizeof(size_t) + sizeof(uint32_t));
  RETURN_IF_ERROR(memory_.Take(memory_.budget()->OwnBytesOf(*key) + kOverhead));
  if (keys_.size() >= kNone) return InternalError("a hash table has too many keys");
  const auto number = static_cast<uint32_t>(keys_.size());
  const auto [first, is_new] = first_.try_emplace(hash, number);
  next_.push_back(is_new ? kNone : std::exchange(first->second, number));
  keys_.push_back(std::move(*key));
  return Added{.number = number, .is_new = true};
}

size_t HashOfKey(const std::vector<Type>& types, const Row& key) {
  size_t hash = 0;
  for (size_t i = 0; i < types.size(); ++i) hash = ExtendKeyHash(hash, Hash(types[i], key[i]));
  return hash;
}

bool KeyTable::Equal(const Row& a, const Row& b) const {
  for (size_t i = 0; i < types_.size(); ++i) {
    if (CompareForSort(types_[i], {}, a[i], b[i]) != 0) return false;
  }
  return true;
}

std::optional<size_t> KeyTable::Find(size_t hash, const Row& key) const {
  const auto found = first_.find(hash);
  if (found == first_.end()) return std::nullopt;
  for (uint32_t number = found->second; number != kNone; number = next_[number]) {
    if (Equal(keys_[number], key)) return number;
  }
  return std::nullopt;
}

}  // namespace sql
