// What statements do because the entries of a vector index move (SC-VECTORS): they read its grown
// leaves, follow addresses, and tell the rebalancer where to look.
#ifndef SQL_ENGINE_EXEC_VECTOR_UPKEEP_H_
#define SQL_ENGINE_EXEC_VECTOR_UPKEEP_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/exec/row_access.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/vectors/vector_index.h"

namespace sql {

// Each loop has one. Its methods may be called beside the loop.
class VectorUpkeep {
 public:
  // The number of entries that a statement has added or removed, by leaf.
  using Changes = std::map<size_t, size_t>;
  // The rebalancer looks at a leaf after this number of changes.
  static constexpr size_t kChangesPerLook = 16;
  // In place of a leaf, this asks it to look whether the index's recall must be measured again.
  static constexpr size_t kMeasure = SIZE_MAX;

  virtual ~VectorUpkeep() = default;

  virtual void Note(VectorIndex::Id index, const Changes& changes) = 0;
  // The cache of centroids. LastKnown() returns the leaves of any time, or null.
  virtual GrownLeavesPtr LastKnown(VectorIndex::Id index) = 0;
  virtual void Remember(VectorIndex::Id index, GrownLeavesPtr grown) = 0;
};

// Calls VectorUpkeep::Note(), unless the session has turned rebalancing off.
void ReportLeaves(const SessionFacts& session, const VectorIndex& index,
                  const VectorUpkeep::Changes& changes);

// Reads the directory, the measure, and the centroids that `cache` lacks. That may be null. `how`
// is a read without keys.
runtime::Task<absl::StatusOr<GrownLeavesPtr>> ReadGrownLeaves(RowAccess* rows, RowRead how,
                                                              const VectorIndex* index,
                                                              VectorUpkeep* cache);

// Call it before entries are deleted, with their keys in their home leaves. It keeps them from
// moving, and corrects the keys of those that have moved. It returns the keys of their addresses,
// which must be deleted too.
runtime::Task<absl::StatusOr<std::vector<txn::Key>>> FollowAddresses(
    RowAccess* rows, const VectorIndex* index, std::vector<txn::Key*> entries);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_VECTOR_UPKEEP_H_
