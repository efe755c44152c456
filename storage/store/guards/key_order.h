// The order of stored keys in LevelDB: by their bytes. It also counts the comparisons.
//
// A LevelDB iterator passes any number of its own tombstones within one call, and does not report
// them. The number of comparisons shows what a call has cost, without reading a clock.
#ifndef STORAGE_STORE_GUARDS_KEY_ORDER_H_
#define STORAGE_STORE_GUARDS_KEY_ORDER_H_

#include <cstdint>

namespace leveldb {
class Comparator;
}

namespace storage {

// It has the name of LevelDB's default comparator, so either opens the other's files.
const leveldb::Comparator* CountingKeyOrder();

// The number of keys that the calling thread has compared so far.
uint64_t KeyComparisons();

}  // namespace storage

#endif  // STORAGE_STORE_GUARDS_KEY_ORDER_H_
