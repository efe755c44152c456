// GrowingList: a list of values that are made once and then kept for the life of the process.
// Threads may share it without a lock.
#ifndef SQL_ENGINE_TYPES_TEXT_GROWING_LIST_H_
#define SQL_ENGINE_TYPES_TEXT_GROWING_LIST_H_

#include <atomic>
#include <memory>

namespace sql {

template <typename T>
class GrowingList {
 public:
  // Returns the value that `matches`. If there is none, it adds the std::unique_ptr from make().
  template <typename Matches, typename Make>
  const T& FindOrAdd(const Matches& matches, const Make& make) {
    const Node* first = first_.load(std::memory_order_acquire);
    for (;;) {
      for (const Node* node = first; node != nullptr; node = node->next) {
        if (matches(*node->value)) return *node->value;
      }
      auto added = std::make_unique<Node>(Node{make(), first});
      if (first_.compare_exchange_strong(first, added.get())) return *added.release()->value;
    }
  }

 private:
  struct Node {
    std::unique_ptr<const T> value;
    const Node* next = nullptr;
  };

  std::atomic<const Node*> first_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_GROWING_LIST_H_
