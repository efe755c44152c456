// Measures tables and indexes, as pg_relation_size() does.
#ifndef SQL_ENGINE_SYSTEM_SIZES_H_
#define SQL_ENGINE_SYSTEM_SIZES_H_

#include <cstdint>

#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/shared/loop_shared.h"

namespace sql {

struct RangeSize {
  uint64_t rows = 0;
  uint64_t bytes = 0;
};

// Reads the first rows, and has `counter` estimate the rest. If that is null, it reads all rows.
runtime::Task<absl::StatusOr<RangeSize>> SizeOfRange(txn::ReadOnly* reads, RowCounter* counter,
                                                     txn::KeyRange range);

}  // namespace sql

#endif  // SQL_ENGINE_SYSTEM_SIZES_H_
