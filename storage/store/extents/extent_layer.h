// ExtentLayer: extents that do not overlap, in the order of their keys.
//
// Cost:        it is a balanced tree (a treap). A copy shares all nodes with its original, and an
//              edit replaces only those on one path. So every call takes logarithmic time, apart
//              from the extents that it returns.
// Concurrency: nodes never change, so threads may read one layer while another edits a copy.
#ifndef STORAGE_STORE_EXTENTS_EXTENT_LAYER_H_
#define STORAGE_STORE_EXTENTS_EXTENT_LAYER_H_

#include <cstdint>
#include <memory>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/strings/string_view.h"
#include "storage/key_range.h"

namespace storage {

struct Extent;
struct ExtentNode;
using Extents = std::vector<std::shared_ptr<const Extent>>;

class ExtentLayer {
 public:
  bool empty() const { return root_ == nullptr; }

  // These return null if there is no such extent. The result is valid as long as the layer is.
  // The extent that has `key`.
  const Extent* At(absl::string_view key) const;
  // The first extent that ends after `key`, or after the stored key.
  const Extent* FirstAfter(absl::string_view key) const;
  const Extent* FirstAfterStored(absl::string_view stored_key) const;
  // The last extent that starts before the stored key.
  const Extent* LastBeforeStored(absl::string_view stored_key) const;

  // Appends the extents that have keys in `range`, in order.
  void AppendOverlapping(const KeyRange& range, Extents* found) const;
  // The size of the files' rows in `range`. `measure` gives it for an extent that is not a whole
  // file within the range.
  uint64_t Bytes(const KeyRange& range, absl::FunctionRef<uint64_t(const Extent&)> measure) const;

  // Adds the extent, unless it overlaps another. Returns whether it did.
  bool Add(const std::shared_ptr<const Extent>& extent);
  // Removes the extents that have keys in `range`, and appends them in order.
  void Take(const KeyRange& range, Extents* taken);

 private:
  std::shared_ptr<const ExtentNode> root_;
};

}  // namespace storage

#endif  // STORAGE_STORE_EXTENTS_EXTENT_LAYER_H_
