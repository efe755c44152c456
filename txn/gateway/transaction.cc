#include "txn/gateway/transaction.h"

#include <utility>

#include "runtime/base/status_macros.h"

namespace txn {

using runtime::Task;

Task<absl::StatusOr<Values>> Transaction::Get(std::vector<Key> keys, std::optional<LockMode> lock,
                                              AtConflict at_conflict) {
  ReadQuery query{.keys = std::move(keys), .lock = lock, .at_conflict = at_conflict};
  CO_ASSIGN_OR_RETURN(ReadResult result, co_await Read(std::move(query)));
  co_return std::move(result.values);
}

Task<absl::StatusOr<ScanPage>> Transaction::Scan(ScanQuery query, std::optional<LockMode> lock) {
  ReadQuery scan{.lock = lock};
  scan.scans.push_back(std::move(query));
  CO_ASSIGN_OR_RETURN(ReadResult result, co_await Read(std::move(scan)));
  co_return std::move(result.pages.front());
}

Task<absl::StatusOr<std::vector<bool>>> LockExistence(Transaction* transaction,
                                                      std::vector<Key> keys,
                                                      bool lock_is_optional) {
  ReadQuery query{.keys = keys, .lock = LockMode::kExistence, .lock_is_optional = lock_is_optional};
  CO_ASSIGN_OR_RETURN(const ReadResult found, co_await transaction->Read(std::move(query)));
  std::vector<bool> exist(keys.size());
  std::vector<Key> absent;
  for (size_t i = 0; i < keys.size(); ++i) {
    exist[i] = found.values[i].has_value();
    if (!exist[i]) absent.push_back(std::move(keys[i]));
  }
  if (absent.empty() || found.lock_was_spared) co_return exist;
  // An existence lock admits inserts, so an absent key needs a shared lock.
  CO_ASSIGN_OR_RETURN(const Values again,
                      co_await transaction->Get(std::move(absent), LockMode::kShared));
  for (size_t i = 0, next = 0; i < exist.size(); ++i) {
    if (!exist[i]) exist[i] = again[next++].has_value();
  }
  co_return exist;
}

}  // namespace txn
