// RowModel: the expected contents of a store, and random batches to apply to both.
#ifndef TESTS_STORAGE_ROW_MODEL_H_
#define TESTS_STORAGE_ROW_MODEL_H_

#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "runtime/base/time.h"
#include "storage/store/apply_batch.h"
#include "storage/store/row_file_options.h"
#include "storage/store/view.h"

namespace storage {

// One batch: batch `number` writes at timestamp 10 * number, and leaves its number as the applied
// state.
struct ModelBatch {
  std::map<Key, std::optional<std::string>> rows;
  std::map<Key, std::optional<std::string>> state;
  // If it is not 0, the batch adopts its puts as a row file, with this number of rows in a block.
  size_t block_rows = 0;
  // A batch with a range deletes it, and has no rows.
  std::optional<KeyRange> deleted = {};
};

ModelBatch RandomBatch(runtime::Random* random, size_t value_bytes_max);
// A batch with a file, whose keys lie close together or all over.
ModelBatch RandomFileBatch(runtime::Random* random, size_t value_bytes_max);
ModelBatch RandomRangeBatch(runtime::Random* random);
runtime::Timestamp TimestampOfBatch(uint64_t number);
ApplyBatch ToApplyBatch(const ModelBatch& batch, uint64_t number, GroupId group, StoreEpoch epoch);

class RowModel {
 public:
  void Apply(const ModelBatch& batch);
  uint64_t applied() const { return applied_; }

  std::optional<Cell> Get(const Key& key, runtime::Timestamp at) const;
  std::vector<Row> Scan(const KeyRange& range, runtime::Timestamp at, ScanOrder order) const;
  std::vector<Version> Versions(const Key& key) const;
  std::vector<Key> Keys() const;
  const std::map<Key, std::string>& state() const { return state_; }

 private:
  uint64_t applied_ = 0;
  // Each key's versions, by timestamp.
  std::map<Key, std::map<int64_t, std::optional<std::string>>> rows_;
  std::map<Key, std::string> state_;
};

// Describes any difference between view and model at or above the view's horizon; "" if there is
// none. Returns the view's error if a read fails.
absl::StatusOr<std::string> Difference(View* view, const RowModel& model, runtime::Random* random);

// Options with which a model's few rows are folded, and overlap too much.
RowFileOptions TinyFileOptions(runtime::Random* random);

// Reads a whole range, continuing the scan as often as needed.
absl::StatusOr<std::vector<Row>> ScanAll(View* view, ScanRequest request);

}  // namespace storage

#endif  // TESTS_STORAGE_ROW_MODEL_H_
