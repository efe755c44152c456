#include "runtime/base/recycled.h"

#include <utility>

namespace runtime::internal {
namespace {

// Other objects may free blocks at the end of the thread, when its OpenLists is gone.
constinit thread_local bool has_opened_lists = false;

// The lists of a thread take blocks only during the life of this object.
class OpenLists {
 public:
  OpenLists() {
    for (size_t i = 0; i < free_lists.size(); ++i)
      free_lists[i].room = FreeList::kListBytesMax / FreeList::BytesAt(i);
  }
  ~OpenLists() {
    for (FreeList& list : free_lists) {
      while (list.first != nullptr) ::operator delete(std::exchange(list.first, list.first->next));
      list.room = 0;
    }
  }
  OpenLists(const OpenLists&) = delete;
  OpenLists& operator=(const OpenLists&) = delete;
};

}  // namespace

void DeleteBlock(void* block) {
  ::operator delete(block);
  if (std::exchange(has_opened_lists, true)) return;
  static thread_local const OpenLists lists;
}

}  // namespace runtime::internal
