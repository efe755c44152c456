// ByLoop: groups items by their event loop, and keeps their order within each group.
#ifndef RUNTIME_REAL_THREADS_BY_LOOP_H_
#define RUNTIME_REAL_THREADS_BY_LOOP_H_

#include <utility>
#include <vector>

#include "runtime/real/threads/loop.h"

namespace real {

template <typename T>
class ByLoop {
 public:
  void Add(Loop* loop, T thing) {
    // There are few loops, so a linear search beats a hash table.
    auto place = loops_.begin();
    while (place != loops_.end() && place->first != loop) ++place;
    if (place == loops_.end()) place = loops_.insert(place, {loop, {}});
    place->second.push_back(std::move(thing));
  }

  auto begin() { return loops_.begin(); }
  auto end() { return loops_.end(); }

 private:
  std::vector<std::pair<Loop*, std::vector<T>>> loops_;
};

}  // namespace real

#endif  // RUNTIME_REAL_THREADS_BY_LOOP_H_
