// Recycled memory: for small objects that live for one request, such as coroutine frames and rows.
//
//   class Cursor : public runtime::Recycled { ... };  // `new` and `delete` then recycle.
//
// Each thread keeps the blocks that it has freed, in one list for each size, and reuses the newest
// first. That takes a few instructions, and the block is probably in the processor's cache.
//
// Bounds:      a thread keeps at most kListBytesMax of each size, so 1.2 MB in all, until it ends.
// Sanitizers:  their builds recycle nothing, so they see each use of freed memory.
// Concurrency: any thread. One thread may free the blocks of another.
#ifndef RUNTIME_BASE_RECYCLED_H_
#define RUNTIME_BASE_RECYCLED_H_

#include <array>
#include <cstddef>
#include <new>
#include <vector>

namespace runtime {

#if __has_feature(address_sanitizer) || __has_feature(thread_sanitizer)
inline constexpr bool kRecyclesMemory = false;
#else
inline constexpr bool kRecyclesMemory = true;
#endif

namespace internal {

struct FreeList {
  static constexpr size_t kSizeStep = 64;
  // Small blocks have closer sizes, because a sort or a join may hold millions of narrow rows.
  static constexpr size_t kSmallSizeStep = 16;
  static constexpr size_t kSmallBytesMax = 256;
  static constexpr size_t kBlockBytesMax = 4096;
  static constexpr size_t kListBytesMax = 16 << 10;

  // The position of the list for blocks of this size, and the size of that list's blocks.
  static constexpr size_t PositionOf(size_t bytes) {
    if (bytes <= kSmallBytesMax) return (bytes - 1) / kSmallSizeStep;
    return (kSmallBytesMax / kSmallSizeStep) + ((bytes - 1 - kSmallBytesMax) / kSizeStep);
  }
  static constexpr size_t BytesAt(size_t position) {
    constexpr size_t kSmallLists = kSmallBytesMax / kSmallSizeStep;
    if (position < kSmallLists) return (position + 1) * kSmallSizeStep;
    return kSmallBytesMax + ((position + 1 - kSmallLists) * kSizeStep);
  }

  struct Block {
    Block* next;
  };
  Block* first = nullptr;
  size_t room = 0;  // How many more blocks it may take. It is 0 at first.
};

inline constexpr size_t kFreeLists = FreeList::PositionOf(FreeList::kBlockBytesMax) + 1;
inline constinit thread_local std::array<FreeList, kFreeLists> free_lists = {};

// Frees a block whose list has no room. A thread's first call gives room to all its lists.
void DeleteBlock(void* block);

}  // namespace internal

// `bytes` must not be 0.
inline void* TakeBlock(size_t bytes) {
  using internal::FreeList;
  if (!kRecyclesMemory || bytes > FreeList::kBlockBytesMax) return ::operator new(bytes);
  const size_t position = FreeList::PositionOf(bytes);
  FreeList& list = internal::free_lists[position];
  FreeList::Block* const block = list.first;
  if (block == nullptr) return ::operator new(FreeList::BytesAt(position));
  list.first = block->next;
  ++list.room;
  return block;
}

// `bytes` must be what TakeBlock() was given.
inline void GiveBlock(void* block, size_t bytes) {
  using internal::FreeList;
  if (!kRecyclesMemory || bytes > FreeList::kBlockBytesMax) return ::operator delete(block);
  FreeList& list = internal::free_lists[FreeList::PositionOf(bytes)];
  if (list.room == 0) return internal::DeleteBlock(block);
  --list.room;
  list.first = ::new (block) FreeList::Block{list.first};
}

// A base class. An object that is deleted through another base needs a virtual destructor there.
struct Recycled {
  // NOLINTNEXTLINE(misc-new-delete-overloads): the matching operator takes the size.
  static void* operator new(size_t bytes) { return TakeBlock(bytes); }
  static void operator delete(void* block, size_t bytes) { GiveBlock(block, bytes); }
};

// For the nodes or the elements of a standard container.
template <typename T>
struct RecyclingAllocator {
  using value_type = T;

  RecyclingAllocator() = default;
  template <typename U>
  explicit RecyclingAllocator(const RecyclingAllocator<U>& /*other*/) {}

  T* allocate(size_t count) { return static_cast<T*>(TakeBlock(count * sizeof(T))); }
  void deallocate(T* block, size_t count) { GiveBlock(block, count * sizeof(T)); }

  friend bool operator==(const RecyclingAllocator&, const RecyclingAllocator&) = default;
};

template <typename T>
using RecycledVector = std::vector<T, RecyclingAllocator<T>>;

}  // namespace runtime

#endif  // RUNTIME_BASE_RECYCLED_H_
