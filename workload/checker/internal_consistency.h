// Checks that each read agrees with the transaction's own earlier reads and writes of that key.
// Elle calls a violation `internal`. At READ COMMITTED a read need only agree with the writes.
#ifndef WORKLOAD_CHECKER_INTERNAL_CONSISTENCY_H_
#define WORKLOAD_CHECKER_INTERNAL_CONSISTENCY_H_

#include <optional>

#include "workload/checker/anomaly.h"
#include "workload/checker/history.h"
#include "workload/checker/operations.h"

namespace checker {

// These check the operations of `id` on one key. On a violation they log it and return false.
bool CheckListsInternally(const History& history, TxnId id, KeyOperations operations,
                          AnomalyLog* log);
bool CheckRegisterInternally(const History& history, TxnId id, KeyOperations operations,
                             AnomalyLog* log);

// Returns the first list that a transaction read from a key, without its own appends. Returns
// nullopt if it read none, or if the list does not end with its own appends.
std::optional<absl::Span<const int64_t>> ListFromOthers(const History& history,
                                                        KeyOperations operations);

// Like ListFromOthers(), for the operation at `position`, if that is a known read.
std::optional<absl::Span<const int64_t>> ListFromOthersAt(const History& history,
                                                          KeyOperations operations,
                                                          size_t position);

}  // namespace checker

#endif  // WORKLOAD_CHECKER_INTERNAL_CONSISTENCY_H_
