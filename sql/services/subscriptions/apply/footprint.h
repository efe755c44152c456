// Footprint: the rows that a batch of the publisher's transactions changes.
//
// It tells which changes can be applied while earlier batches are still open. Locks, and not these
// answers, keep the batches serial (SUB-ORDER). But the changes of one row all get the same answer,
// so they keep their order within the batch.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOOTPRINT_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOOTPRINT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <vector>

#include "absl/container/flat_hash_set.h"
#include "absl/functional/function_ref.h"
#include "absl/types/span.h"

namespace sql::subscriptions {

// What one message changes.
struct Touch {
  enum class Kind : uint8_t {
    kInsert,
    kUpdate,
    kDelete,
    kTable,  // It may change any row of its table.
  };

  Kind kind = Kind::kTable;
  uint64_t table = 0;
  uint64_t row = 0;  // A hash of the table and the key, or 0 if the row has no key.
};

class Footprint {
 public:
  // Call it for each message, in their order.
  void Add(const Touch& touch);

  // Returns for each message whether it must wait until the `earlier` batches have committed.
  // `rows_of` estimates the rows of a table. If it returns 0, all changes of that table wait.
  std::vector<bool> Waiting(absl::Span<const Footprint* const> earlier,
                            absl::FunctionRef<double(uint64_t)> rows_of) const;

 private:
  struct TableUse {
    size_t searches = 0;  // The updates and deletes.
    bool is_whole = false;
  };

  bool WaitsAsAWhole(uint64_t table, absl::Span<const Footprint* const> earlier, double rows) const;

  std::vector<Touch> touches_;
  absl::flat_hash_set<uint64_t> rows_;
  std::map<uint64_t, TableUse> tables_;
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_FOOTPRINT_H_
