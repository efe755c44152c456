// BatchMeter: tells a step when the batch that it fills has reached kBatchRows or kBatchBytes.
//
// The step asks before it adds each row, starting with the empty batch. The first row is not
// measured, so a batch holds at most kBatchBytes plus two rows.
#ifndef SQL_ENGINE_EXEC_SPILL_BATCH_METER_H_
#define SQL_ENGINE_EXEC_SPILL_BATCH_METER_H_

#include <cstddef>
#include <vector>

#include "sql/engine/types/datum.h"

namespace sql {

// A batch holds at most kBatchRows rows and about kBatchBytes. Only an empty batch
// marks the end of the result.
using Batch = std::vector<Row>;
inline constexpr size_t kBatchRows = 1024;
inline constexpr size_t kBatchBytes = 2 << 20;

class BatchMeter {
 public:
  bool IsFull(const Batch& batch) { return IsFull(batch, batch.size()); }
  // For a step that changes rows in place and has done the first `rows` of them.
  bool IsFull(const Batch& batch, size_t rows) {
    if (rows == 0) *this = {};
    for (; next_ < rows; ++next_) bytes_ += AddedBytes(batch[next_ - 1], batch[next_]);
    return rows >= kBatchRows || bytes_ >= kBatchBytes;
  }

 private:
  // Copies of an array count once. Those of a string count each, although they share it too,
  // because a writer or a client gets the whole batch encoded.
  static size_t AddedBytes(const Row& previous, const Row& row) {
    size_t bytes = row.size() * sizeof(Datum);
    for (size_t i = 0; i < row.size(); ++i) {
      const Datum& value = row[i];
      if (value.kind() == Datum::Kind::kText) {
        bytes += value.text().size();
      } else if (value.kind() == Datum::Kind::kDecimal || value.kind() == Datum::Kind::kRecord) {
        bytes += value.bytes();
      } else if (value.kind() == Datum::Kind::kArray) {
        if (i >= previous.size() || !value.Shares(previous[i])) bytes += value.bytes();
      }
    }
    return bytes;
  }

  size_t next_ = 1;
  size_t bytes_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_BATCH_METER_H_
