// Two views of a history: a transaction's operations grouped by key, and the writer of each value.
#ifndef WORKLOAD_CHECKER_OPERATIONS_H_
#define WORKLOAD_CHECKER_OPERATIONS_H_

#include <cstdint>
#include <utility>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/types/span.h"
#include "workload/checker/history.h"

namespace checker {

// The operations of a transaction on one key, in their order.
using KeyOperations = absl::Span<const Operation* const>;

class OperationsByKey {
 public:
  explicit OperationsByKey(const History& history) : history_(history) {}

  // Calls `visit` for each key that the transaction uses, in order of key id.
  void ForEach(TxnId id, absl::FunctionRef<void(KeyId, KeyOperations)> visit);

 private:
  const History& history_;
  std::vector<const Operation*> sorted_;
};

// Maps (key, value) to the transaction that wrote it. Values must be unique per key, so that each
// read identifies the write that it saw.
class WriteIndex {
 public:
  static constexpr uint32_t kNowhere = kNoTxn;

  struct Write {
    TxnId writer;
    bool last;                     // True for the transaction's last write to the key.
    uint32_t position = kNowhere;  // The position in the order of versions, if known.
  };

  // Returns InvalidArgument if a value was written to a key twice.
  static absl::StatusOr<WriteIndex> Build(const History& history);

  // Returns null if no transaction wrote `value` to `key`.
  const Write* Find(KeyId key, int64_t value) const {
    const auto found = writes_.find({key, value});
    return found == writes_.end() ? nullptr : &found->second;
  }
  Write* Find(KeyId key, int64_t value) {
    return const_cast<Write*>(std::as_const(*this).Find(key, value));
  }

 private:
  absl::flat_hash_map<std::pair<KeyId, int64_t>, Write> writes_;
};

}  // namespace checker

#endif  // WORKLOAD_CHECKER_OPERATIONS_H_
