// KeyTable: a hash table that numbers keys in order of first appearance. Nulls compare equal.
#ifndef SQL_ENGINE_EXEC_KEY_TABLE_H_
#define SQL_ENGINE_EXEC_KEY_TABLE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/exec/memory_hold.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/types/datum.h"

namespace sql {

std::vector<Type> TypesOf(const std::vector<ExpressionPtr>& expressions);
std::vector<Type> TypesOf(const std::vector<OutputColumn>& columns);

// Evaluates `expressions` on `row` and stores the results in `values`.
absl::Status EvaluateAll(const std::vector<ExpressionPtr>& expressions,
                         const ExecutionContext* context, const Row* row, Row* values);
bool HasNull(const Row& row);
// Hashes the first `types.size()` values of `key`.
size_t HashOfKey(const std::vector<Type>& types, const Row& key);

class KeyTable {
 public:
  KeyTable(std::vector<Type> types, const ExecutionContext* context)
      : types_(std::move(types)), memory_(context) {}

  struct Added {
    size_t number = 0;
    bool is_new = false;
  };
  // Moves the key into the table if it is new.
  absl::StatusOr<Added> Add(Row* key);
  std::optional<size_t> Find(const Row& key) const { return Find(HashOf(key), key); }

  size_t HashOf(const Row& key) const { return HashOfKey(types_, key); }

  const std::vector<Type>& types() const { return types_; }
  size_t size() const { return keys_.size(); }
  const Row& key(size_t number) const { return keys_[number]; }

 private:
  static constexpr uint32_t kNone = ~uint32_t{0};

  bool Equal(const Row& a, const Row& b) const;
  std::optional<size_t> Find(size_t hash, const Row& key) const;

  const std::vector<Type> types_;
  std::vector<Row> keys_;
  // Keys with the same hash form a linked list.
  absl::flat_hash_map<size_t, uint32_t> first_;
  std::vector<uint32_t> next_;
  MemoryHold memory_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_KEY_TABLE_H_
