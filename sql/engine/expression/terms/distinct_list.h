// DistinctList: collects values into a sorted list without duplicates.
//
// Its memory follows the number of distinct values. It checks for an interrupt as it grows, so a
// timeout or the statement's memory limit ends the loop that fills it.
#ifndef SQL_ENGINE_EXPRESSION_TERMS_DISTINCT_LIST_H_
#define SQL_ENGINE_EXPRESSION_TERMS_DISTINCT_LIST_H_

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <utility>
#include <vector>

#include "runtime/tasks/interrupt.h"

namespace sql {

template <typename T>
class DistinctList {
 public:
  void Add(T value) {
    if (interrupted_) return;
    values_.push_back(std::move(value));
    const size_t unsorted = values_.size() - sorted_;
    if (unsorted % kValuesPerCheck != 0) return;
    interrupted_ = runtime::Interrupted();
    if (!interrupted_ && unsorted > sorted_ / 8) Sort();
  }
  // If this is true, values are missing, and the caller should stop.
  bool interrupted() const { return interrupted_; }

  std::vector<T> Take() {
    Sort();
    return std::move(values_);
  }

 private:
  static constexpr size_t kValuesPerCheck = 4096;

  void Sort() {
    const auto middle = values_.begin() + static_cast<std::ptrdiff_t>(sorted_);
    std::sort(middle, values_.end());
    if (sorted_ > 0) {
      std::vector<T> merged;
      merged.reserve(values_.size());
      std::merge(std::make_move_iterator(values_.begin()), std::make_move_iterator(middle),
                 std::make_move_iterator(middle), std::make_move_iterator(values_.end()),
                 std::back_inserter(merged));
      values_ = std::move(merged);
    }
    values_.erase(std::unique(values_.begin(), values_.end()), values_.end());
    sorted_ = values_.size();
  }

  std::vector<T> values_;
  size_t sorted_ = 0;  // The number of first values that are sorted and distinct.
  bool interrupted_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_TERMS_DISTINCT_LIST_H_
