// IdleExecutions: the cursor trees that earlier runs of a plan have left for later ones
// (sql/engine/exec/execution.h).
//
// Owner:       the PlannedStatement, into which they point. A copy of the plan starts without any.
// Bounds:      kMax for each plan. Each has a few dozen steps at most, and small buffers.
// Concurrency: the loop whose sessions share the plan. Any thread may destroy them.
#ifndef SQL_ENGINE_PLAN_IDLE_EXECUTIONS_H_
#define SQL_ENGINE_PLAN_IDLE_EXECUTIONS_H_

#include <array>
#include <cstddef>
#include <memory>
#include <utility>

namespace sql {

class IdleExecutions {
 public:
  // A plan needs more than one while its runs wait for locks, or call each other.
  static constexpr size_t kMax = 4;

  class Entry {
   public:
    virtual ~Entry() = default;
  };

  IdleExecutions() = default;
  IdleExecutions(const IdleExecutions& /*other*/) {}
  // NOLINTNEXTLINE(bugprone-unhandled-self-assignment): it reads nothing of `other`.
  IdleExecutions& operator=(const IdleExecutions& /*other*/) {
    entries_ = {};
    size_ = 0;
    return *this;
  }

  bool full() const { return size_ == kMax; }
  // The list must not be full.
  void Add(std::unique_ptr<Entry> entry) { entries_[size_++] = std::move(entry); }
  // Returns the newest, or null.
  std::unique_ptr<Entry> Take() { return size_ > 0 ? std::move(entries_[--size_]) : nullptr; }

 private:
  size_t size_ = 0;
  std::array<std::unique_ptr<Entry>, kMax> entries_;
};

}  // namespace sql

#endif  // SQL_ENGINE_PLAN_IDLE_EXECUTIONS_H_
