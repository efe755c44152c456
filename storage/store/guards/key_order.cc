#include "storage/store/guards/key_order.h"

#include <leveldb/comparator.h>

#include <string>

#include "leveldb/slice.h"

namespace storage {
namespace {

constinit thread_local uint64_t key_comparisons = 0;

class CountingComparator final : public leveldb::Comparator {
 public:
  int Compare(const leveldb::Slice& a, const leveldb::Slice& b) const override {
    ++key_comparisons;
    return a.compare(b);
  }
  const char* Name() const override { return bytewise_.Name(); }
  void FindShortestSeparator(std::string* start, const leveldb::Slice& limit) const override {
    bytewise_.FindShortestSeparator(start, limit);
  }
  void FindShortSuccessor(std::string* key) const override { bytewise_.FindShortSuccessor(key); }

 private:
  const leveldb::Comparator& bytewise_ = *leveldb::BytewiseComparator();
};

}  // namespace

const leveldb::Comparator* CountingKeyOrder() {
  // It is never destroyed, because a compaction may outlast main().
  static const CountingComparator* const kOrder = new CountingComparator();
  return kOrder;
}

uint64_t KeyComparisons() { return key_comparisons; }

}  // namespace storage
