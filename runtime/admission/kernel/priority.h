// Priority: the classes of work that may have to wait for a processor, from the highest.
// Turns: chooses the class that a queue serves next.
//
// Commits, Paxos and the node's other own work have no class. They are never queued or slowed.
#ifndef RUNTIME_ADMISSION_KERNEL_PRIORITY_H_
#define RUNTIME_ADMISSION_KERNEL_PRIORITY_H_

#include <array>
#include <cstddef>
#include <cstdint>
#include <optional>

namespace runtime {

// A greater value is a lower priority, so std::max() returns the lower of two.
enum class Priority : uint8_t { kShort, kReport, kJob };

inline constexpr std::array kPriorities = {Priority::kShort, Priority::kReport, Priority::kJob};

template <typename T>
struct ByPriority {
  constexpr T& operator[](Priority priority) { return values[static_cast<size_t>(priority)]; }
  constexpr const T& operator[](Priority priority) const {
    return values[static_cast<size_t>(priority)];
  }

  std::array<T, kPriorities.size()> values{};
};

// The names in settings and metrics.
inline constexpr ByPriority<const char*> kPriorityNames{{"short", "report", "job"}};

// The highest class goes first, but a lower one is passed over at most kPassesMax times in a row by
// the higher ones.
class Turns {
 public:
  static constexpr int kPassesMax = 8;

  // Returns nullopt if all queues are empty. The caller must serve the queue that it gets.
  template <typename Queue>
  std::optional<Priority> Next(const ByPriority<Queue>& queues) {
    std::optional<Priority> next;
    for (const Priority priority : kPriorities) {
      if (!queues[priority].empty() && (!next || passes_[priority] >= kPassesMax)) next = priority;
    }
    for (const Priority priority : kPriorities) {
      passes_[priority] = priority == next || queues[priority].empty() ? 0 : passes_[priority] + 1;
    }
    return next;
  }

 private:
  ByPriority<int> passes_;
};

}  // namespace runtime

#endif  // RUNTIME_ADMISSION_KERNEL_PRIORITY_H_
