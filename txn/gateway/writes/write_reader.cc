#include "txn/gateway/writes/write_reader.h"

#include <algorithm>
#include <utility>

#include "runtime/base/status_macros.h"

namespace txn {

namespace {

// Returns a run without the writes that reads do not see.
SpilledRun VisibleRun(const WriteBuffer& writes, size_t number) {
  const SpilledRun& all = writes.runs()[number];
  return {all.run, std::min(all.layer_max, writes.visible_layer())};
}

// Copies a result of WriteRun::ValueOf(), or takes it from `*large`.
WriteBuffer::Value OwnValue(std::optional<absl::string_view> value, std::string* large) {
  if (!value) return std::nullopt;
  return value->data() == large->data() ? std::move(*large) : std::string(*value);
}

}  // namespace

absl::StatusOr<std::optional<WriteBuffer::Value>> FindWrite(const WriteBuffer& writes,
                                                            const Key& key) {
  using Found = std::optional<WriteBuffer::Value>;
  if (const WriteBuffer::Value* const value = writes.Find(key)) return Found(std::in_place, *value);
  for (size_t i = writes.runs().size(); i-- > 0;) {
    if (!writes.runs()[i].run->MayContain(key)) continue;
    const WriteRun::Cursor cursor(VisibleRun(writes, i), PointRange(key), /*backward=*/false);
    RETURN_IF_ERROR(cursor.status());
    if (!cursor.valid()) continue;
    std::string large;
    ASSIGN_OR_RETURN(const auto value, WriteRun::ValueOf(cursor.versions().front(), &large));
    return Found(std::in_place, OwnValue(value, &large));
  }
  return Found();
}

absl::StatusOr<bool> IsWrittenAfter(const WriteBuffer& writes, const Key& key,
                                    const ReadPoint& point) {
  if (const auto found = writes.writes().find(key); found != writes.writes().end()) {
    return found->second.layer > *point;
  }
  for (size_t i = writes.runs().size(); i-- > 0;) {
    const SpilledRun& run = writes.runs()[i];
    if (run.layer_max <= *point || !run.run->MayContain(key)) continue;
    const WriteRun::Cursor cursor(run, PointRange(key), /*backward=*/false);
    RETURN_IF_ERROR(cursor.status());
    if (cursor.valid()) return cursor.versions().front().layer > *point;
  }
  return false;
}

WriteReader::WriteReader(const WriteBuffer* writes, const KeyRange& range, bool backward,
                         size_t spilled_layer_min)
    : backward_(backward),
      spilled_layer_min_(spilled_layer_min),
      memory_(std::in_place, writes, range, backward) {
  for (size_t i = writes->runs().size(); i-- > 0;) {
    if (writes->runs()[i].run->layer_min() > writes->visible_layer()) continue;
    if (writes->runs()[i].layer_max < spilled_layer_min) continue;
    status_.Update(runs_.emplace_back(VisibleRun(*writes, i), range, backward).status());
  }
  ChooseSource();
  Settle();
}

WriteReader::WriteReader(const std::vector<SpilledRun>& runs) {
  for (size_t i = runs.size(); i-- > 0;) {
    status_.Update(runs_.emplace_back(runs[i], KeyRange(), backward_).status());
  }
  ChooseSource();
}

bool WriteReader::deleted() const {
  return source_ ? runs_[*source_].versions().front().deleted : !memory_->value();
}

std::optional<absl::string_view> WriteReader::ViewValue() {
  if (!source_) return memory_->value();
  const auto value = WriteRun::ValueOf(runs_[*source_].versions().front(), &large_);
  status_.Update(value.status());
  return value.value_or(std::nullopt);
}

WriteBuffer::Value WriteReader::ReadValue() { return OwnValue(ViewValue(), &large_); }

void WriteReader::Next() {
  Step();
  Settle();
}

std::optional<WriteRun::PlainRows> WriteReader::PlainRowsAhead() const {
  if (!source_) return std::nullopt;
  const std::optional<WriteRun::PlainRows> rows = runs_[*source_].RestOfBlock();
  return rows && rival_ && *rival_ <= rows->last_key ? std::nullopt : rows;
}

void WriteReader::Settle() {
  while (source_ && runs_[*source_].versions().front().layer < spilled_layer_min_) Step();
}

void WriteReader::Step() {
  const bool is_overwritten = rival_ == absl::string_view(key_);
  std::optional<absl::string_view> next;
  if (source_) {
    WriteRun::Cursor& cursor = runs_[*source_];
    cursor.Next();
    status_.Update(cursor.status());
    if (cursor.valid()) next = cursor.key();
  } else {
    memory_->Next();
    if (memory_->valid()) next = memory_->key();
  }
  // The runs of a load hardly overlap, so the source mostly stays the same.
  if (next && (!rival_ || Precedes(*next, *rival_))) {
    key_.assign(next->data(), next->size());
    return;
  }
  for (size_t i = source_.value_or(0); is_overwritten && i < runs_.size(); ++i) {
    if (!runs_[i].valid() || runs_[i].key() != key_) continue;
    runs_[i].Next();
    status_.Update(runs_[i].status());
  }
  ChooseSource();
}

void WriteReader::ChooseSource() {
  std::optional<absl::string_view> first;
  if (memory_ && memory_->valid()) first = memory_->key();
  source_.reset();
  rival_.reset();
  for (size_t i = 0; i < runs_.size(); ++i) {
    if (!runs_[i].valid()) continue;
    const absl::string_view key = runs_[i].key();
    if (rival_ && !Precedes(key, *rival_)) continue;
    if (first && !Precedes(key, *first)) {
      rival_ = key;
    } else {
      rival_ = std::exchange(first, key);
      source_ = i;
    }
  }
  valid_ = first.has_value();
  if (first) key_.assign(first->data(), first->size());
}

}  // namespace txn
