// EntryBounds: the program with which a shard turns entries of a vector index into lower bounds of
// their distances. An entry has a byte for each dimension, and its bound has eight.
//
// It reads only the leaves that it is given, so one scan serves many that lie apart.
// Its output has a row with the bounds of each leaf, whose key is the leaf's prefix. It knows the
// centroids of only some home leaves, so the entries of other homes pass as they are.
#ifndef SQL_ENGINE_EXEC_SCAN_ENTRY_BOUNDS_H_
#define SQL_ENGINE_EXEC_SCAN_ENTRY_BOUNDS_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/vectors/vector_index.h"
#include "txn/calls/row_program.h"

namespace sql {

class EntryBounds final : public txn::RowProgram {
 public:
  // The bytes of this program start so. Those of a ScanProgram start with its number of tables.
  static constexpr char kMark = 0;

  // `leaves` are the sorted prefixes of at least one leaf, and `targets` are sorted by their home.
  // The output leaves out the entries whose bound exceeds `farthest`.
  EntryBounds(std::vector<txn::Key> leaves, std::vector<LeafTarget> targets, double farthest)
      : leaves_(std::move(leaves)), targets_(std::move(targets)), farthest_(farthest) {}
  static absl::StatusOr<txn::RowProgramPtr> Read(absl::string_view bytes);

  // Visits the bounds in the value of such a row. Returns how many entries the shard has read.
  static absl::StatusOr<uint64_t> Unpack(
      absl::string_view value,
      absl::FunctionRef<void(double least_distance, absl::string_view row_key)> visit);

  std::unique_ptr<Pass> Begin() const override;
  std::string ToBytes() const override;
  bool wants_large_pages() const override { return true; }
  std::vector<txn::KeyRange> PartsOf(const txn::KeyRange& range) const override;

 private:
  class BoundingPass;

  const std::vector<txn::Key> leaves_;  // The prefix of a leaf ends with its number.
  const std::vector<LeafTarget> targets_;
  const double farthest_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_ENTRY_BOUNDS_H_
