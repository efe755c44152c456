#include "paxos/log_meter.h"

#include <algorithm>
#include <utility>

namespace paxos {
namespace {

// The overhead of an entry: record header, ballot, timestamp and index entry.
constexpr uint64_t kOverhead = 64;

}  // namespace

LogMeter::LogMeter(size_t retained_bytes, Slot last, uint64_t bytes)
    : retained_bytes_(retained_bytes), marks_({{last, bytes}}), bytes_(bytes) {
  if (last != Slot(0)) marks_.push_back({last, 0});
}

void LogMeter::EndMark() {
  if (marks_.back().bytes == 0) return;
  // The marks of a log that is not cut must not pile up, so small ones are joined.
  if (marks_.size() > 2 * kMarks) {
    Mark& before = marks_[marks_.size() - 2];
    if (before.bytes + marks_.back().bytes <= retained_bytes_ / kMarks) {
      before = {marks_.back().last, before.bytes + std::exchange(marks_.back().bytes, 0)};
      return;
    }
  }
  marks_.push_back({marks_.back().last, 0});
}

void LogMeter::Wrote(Slot slot, size_t bytes) {
  Mark& mark = marks_.back();
  mark.last = std::max(mark.last, slot);
  mark.bytes += bytes + kOverhead;
  bytes_ += bytes + kOverhead;
  if (mark.bytes > retained_bytes_ / kMarks) marks_.push_back({mark.last, 0});
}

std::optional<Slot> LogMeter::CutPoint(Slot applied, Slot needed, size_t needed_bytes_max) const {
  return std::max(CutPoint(std::min(applied, needed), retained_bytes_),
                  CutPoint(applied, std::max(retained_bytes_, needed_bytes_max)));
}

std::optional<Slot> LogMeter::CutPoint(Slot at_most, size_t retained_bytes) const {
  std::optional<Slot> point;
  uint64_t left = bytes_;
  for (const Mark& mark : marks_) {
    if (mark.bytes > left || left - mark.bytes < retained_bytes || mark.last > at_most) break;
    left -= mark.bytes;
    point = Next(mark.last);
  }
  return point;
}

void LogMeter::Cut(Slot before) {
  while (marks_.size() > 1 && marks_.front().last < before) {
    bytes_ -= marks_.front().bytes;
    marks_.pop_front();
  }
}

}  // namespace paxos
