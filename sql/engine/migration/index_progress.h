// IndexProgress: a session's entry in pg_stat_progress_create_index, used on the session's loop.
#ifndef SQL_ENGINE_MIGRATION_INDEX_PROGRESS_H_
#define SQL_ENGINE_MIGRATION_INDEX_PROGRESS_H_

#include <cstdint>

namespace sql {

struct IndexProgress {
  enum class Phase : uint8_t { kInitializing, kScanning, kSorting, kLoading };

  void Enter(Phase next, int64_t tuples) {
    phase = next;
    total = tuples;
    done = 0;
  }

  uint32_t table = 0;  // The OID, or 0 if no index is being filled.
  uint32_t index = 0;  // The OID, or 0 if several are filled together.
  Phase phase = Phase::kInitializing;
  int64_t total = 0;  // The rows or entries of this phase; 0 if unknown.
  int64_t done = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_INDEX_PROGRESS_H_
