// Encodes the workloads' row values as text, and converts values read to history operations.
#ifndef WORKLOAD_KEYS_ROW_VALUES_H_
#define WORKLOAD_KEYS_ROW_VALUES_H_

#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "storage/key_range.h"
#include "workload/checker/history_builder.h"
#include "workload/keys/transaction_journal.h"

namespace workload {

// A number with a unique tag that identifies its write. Stored as "number:tag", such as "100:17".
struct Tagged {
  int64_t number = 0;
  int64_t tag = 0;
};

std::string ToText(const Tagged& value);
std::optional<Tagged> ParseTagged(absl::string_view text);
// A list is stored as numbers separated by spaces: "1 2 3".
std::string ToText(const std::vector<int64_t>& list);
std::optional<std::vector<int64_t>> ParseList(absl::string_view text);

// These parse a row's value and return the read to record in the history: the tag or nil for a
// register, the elements for a list. A malformed value is reported to the journal and treated as a
// missing row.
checker::EventOperation SawTagged(TransactionJournal* journal, const storage::Key& key,
                                  const std::optional<std::string>& text, Tagged* value);
checker::EventOperation SawList(TransactionJournal* journal, const storage::Key& key,
                                const std::optional<std::string>& text, std::vector<int64_t>* list);

}  // namespace workload

#endif  // WORKLOAD_KEYS_ROW_VALUES_H_
