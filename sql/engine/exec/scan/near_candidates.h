// NearCandidates: the rows that a vector search may still fetch, each with its least distance.
//
// A search adds thousands, and fetches a few dozen. So their keys share one buffer, and only those
// that are taken get sorted.
#ifndef SQL_ENGINE_EXEC_SCAN_NEAR_CANDIDATES_H_
#define SQL_ENGINE_EXEC_SCAN_NEAR_CANDIDATES_H_

#include <algorithm>
#include <cstddef>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/string_view.h"
#include "txn/kernel/rows.h"

namespace sql {

class NearCandidates {
 public:
  bool empty() const { return all_.empty(); }
  size_t size() const { return all_.size(); }

  void Add(double least_distance, absl::string_view row) {
    all_.push_back({least_distance, keys_.size(), row.size()});
    keys_.append(row.data(), row.size());
    ++added_;
  }

  void DropBeyond(double distance) {
    std::erase_if(all_, [distance](const Entry& one) { return one.least_distance > distance; });
    if (all_.size() >= added_ / 2) return;
    const std::string keys = std::exchange(keys_, {});
    added_ = 0;
    for (const Entry& one : std::exchange(all_, {}))
      Add(one.least_distance, absl::string_view(keys).substr(one.offset, one.size));
  }

  // Removes up to `count` rows, and returns their keys, the nearest first.
  std::vector<txn::Key> TakeNearest(size_t count) {
    std::vector<txn::Key> rows(std::min(count, all_.size()));
    std::partial_sort(all_.rbegin(), all_.rbegin() + std::ssize(rows), all_.rend());
    for (txn::Key& row : rows) {
      row = keys_.substr(all_.back().offset, all_.back().size);
      all_.pop_back();
    }
    return rows;
  }

 private:
  struct Entry {
    double least_distance = 0;
    size_t offset = 0;  // The row's key is at this place in `keys_`.
    size_t size = 0;

    bool operator<(const Entry& other) const { return least_distance < other.least_distance; }
  };

  std::vector<Entry> all_;  // They are in no order.
  std::string keys_;
  size_t added_ = 0;  // The keys in `keys_`, also those that have left.
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SCAN_NEAR_CANDIDATES_H_
