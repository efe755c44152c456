// Seqlock: a small value that one thread writes occasionally and others read constantly.
//
// Guarantees:  a reader samples a clock together with the value. Store() runs its callback at or
//              after every sample that any reader returns with the old value, on a clock shared by
//              all processors. TT-MONOTONE thus holds across threads without a read-modify-write
//              per call.
// Proof:       the writer makes the sequence odd, with a full barrier, and then reads the clock at
//              time W. A reader reads the clock at time R and then finds the old even sequence. If
//              R were after W, the reader would have seen the odd one. This requires that clock
//              reads are not reordered with memory accesses. An ordinary fence does not guarantee
//              that for a time-stamp counter; ClockBarrier does.
// Cost:        readers write nothing, so they do not slow each other down. They retry only during a
//              store (about 100 ns, a few times a second; longer if the writer is preempted).
#ifndef TRUETIME_SEQLOCK_H_
#define TRUETIME_SEQLOCK_H_

#include <array>
#include <atomic>
#include <cstdint>
#include <cstring>
#include <type_traits>
#include <utility>

namespace truetime {

template <typename T>
class Seqlock {
  static_assert(std::is_trivially_copyable_v<T> && sizeof(T) % sizeof(uint64_t) == 0);

 public:
  Seqlock() {
    Store([] { return T(); });
  }
  Seqlock(const Seqlock&) = delete;
  Seqlock& operator=(const Seqlock&) = delete;

  // Returns the value and a result of `sample()` taken while that value was current. Any thread.
  template <typename Sample>
  std::pair<T, std::invoke_result_t<Sample>> Load(Sample sample) const {
    while (true) {
      const uint64_t before = sequence_.load(std::memory_order_acquire);
      if (before % 2 != 0) {
        Pause();
        continue;
      }
      std::array<uint64_t, kWords> words;
      for (size_t i = 0; i < kWords; ++i) words[i] = words_[i].load(std::memory_order_acquire);
      auto sampled = sample();
      ClockBarrier();
      if (sequence_.load(std::memory_order_acquire) != before) continue;
      T value;
      std::memcpy(&value, words.data(), sizeof(T));
      return {value, sampled};
    }
  }

  // Replaces the value by `make()`, which is called while all readers wait. One thread at a time.
  template <typename Make>
  void Store(Make make) {
    const uint64_t odd = sequence_.load(std::memory_order_relaxed) + 1;
    sequence_.exchange(odd, std::memory_order_seq_cst);
    ClockBarrier();
    const T value = make();
    std::array<uint64_t, kWords> words;
    std::memcpy(words.data(), &value, sizeof(T));
    for (size_t i = 0; i < kWords; ++i) words_[i].store(words[i], std::memory_order_release);
    sequence_.store(odd + 1, std::memory_order_release);
  }

 private:
  static constexpr size_t kWords = sizeof(T) / sizeof(uint64_t);

  // Prevents later memory accesses and clock reads from starting before earlier ones finish.
  static void ClockBarrier() {
#if defined(__x86_64__)
    __builtin_ia32_lfence();
#elif defined(__aarch64__)
    // A dmb orders only memory accesses, and reading the counter is none.
    asm volatile("dsb ish\n\tisb" ::: "memory");
#else
    std::atomic_thread_fence(std::memory_order_seq_cst);
#endif
  }
  static void Pause() {
#if defined(__x86_64__)
    __builtin_ia32_pause();
#endif
  }

  alignas(64) std::atomic<uint64_t> sequence_{0};  // Odd while a store is under way.
  std::array<std::atomic<uint64_t>, kWords> words_{};
};

}  // namespace truetime

#endif  // TRUETIME_SEQLOCK_H_
