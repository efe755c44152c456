// LearnedLocks: the kinds of SELECT that this node locks for update.
//
// Blocks that read a row and then write it all get the shared lock, and deadlock when they upgrade
// it. All but one then fail, because the value that they saw has changed. An update lock makes them
// queue at the read instead. It still admits plain readers.
//
// Learning:    a kind is learned at the second conflict that is blamed on it.
// Unlearning:  a kind has credit, which falls with each block that reads and does not write.
// Sharing:     learned_locks_keeper.h passes the kinds on to other nodes, and to the next start.
// Safety:      both modes keep writers out, so a wrong guess costs only time.
// Bounds:      kSlots kinds. A new one replaces a neighbour with the least credit.
// Concurrency: any loop. Of two updates at the same moment, one may be lost.
#ifndef SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_H_
#define SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_H_

#include <array>
#include <atomic>
#include <cstddef>
#include <cstdint>
#include <set>

#include "absl/strings/string_view.h"

namespace sql {

// A hash of a statement's text, without its constants, parameters and comments.
enum class StatementKind : uint64_t {};
StatementKind KindOfStatement(absl::string_view text, absl::string_view database);

class LearnedLocks {
 public:
  static constexpr size_t kSlots = 1024;

  // While this holds, there is no need to compute a statement's kind.
  bool empty() const { return !used_.load(std::memory_order_relaxed); }
  bool IsLearned(StatementKind kind) const;

  // A block that read with this kind and then wrote has lost a conflict. Returns whether the kind
  // is newly learned.
  bool Blame(StatementKind kind);

  // The outcome of an update lock that was taken for a learned kind.
  enum class Use : uint8_t { kWritten, kNotWritten, kNotGranted };
  void Report(StatementKind kind, Use use);

  // Takes over a kind that was learned elsewhere, with half the credit. So one that nobody uses any
  // more is the first to be replaced.
  void Adopt(StatementKind kind);
  std::set<StatementKind> Learned() const;

 private:
  // Returns the kind's slot, or else the one that it may take.
  size_t SlotFor(StatementKind kind) const;

  // Each holds a kind, with its credit in the low byte. A kind without credit is only suspected.
  std::array<std::atomic<uint64_t>, kSlots> slots_ = {};
  std::atomic<bool> used_ = false;
};

}  // namespace sql

#endif  // SQL_ENGINE_FRAME_SHARED_LEARNED_LOCKS_H_
