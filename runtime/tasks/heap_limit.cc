#include "runtime/tasks/heap_limit.h"

#include <algorithm>
#include <utility>

#include "runtime/tasks/pacer.h"

namespace runtime {
namespace {

constinit thread_local HeapWatch* thread_heap_watch = nullptr;

}  // namespace

HeapLimit::HeapLimit(CancelScope* scope) : scope_(*scope) {
  HeapWatch* const watch = thread_heap_watch;
  if (watch == nullptr || watch->loop_ != &Executor::Current()) return;
  watch->Restart();
  watch->limits_.push_back(*this);
}

HeapWatch::HeapWatch(HeapCounters counters, const Executor* loop, HeapLimits* limits)
    : counters_(counters), loop_(loop), limits_(*limits) {
  thread_heap_watch = this;
  Restart();
}

HeapWatch::~HeapWatch() { thread_heap_watch = nullptr; }

void HeapWatch::Restart() {
  shares_.clear();
  base_ = bytes();
  reserved_ = 0;
  covered_ = kFreeBytes;
}

void HeapWatch::Cover(int64_t grown) {
  for (; !shares_.empty() && grown < covered_ - 2 * kShareBytes; covered_ -= kShareBytes)
    shares_.pop_back();
  if (grown <= covered_) return;
  ReturnToLoop();
  const auto limit = std::find_if(limits_.begin(), limits_.end(), [](const HeapLimit& one) {
    return one.scope().Contains(internal::running_scope);
  });
  for (; grown > covered_; covered_ += kShareBytes) {
    if (limit == limits_.end() || limit->scope().cancelled()) continue;
    absl::StatusOr<HeapLimit::Share> share = limit->Reserve(kShareBytes);
    if (share.ok()) {
      shares_.push_back(*std::move(share));
    } else {
      limit->scope().Cancel(share.status());
    }
  }
}

int64_t ThreadHeapBytes() { return thread_heap_watch != nullptr ? thread_heap_watch->bytes() : 0; }

void NoteReservedHeap(int64_t bytes) {
  if (thread_heap_watch != nullptr) thread_heap_watch->reserved_ += bytes;
}

}  // namespace runtime
