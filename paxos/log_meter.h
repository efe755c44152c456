// LogMeter: decides where a group's log can be truncated. It keeps a few coarse size marks instead
// of a size per slot. Used on one loop.
#ifndef PAXOS_LOG_METER_H_
#define PAXOS_LOG_METER_H_

#include <cstddef>
#include <cstdint>
#include <deque>
#include <optional>

#include "paxos/kernel/entry.h"

namespace paxos {

class LogMeter {
 public:
  // Keeps about `retained_bytes` of log. The log already holds `bytes` in slots through `last`.
  LogMeter(size_t retained_bytes, Slot last, uint64_t bytes = 0);

  // Records that `bytes` were written in `slot`.
  void Wrote(Slot slot, size_t bytes);
  // Returns the first slot to keep so that about retained_bytes remain, at most `applied` + 1.
  // Returns nullopt if truncating would free too little.
  std::optional<Slot> CutPoint(Slot applied) const { return CutPoint(applied, retained_bytes_); }
  // Also keeps the entries after `needed`, unless they exceed `needed_bytes_max`.
  std::optional<Slot> CutPoint(Slot applied, Slot needed, size_t needed_bytes_max) const;
  // Begins a new mark, so that a cut after the slots written so far is counted exactly.
  void EndMark();
  void Cut(Slot before);
  // The bytes written and not yet truncated.
  uint64_t bytes() const { return bytes_; }

 private:
  struct Mark {
    Slot last;  // The highest slot written so far. It never decreases.
    uint64_t bytes = 0;
  };
  static constexpr size_t kMarks = 8;

  std::optional<Slot> CutPoint(Slot at_most, size_t retained_bytes) const;

  const size_t retained_bytes_;
  // Oldest first; the last mark is being filled. About kMarks, more while truncation is held back.
  std::deque<Mark> marks_;
  uint64_t bytes_ = 0;  // The sum over all marks.
};

}  // namespace paxos

#endif  // PAXOS_LOG_METER_H_
