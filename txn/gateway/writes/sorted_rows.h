// SortedRows: rows with ascending keys, packed for Transaction::PutAll().
//
// Cost:        a row needs no allocation of its own. The blocks have the format of a staged part,
//              so a large transaction copies them whole.
// Concurrency: any thread may fill one.
#ifndef TXN_GATEWAY_WRITES_SORTED_ROWS_H_
#define TXN_GATEWAY_WRITES_SORTED_ROWS_H_

#include <cstddef>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace txn {

class SortedRows {
 public:
  // At least one row, as records of a part (txn/shard/part.h).
  struct Block {
    absl::string_view first_key() const;
    absl::string_view last_key() const { return {records.data() + last_key_at, last_key_bytes}; }

    std::string records = {};
    size_t last_key_at = 0;
    size_t last_key_bytes = 0;
  };

  // Returns false, and adds nothing, unless the key is above all earlier ones.
  [[nodiscard]] bool Add(absl::string_view key, absl::string_view value);
  // The same for all rows of `later`, which must have one.
  [[nodiscard]] bool Append(SortedRows later);

  bool empty() const { return size_ == 0; }
  size_t size() const { return size_; }
  // What the rows count against GatewayOptions::write_bytes_max.
  size_t buffer_bytes() const;
  // The size of the largest row, with its key.
  size_t row_bytes_max() const { return row_bytes_max_; }
  // These require a row.
  absl::string_view first_key() const { return blocks_.front().first_key(); }
  absl::string_view last_key() const { return blocks_.back().last_key(); }
  const std::vector<Block>& blocks() const { return blocks_; }

  // Calls `visit` with each key and value, until it fails.
  absl::Status ForEach(
      absl::FunctionRef<absl::Status(absl::string_view, absl::string_view)> visit) const;

 private:
  std::vector<Block> blocks_;
  size_t size_ = 0;
  size_t row_bytes_ = 0;
  size_t row_bytes_max_ = 0;
};

}  // namespace txn

#endif  // TXN_GATEWAY_WRITES_SORTED_ROWS_H_
