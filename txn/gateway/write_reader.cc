#include "txn/gateway/write_reader.h"

#include <algorithm>
#include <utility>

#include "runtime/status_macros.h"

namespace txn {

namespace {

// Returns a run without the writes that reads do not see.
SpilledRun VisibleRun(const WriteBuffer& writes, size_t number) {
  const SpilledRun& all = writes.runs()[number];
  return {all.run, std::min(all.layer_max, writes.visible_layer())};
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
    ASSIGN_OR_RETURN(WriteBuffer::Value value, cursor.run().ValueOf(cursor.versions().front()));
    return Found(std::in_place, std::move(value));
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
  Settle();
}

WriteReader::WriteReader(SpilledRun run) {
  status_.Update(runs_.emplace_back(std::move(run), KeyRange(), backward_).status());
  Settle();
}

bool WriteReader::deleted() const {
  return source_ ? runs_[*source_].versions().front().deleted : !memory_->value();
}

WriteBuffer::Value WriteReader::ReadValue() {
  if (!source_) return memory_->value();
  const WriteRun::Cursor& cursor = runs_[*source_];
  absl::StatusOr<WriteBuffer::Value> value = cursor.run().ValueOf(cursor.versions().front());
  status_.Update(value.status());
  return std::move(value).value_or(std::nullopt);
}

void WriteReader::Next() {
  LeaveKey();
  Settle();
}

void WriteReader::Settle() {
  ChooseSource();
  while (source_ && runs_[*source_].versions().front().layer < spilled_layer_min_) {
    LeaveKey();
    ChooseSource();
  }
}

void WriteReader::LeaveKey() {
  if (!source_) memory_->Next();
  for (size_t i = source_.value_or(0); i < runs_.size(); ++i) {
    if (!runs_[i].valid() || runs_[i].key() != key_) continue;
    runs_[i].Next();
    status_.Update(runs_[i].status());
  }
}

void WriteReader::ChooseSource() {
  std::optional<absl::string_view> first;
  if (memory_ && memory_->valid()) first = memory_->key();
  source_.reset();
  for (size_t i = 0; i < runs_.size(); ++i) {
    if (!runs_[i].valid()) continue;
    if (first && (backward_ ? runs_[i].key() <= *first : runs_[i].key() >= *first)) continue;
    first = runs_[i].key();
    source_ = i;
  }
  valid_ = first.has_value();
  if (first) key_.assign(first->data(), first->size());
}

}  // namespace txn
