#include "txn/gateway/write_reader.h"

#include <utility>

#include "runtime/status_macros.h"

namespace txn {

absl::StatusOr<std::optional<WriteBuffer::Value>> FindWrite(const WriteBuffer& writes,
                                                            const Key& key) {
  using Found = std::optional<WriteBuffer::Value>;
  if (const WriteBuffer::Value* const value = writes.Find(key)) return Found(std::in_place, *value);
  for (size_t i = writes.runs().size(); i-- > 0;) {
    if (!writes.runs()[i].run->MayContain(key)) continue;
    const WriteRun::Cursor cursor(writes.runs()[i], PointRange(key), /*backward=*/false);
    RETURN_IF_ERROR(cursor.status());
    if (!cursor.valid()) continue;
    ASSIGN_OR_RETURN(WriteBuffer::Value value, cursor.run().ValueOf(cursor.versions().front()));
    return Found(std::in_place, std::move(value));
  }
  return Found();
}

WriteReader::WriteReader(const WriteBuffer* writes, const KeyRange& range, bool backward)
    : backward_(backward), memory_(writes, range, backward) {
  for (size_t i = writes->runs().size(); i-- > 0;) {
    status_.Update(runs_.emplace_back(writes->runs()[i], range, backward).status());
  }
  ChooseSource();
}

bool WriteReader::deleted() const {
  return source_ ? runs_[*source_].versions().front().deleted : !memory_.Peek()->second.value;
}

WriteBuffer::Value WriteReader::ReadValue() {
  if (!source_) return memory_.Peek()->second.value;
  const WriteRun::Cursor& cursor = runs_[*source_];
  absl::StatusOr<WriteBuffer::Value> value = cursor.run().ValueOf(cursor.versions().front());
  status_.Update(value.status());
  return std::move(value).value_or(std::nullopt);
}

void WriteReader::Next() {
  if (!source_) memory_.Next();
  for (size_t i = source_.value_or(0); i < runs_.size(); ++i) {
    if (!runs_[i].valid() || runs_[i].key() != key_) continue;
    runs_[i].Next();
    status_.Update(runs_[i].status());
  }
  ChooseSource();
}

void WriteReader::ChooseSource() {
  std::optional<absl::string_view> first;
  if (memory_.Peek() != nullptr) first = memory_.Peek()->first;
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
