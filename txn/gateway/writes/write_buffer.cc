#include "txn/gateway/writes/write_buffer.h"

#include <algorithm>
#include <iterator>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/threshold.h"
#include "txn/gateway/writes/write_run.h"

namespace txn {

namespace {

constexpr runtime::Threshold kStreamsMax{8, 2};
// Writes in less order wait for the commit, which merges their runs. Overlapping runs would cost
// the stores more than sending them early saves.
constexpr size_t kWritesPerStrayMin = 16;

}  // namespace

size_t WriteBuffer::Cost(const Key& key, const Value& value) {
  return kWriteOverhead + key.size() + (value ? value->size() : 0);
}

size_t WriteBuffer::Cost(const Before& before) {
  return Cost(before.key, before.written ? before.written->value : std::nullopt);
}

WriteBuffer::Place WriteBuffer::Locate(const Key& key) {
  if (writes_.empty()) return {writes_.end()};
  const std::vector<Stream>& all = streams_.all;
  const auto highest = std::prev(writes_.end());
  size_t number = all.empty() ? 0 : all[streams_.current].follower;
  for (size_t tries = all.size(); tries > 0; --tries, number = (number + 1) % all.size()) {
    const Writes::iterator last = all[number].last;
    const int order = key.compare(last->first);
    if (order == 0) return {last, number};
    if (order < 0) continue;
    if (last == highest) return {writes_.end(), number};
    if (const auto next = std::next(last); key <= next->first) return {next, number};
  }
  return {highest->first < key ? writes_.end() : writes_.lower_bound(key)};
}

void WriteBuffer::NoteInStream(std::optional<size_t> stream, Writes::iterator written) {
  std::vector<Stream>& all = streams_.all;
  (streams_.recent <<= 1)[0] = !stream;
  if (!stream) {
    ++streams_.strays;
    if (all.size() < kStreamsMax) all.emplace_back();
    stream = static_cast<size_t>(std::ranges::min_element(all, {}, &Stream::used_at) - all.begin());
    all[*stream] = {};
  }
  all[std::exchange(streams_.current, *stream)].follower = *stream;
  Stream& continued = all[*stream];
  continued.last = written;
  ++continued.writes;
  continued.used_at = ++streams_.writes;
}

WriteOrder WriteBuffer::Order() const {
  if (writes_.empty()) return {};
  // The first write of each stream is a stray.
  const size_t starts = std::clamp<size_t>(streams_.writes / kStreamsMax, 1, kStreamsMax);
  const auto is_orderly = [starts](size_t strays, size_t writes) {
    return strays <= starts + (writes / kWritesPerStrayMin);
  };
  // The recent writes tell whether a load has just ended.
  WriteOrder order{.ascends = is_orderly(streams_.strays, streams_.writes) &&
                              is_orderly(streams_.recent.count(), streams_.recent.size())};
  std::vector<Stream> streams = streams_.all;
  std::ranges::sort(streams, {}, [](const Stream& one) -> const Key& { return one.last->first; });
  auto next = writes_.begin();
  for (const Stream& stream : streams) {
    const Key& end = stream.last->first;
    if (stream.writes * 2 * kStreamsMax > streams_.writes) order.ends.push_back(end);
    if (next == writes_.end() || end < next->first) continue;
    order.covered.push_back({next->first, storage::KeyAfter(end)});
    next = std::next(stream.last);
  }
  if (next != writes_.end()) {
    order.covered.push_back({next->first, storage::KeyAfter(writes_.rbegin()->first)});
  }
  return order;
}

absl::Status WriteBuffer::Set(Key key, Value value, ColumnMask columns) {
  auto [found, stream] = Locate(key);
  const bool is_new = found == writes_.end() || found->first != key;
  const size_t layer = boundaries_.size();
  std::optional<Before> before;
  if (layer > 0 && (is_new || found->second.layer < layer)) {
    before = Before{key, is_new ? std::nullopt : std::optional<Written>(found->second)};
  }
  const size_t bytes = bytes_ - (is_new ? 0 : Cost(key, found->second.value)) + Cost(key, value) +
                       (before ? Cost(*before) : 0);
  if (bytes > bytes_max_) {
    return absl::ResourceExhaustedError(
        absl::StrCat("the transaction would write ", bytes, " bytes; ", bytes_max_,
                     " is the limit, so split it into smaller transactions"));
  }
  bytes_ = bytes;
  saved_ = false;
  const size_t undo = before || is_new ? undo_.size() : found->second.undo;
  if (before) undo_.push_back(*std::move(before));
  if (!runs_.empty()) columns = kAllColumns;  // A run may have an earlier write of the key.
  if (is_new) {
    found = writes_.emplace_hint(found, std::move(key),
                                 Written{std::move(value), layer, undo, columns});
  } else {
    found->second = {std::move(value), layer, undo, found->second.columns | columns};
  }
  if (bytes_ + spilled_bytes_ > bulk_bytes_) NoteInStream(stream, found);
  return absl::OkStatus();
}

WriteBuffer::Boundary& WriteBuffer::EndLayer() {
  while (!boundaries_.empty() && !boundaries_.back().permanent &&
         boundaries_.back().read_point.expired()) {
    MergeLastLayers();
  }
  // Boundaries with no write between them share a number, so the writes bound their count.
  if (!std::exchange(saved_, true)) boundaries_.push_back({.undo_size = undo_.size()});
  return boundaries_.back();
}

void WriteBuffer::MergeLastLayers() {
  const size_t layer = boundaries_.size() - 1;
  size_t kept = boundaries_.back().undo_size;
  for (size_t i = kept; i < undo_.size(); ++i) {
    Before& before = undo_[i];
    Written& newest = writes_.at(before.key);
    newest.layer = layer;
    if (layer == 0 || (before.written && before.written->layer == layer)) {
      newest.undo = before.written ? before.written->undo : 0;
      bytes_ -= Cost(before);
      continue;
    }
    if (kept != i) undo_[kept] = std::move(before);
    newest.undo = kept++;
  }
  undo_.resize(kept);
  boundaries_.pop_back();
  saved_ = false;
}

WriteBuffer::Savepoint WriteBuffer::Save() {
  EndLayer().permanent = true;
  return boundaries_.size() - 1;
}

ReadPoint WriteBuffer::TakeReadPoint() {
  Boundary& boundary = EndLayer();
  std::shared_ptr<size_t> point = boundary.read_point.lock();
  if (point == nullptr) point = std::make_shared<size_t>(boundaries_.size() - 1);
  boundary.read_point = point;
  return point;
}

void WriteBuffer::Clear() {
  CHECK(runs_.empty());
  writes_.clear();
  streams_ = {};
  undo_.clear();
  boundaries_.clear();
  visible_layer_ = SIZE_MAX;
  bytes_ = 0;
  saved_ = false;
}

void WriteBuffer::RollBackTo(Savepoint savepoint) {
  CHECK(savepoint < boundaries_.size()) << "there is no savepoint " << savepoint;
  streams_ = {};
  while (undo_.size() > boundaries_[savepoint].undo_size) {
    Before& before = undo_.back();
    bytes_ -= Cost(before);
    const auto found = writes_.find(before.key);
    bytes_ -= Cost(found->first, found->second.value);
    if (before.written) {
      found->second = *std::move(before.written);
      bytes_ += Cost(found->first, found->second.value);
    } else {
      writes_.erase(found);
    }
    undo_.pop_back();
  }
  for (; boundaries_.size() > savepoint + 1; boundaries_.pop_back()) {
    if (const std::shared_ptr<size_t> point = boundaries_.back().read_point.lock())
      *point = savepoint;
  }
  std::erase_if(runs_, [&](const SpilledRun& one) { return one.run->layer_min() > savepoint; });
  for (SpilledRun& one : runs_) one.layer_max = std::min(one.layer_max, savepoint);
  saved_ = true;
}

const WriteBuffer::Value* WriteBuffer::VisibleValue(const Written& newest) const {
  const Written* version = &newest;
  while (version->layer > visible_layer_) {
    const std::optional<Written>& previous = undo_[version->undo].written;
    if (!previous) return nullptr;
    version = &*previous;
  }
  return &version->value;
}

const WriteBuffer::Value* WriteBuffer::Find(const Key& key) const {
  const auto found = writes_.find(key);
  return found == writes_.end() ? nullptr : VisibleValue(found->second);
}

WriteCursor::WriteCursor(const WriteBuffer* writes, const KeyRange& range, bool backward)
    : writes_(*writes), backward_(backward), first_(writes->writes().end()), end_(first_) {
  if (range.empty()) return;
  first_ = writes->writes().lower_bound(range.start);
  if (!range.end.empty()) end_ = writes->writes().lower_bound(range.end);
  SkipInvisible();
}

WriteBuffer::Writes::const_iterator WriteCursor::current() const {
  return backward_ ? std::prev(end_) : first_;
}

void WriteCursor::Step() {
  if (backward_) {
    --end_;
  } else {
    ++first_;
  }
}

void WriteCursor::SkipInvisible() {
  for (value_ = nullptr; first_ != end_; Step()) {
    value_ = writes_.VisibleValue(current()->second);
    if (value_ != nullptr) return;
  }
}

void WriteCursor::Next() {
  Step();
  SkipInvisible();
}

}  // namespace txn
