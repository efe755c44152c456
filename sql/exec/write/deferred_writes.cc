#include "sql/exec/write/deferred_writes.h"

#include <utility>

#include "runtime/status_macros.h"
#include "sql/types/internal_error.h"

namespace sql {

using runtime::Task;

Task<absl::StatusOr<txn::Values>> DeferredWrites::Get(std::vector<txn::Key> keys, RowLock lock) {
  CO_ASSIGN_OR_RETURN(txn::Values values, co_await rows_.Get(keys, lock));
  for (size_t i = 0; i < keys.size(); ++i) {
    const auto written = writes_.find(keys[i]);
    if (written != writes_.end()) values[i] = written->second;
  }
  co_return values;
}

Task<absl::StatusOr<txn::ScanPage>> DeferredWrites::Scan(txn::ScanQuery, RowLock) {
  co_return InternalError("a writer scans a range of keys");
}

absl::Status DeferredWrites::Put(txn::Key key, std::string value) {
  return Hold(std::move(key), std::move(value));
}

absl::Status DeferredWrites::Delete(txn::Key key) { return Hold(std::move(key), std::nullopt); }

absl::Status DeferredWrites::Hold(txn::Key key, std::optional<std::string> value) {
  RETURN_IF_ERROR(
      memory_.Take(sizeof(key) + sizeof(value) + key.size() + (value ? value->size() : 0)));
  writes_.insert_or_assign(std::move(key), std::move(value));
  return absl::OkStatus();
}

absl::Status DeferredWrites::Flush() {
  for (auto& [key, value] : std::exchange(writes_, {})) {
    RETURN_IF_ERROR(value ? rows_.Put(key, *std::move(value)) : rows_.Delete(key));
  }
  memory_.GiveAll();
  return absl::OkStatus();
}

}  // namespace sql
