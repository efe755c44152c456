#include "storage/store/scans/stretch_finder.h"

#include <algorithm>
#include <utility>

#include "runtime/base/threshold.h"
#include "storage/store/database.h"
#include "storage/store/guards/key_order.h"
#include "storage/store/stored_key.h"

namespace storage {
namespace {

// Each search takes four times as many stretches as the one before, up to this number.
constexpr runtime::Threshold kStretchesPerSearchMax{512, 1};

}  // namespace

StretchFinder::StretchFinder(View* view, const KeyRange& stored, runtime::Timestamp at,
                             ScanOrder order)
    : stretches_(view->database().dead_stretches()),
      stored_(stored),
      read_{at, view->writes().min},
      writes_max_(view->writes().max),
      forward_(order == ScanOrder::kForward),
      sees_all_rows_(view->damage() == nullptr || DamageIn(view->damage()->All(), stored).empty()),
      unsearched_(stored),
      from_(forward_ ? stored.start : stored.end),
      comparisons_from_(KeyComparisons()),
      comparisons_to_(comparisons_from_) {}

const DeadStretch* StretchFinder::Ahead() {
  while (next_ == ahead_.size()) {
    if (unsearched_.empty()) return nullptr;
    ahead_ = stretches_.Find(&unsearched_, forward_ ? ScanOrder::kForward : ScanOrder::kReverse,
                             search_count_, read_);
    std::erase_if(ahead_, [this](const DeadStretch& one) {
      return one.stored.end <= stored_.start || one.stored.start >= stored_.end;
    });
    next_ = 0;
    search_count_ = std::min<size_t>(4 * search_count_, kStretchesPerSearchMax);
  }
  return &ahead_[next_];
}

bool StretchFinder::IsWorthSkipping(const DeadStretch& stretch) const {
  // At either end of the range, a skip needs no further seek.
  return stretch.stored.start <= stored_.start || stretch.stored.end >= stored_.end ||
         run_weight_ + WalkedWeight() + stretch.weight >= stretches_.heavy();
}

std::string StretchFinder::Begin() {
  const DeadStretch* const first = Ahead();
  if (first == nullptr) return from_;
  const bool at_edge = forward_ ? first->stored.start <= from_ : first->stored.end >= from_;
  return at_edge ? Skip(from_) : from_;
}

std::optional<std::string> StretchFinder::Arrive(absl::string_view prefix) {
  comparisons_to_ = KeyComparisons();
  for (const DeadStretch* next = Ahead(); next != nullptr; next = Ahead()) {
    if (next->stored.Contains(prefix)) {
      if (!IsWorthSkipping(*next)) break;
      return forward_ ? Skip(prefix) : Skip(PrefixAfter(prefix));
    }
    if (forward_ == (prefix < next->stored.start)) break;
    stepped_through_.push_back(next->stored.start);
    ++next_;
  }
  return std::nullopt;
}

void StretchFinder::PassDead(runtime::Timestamp deleted) {
  ++dead_keys_;
  last_deletion_ = std::max(last_deletion_, deleted);
}

void StretchFinder::PassLive(absl::string_view prefix) {
  if (run_weight_ + WalkedWeight() >= stretches_.heavy()) {
    NoteWalked(forward_ ? std::string(prefix) : PrefixAfter(prefix));
    run_found_ = found_.size();
  }
  found_.resize(run_found_);
  run_weight_ = 0;
  dead_keys_ = 0;
  last_deletion_ = runtime::Timestamp::Min();
  comparisons_from_ = comparisons_to_;
  from_.assign(prefix.data(), prefix.size());
  if (forward_) MakePrefixAfter(&from_);
}

bool StretchFinder::Adjoins(absl::string_view prefix) {
  const DeadStretch* const next = Ahead();
  if (next == nullptr) return false;
  const bool touches =
      forward_ ? IsPrefixAfter(next->stored.start, prefix) : next->stored.end == prefix;
  return touches && IsWorthSkipping(*next);
}

std::string StretchFinder::SkipAdjoining() {
  const KeyRange& next = ahead_[next_].stored;
  return Skip(forward_ ? next.start : next.end);
}

std::string StretchFinder::Skip(absl::string_view edge) {
  NoteWalked(edge);
  const DeadStretch& skipped = ahead_[next_++];
  run_weight_ += skipped.weight;
  from_ = forward_ ? skipped.stored.end : skipped.stored.start;
  return from_;
}

uint64_t StretchFinder::WalkedWeight() const {
  return dead_keys_ + (comparisons_to_ - comparisons_from_) / kComparisonsPerWeight;
}

void StretchFinder::NoteWalked(absl::string_view edge) {
  KeyRange walked{from_, Key(edge)};
  if (!forward_) std::swap(walked.start, walked.end);
  if (!walked.empty()) {
    found_.push_back({std::move(walked), WalkedWeight(), {last_deletion_, writes_max_}});
  }
  run_weight_ += WalkedWeight();
  dead_keys_ = 0;
  last_deletion_ = runtime::Timestamp::Min();
  comparisons_from_ = comparisons_to_;
}

bool StretchFinder::IsHeavy() const {
  const uint64_t since_arrival = (KeyComparisons() - comparisons_to_) / kComparisonsPerWeight;
  return run_weight_ + WalkedWeight() + since_arrival >= stretches_.heavy();
}

void StretchFinder::EndAt(absl::string_view edge) {
  comparisons_to_ = KeyComparisons();
  NoteWalked(edge);
  run_found_ = found_.size();
}

void StretchFinder::Share() {
  if (!sees_all_rows_) return;
  found_.resize(run_found_);
  stretches_.Add(found_, read_.writes);
  stretches_.DropLight(stepped_through_);
}

}  // namespace storage
