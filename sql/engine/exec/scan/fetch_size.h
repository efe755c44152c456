// FetchSize: chooses how many keys or ranges to read at once, from the sizes of the replies so far.
#ifndef SQL_ENGINE_EXEC_SCAN_FETCH_SIZE_H_
#define SQL_ENGINE_EXEC_SCAN_FETCH_SIZE_H_

#include <cstddef>

#include "sql/engine/catalog/objects/table.h"
#include "sql/engine/exec/spill/batch_meter.h"
#include "txn/kernel/rows.h"

namespace sql {

class FetchSize {
 public:
  FetchSize(const Table& table, const Index& index);

  size_t keys() const { return keys_; }
  // Returns the size of `values`.
  size_t Learn(const txn::Values& values);
  // `found` is the number of keys or ranges that had rows.
  void Learn(size_t found, size_t bytes);
  // Forgets what it has learned.
  void Rewind() { keys_ = first_keys_; }

 private:
  size_t first_keys_ = kBatchRows;
  size_t keys_ = kBatchRows;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_FETCH_SIZE_H_
