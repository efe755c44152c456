#include "sql/exec/write/deferred_writes.h"

#include <algorithm>
#include <cstdint>
#include <utility>

#include "runtime/status_macros.h"
#include "sql/exec/spill/workspace.h"
#include "sql/types/internal_error.h"
#include "txn/gateway/write_reader.h"

namespace sql {

using runtime::Task;

namespace {

runtime::ScratchSpace* ScratchOf(const ExecutionContext& context) {
  Workspace* const workspace = context.memory->limits().workspace;
  return workspace != nullptr ? &workspace->scratch() : nullptr;
}

}  // namespace

DeferredWrites::DeferredWrites(const ExecutionContext* context)
    : rows_(*context->rows),
      bytes_max_(ScratchOf(*context) != nullptr ? context->memory->limits().work_mem : SIZE_MAX),
      writes_(SIZE_MAX),
      spiller_(&writes_, ScratchOf(*context), bytes_max_),
      memory_(context) {}

absl::StatusOr<bool> DeferredWrites::Holds(const txn::Key& key) const {
  ASSIGN_OR_RETURN(const auto written, txn::FindWrite(writes_, key));
  return written.has_value();
}

Task<absl::StatusOr<txn::Values>> DeferredWrites::Get(std::vector<txn::Key> keys, RowLock lock) {
  CO_ASSIGN_OR_RETURN(txn::Values values, co_await rows_.Get(keys, lock));
  for (size_t i = 0; i < keys.size(); ++i) {
    CO_ASSIGN_OR_RETURN(auto written, txn::FindWrite(writes_, keys[i]));
    if (written) values[i] = *std::move(written);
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
  RETURN_IF_ERROR(writes_.Set(std::move(key), std::move(value)));
  RETURN_IF_ERROR(spiller_.SpillIfFull());
  const size_t bytes = std::min(writes_.bytes(), bytes_max_);
  return bytes > memory_.held() ? memory_.Take(bytes - memory_.held()) : absl::OkStatus();
}

absl::Status DeferredWrites::Flush() {
  txn::WriteReader write(&writes_, {}, /*backward=*/false);
  for (; write.valid(); write.Next()) {
    txn::WriteBuffer::Value value = write.ReadValue();
    RETURN_IF_ERROR(write.status());
    RETURN_IF_ERROR(value ? rows_.Put(write.key(), *std::move(value)) : rows_.Delete(write.key()));
  }
  return write.status();
}

}  // namespace sql
