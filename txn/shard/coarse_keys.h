// Makes an entry of the journal smaller, by listing ranges in place of keys (TX-JOURNAL).
//
// Guarantee:   the entry lists every key that it listed before.
// Precision:   it gives up precision only where many listed keys lie close together. So a load
//              shrinks to a few ranges, and the few keys that another table got stay exact.
// Concurrency: no function suspends or reads the disk.
#ifndef TXN_SHARD_COARSE_KEYS_H_
#define TXN_SHARD_COARSE_KEYS_H_

#include <cstddef>
#include <vector>

#include "absl/status/status.h"
#include "storage/key_range.h"
#include "txn/shard/journal_reader.h"

namespace txn {

// Sorts the ranges, and joins those that overlap or touch.
void UniteRanges(std::vector<storage::KeyRange>* ranges);

// Widens what the entry lists until its two lists fit into `bytes_max`, which is at least 1 KiB.
// Returns DATA_LOSS, and changes nothing, if a list is malformed.
absl::Status Coarsen(size_t bytes_max, JournalEntry* entry);

}  // namespace txn

#endif  // TXN_SHARD_COARSE_KEYS_H_
