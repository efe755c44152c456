// The pass that joins the rows of an interleaved table with their parents, and then sums them
// (sql/engine/plan/family_join.h).
//
// Strays:      a page may begin in the middle of a family. The pass outputs those children as they
//              are stored, and so too the children of a very wide parent. Only such rows of the
//              output have a key. The gateway joins them (stray_children.h).
// Counts:      after those of the steps come those of the parent's scan.
// Concurrency: one thread. All passes of a program share the FamilyRules.
#ifndef SQL_ENGINE_EXEC_SCAN_FAMILY_PASS_H_
#define SQL_ENGINE_EXEC_SCAN_FAMILY_PASS_H_

#include <cstddef>
#include <vector>

#include "absl/status/statusor.h"
#include "sql/engine/exec/scan/batch_pass.h"
#include "sql/engine/exec/scan/scan_passes.h"

namespace sql {

// Finds the key of a child row's parent.
class ParentKeys {
 public:
  // The arguments must outlive this object. `child` is interleaved in `parent`.
  ParentKeys(const Catalog& catalog, const Table& parent, const Table& child);

  absl::StatusOr<txn::Key> Of(EntryView child) const;
  // The positions of the parent's key columns in the child table.
  const std::vector<size_t>& columns() const { return columns_; }
  const IndexCodec& parent_codec() const { return parent_; }

 private:
  const IndexCodec parent_;
  const IndexCodec child_;
  std::vector<size_t> columns_;
};

struct FamilyRules {
  // The groups of one batch may each hold a copy of their parent, so wider parents would not fit.
  static constexpr size_t kParentBytesMax = 2 << 10;

  const ParentKeys& keys;
  PassRules parent;
  // The slots of the parent's key columns in the batches of each table.
  std::vector<size_t> parent_key_slots = {};
  std::vector<size_t> child_key_slots = {};
  bool parent_is_left = false;
  // The input is one parent, if that exists, and some of its children. None of them is a stray.
  bool takes_strays = false;
};

// `rules` are those of the child. The first step filters the joined rows.
ScanPassPtr BeginFamilySumming(const FamilyRules* family, const PassRules* rules,
                               const PassSteps* steps, const GroupRules* groups);

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_FAMILY_PASS_H_
