// SortedRuns and RunMerge: the runs of an external sort, and their merge.
//
//   while (runs.size() > fan_in) runs.Add(Merged(runs.TakeGroup(fan_in)));
//   RETURN_IF_ERROR(merge.Open(runs.TakeAll()));
//
// Guarantee:   runs keep their order, and so do equal items. A sort of stable runs is thus stable.
// Owner:       one sorter, which makes one call at a time.
#ifndef SQL_ENGINE_EXEC_SPILL_SORTED_RUNS_H_
#define SQL_ENGINE_EXEC_SPILL_SORTED_RUNS_H_

#include <algorithm>
#include <cstddef>
#include <iterator>
#include <memory>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "runtime/base/status_macros.h"

namespace sql {

template <typename Store>
class SortedRuns {
 public:
  using Group = std::vector<std::unique_ptr<Store>>;

  size_t size() const { return runs_.size(); }
  bool empty() const { return runs_.empty(); }
  const Group& all() const { return runs_; }

  // Appends a run. After TakeGroup(), it puts the run in the place of that group.
  Store& Add(std::unique_ptr<Store> run) { return **runs_.insert(At(next_++), std::move(run)); }

  // Takes the next runs to merge into one, if there are more than `fan_in`. It takes no more than
  // it must, and returns to a merged run only after it has gone through the others.
  Group TakeGroup(size_t fan_in) {
    if (next_ + 2 > size()) next_ = 0;
    const size_t end = next_ + std::min({fan_in, size() - fan_in + 1, size() - next_});
    Group group(std::make_move_iterator(At(next_)), std::make_move_iterator(At(end)));
    runs_.erase(At(next_), At(end));
    return group;
  }
  Group TakeAll() {
    next_ = 0;
    return std::exchange(runs_, {});
  }

 private:
  auto At(size_t place) { return runs_.begin() + static_cast<ptrdiff_t>(place); }

  Group runs_;
  size_t next_ = 0;
};

// Merges runs item by item. It is a tree of losers, which needs one comparison for each level.
//
// A Source reads the items of its member `run`. Its Advance() moves to the first or the next item,
// and resets `run` if there is none. Its Compare() is negative, zero or positive.
template <typename Source>
class RunMerge {
 public:
  // Each source is constructed from `argument`.
  template <typename Group, typename Argument>
  absl::Status Open(Group runs, const Argument& argument) {
    const size_t count = runs.size();
    sources_.reserve(count);
    std::vector<Source*> winners(count);
    for (auto& run : runs) {
      Source& source = sources_.emplace_back(argument);
      source.run = std::move(run);
      RETURN_IF_ERROR(source.Advance());
      winners.push_back(&source);
    }
    losers_.resize(count);
    for (size_t node = count; node-- > 1;) {
      winners[node] = winners[2 * node];
      losers_[node] = winners[(2 * node) + 1];
      if (IsBefore(losers_[node], winners[node])) std::swap(losers_[node], winners[node]);
    }
    if (count > 0) first_ = winners[1];
    return absl::OkStatus();
  }

  bool done() const { return first_ == nullptr || first_->run == nullptr; }
  // The source whose item comes first. The caller may move that item out, and then calls Pop().
  Source& first() { return *first_; }

  absl::Status Pop() {
    Source* winner = first_;
    RETURN_IF_ERROR(winner->Advance());
    const size_t leaf = sources_.size() + static_cast<size_t>(winner - sources_.data());
    for (size_t node = leaf / 2; node > 0; node /= 2) {
      if (IsBefore(losers_[node], winner)) std::swap(losers_[node], winner);
    }
    first_ = winner;
    return absl::OkStatus();
  }

 private:
  static bool IsBefore(const Source* a, const Source* b) {
    if (a->run == nullptr || b->run == nullptr) return b->run == nullptr;
    const int compared = a->Compare(*b);
    return compared != 0 ? compared < 0 : a < b;
  }

  std::vector<Source> sources_;
  // The children of node n are 2n and 2n + 1. Node 1 is the root, and the sources are the leaves.
  std::vector<Source*> losers_;
  Source* first_ = nullptr;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXEC_SPILL_SORTED_RUNS_H_
