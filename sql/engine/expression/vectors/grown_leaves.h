// GrownLeaves: the leaves that a vector index has gained since its build (SC-VECTORS).
//
// They are rows of the index: one *directory* lists them, and each has a record with its centroid.
// A centroid never changes, and no number is used twice. Format: docs/formats.md, "Vectors".
#ifndef SQL_ENGINE_EXPRESSION_VECTORS_GROWN_LEAVES_H_
#define SQL_ENGINE_EXPRESSION_VECTORS_GROWN_LEAVES_H_

#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

struct GrownLeaves {
  using Centroid = std::shared_ptr<const std::vector<float>>;
  using Points = std::vector<std::vector<float>>;

  static constexpr size_t kFirstNumber = size_t{1} << 33;

  struct Leaf {
    // Whether deletions have left so few entries that the other leaves should take them.
    bool IsDepleted(uint64_t entries) const { return entries < 25 && 2 * entries <= rows; }

    size_t number = 0;
    uint64_t rows = 0;  // It may include entries that have been deleted.
    Centroid centroid = nullptr;
  };

  // The directory has no centroids. An empty string stands for an index without a directory.
  std::string EncodeDirectory() const;
  static absl::StatusOr<GrownLeaves> DecodeDirectory(std::string bytes);
  static std::string EncodeCentroid(const std::vector<float>& centroid);
  static absl::StatusOr<Centroid> DecodeCentroid(absl::string_view bytes, size_t dimensions);

  // These return null if there is no such leaf.
  const Leaf* Find(size_t number) const;
  Leaf* Find(size_t number);
  // A leaf with more rows is split.
  uint64_t LeafRowsMax() const;

  // Adds empty leaves that suit the points, and have room for all of them.
  void AddLeavesFor(const Points& points);
  // Returns the number of the nearest leaf for each point. It leaves out the leaf `except`, and
  // those that have reached `rows_max`. The others must have room.
  std::vector<size_t> Assign(const Points& points, size_t except, uint64_t rows_max) const;

  size_t next_number = kFirstNumber;  // Every change raises it.
  std::vector<Leaf> leaves;           // By number.
  std::string stored;                 // The argument of DecodeDirectory().
  std::string measure;                // The RecallMeasure that is stored beside it, or nothing.
};

using GrownLeavesPtr = std::shared_ptr<const GrownLeaves>;

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_VECTORS_GROWN_LEAVES_H_
