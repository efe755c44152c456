// HeldChanges: the changes of one table that wait, so that they can share statements.
//
// It keeps one change for each row, which is the net effect of those that it was given. So the
// changes of different transactions are applied side by side: one statement looks all their rows up
// at once, in whichever shards they lie.
//
// Lifetime:    that of its RowChanges.
#ifndef SQL_SERVICES_SUBSCRIPTIONS_APPLY_HELD_CHANGES_H_
#define SQL_SERVICES_SUBSCRIPTIONS_APPLY_HELD_CHANGES_H_

#include <cstddef>
#include <cstdint>
#include <string>
#include <vector>

#include "absl/container/flat_hash_map.h"
#include "absl/status/statusor.h"
#include "runtime/tasks/task.h"
#include "sql/engine/frame/frame.h"
#include "sql/services/subscriptions/apply/row_changes.h"

namespace sql::subscriptions {

class HeldChanges {
 public:
  explicit HeldChanges(const RowChanges* target) : target_(*target) {}

  bool empty() const { return changes_.empty(); }
  // `action` is pgoutput's letter, and `key` is from TakeTuple(). An insert may come without a key,
  // and then never meets another change. Returns false, and leaves the tuple as it is, if the row's
  // held change must be written first.
  bool Hold(char action, const std::string& key, Tuple* tuple);

  // Writes the deletes, the updates and the inserts, in that order. Returns the number of changes
  // that have found no row. It fails if it cannot tell that number.
  runtime::Task<absl::StatusOr<int64_t>> Write(Frame* frame);

 private:
  struct Change {
    char action;
    Tuple tuple;
  };

  const RowChanges& target_;
  std::vector<Change> changes_;
  absl::flat_hash_map<std::string, size_t> place_of_key_;
  bool stands_for_more_ = false;  // A held update or delete stands for several changes.
};

}  // namespace sql::subscriptions

#endif  // SQL_SERVICES_SUBSCRIPTIONS_APPLY_HELD_CHANGES_H_
