#include "sql/engine/migration/entry_list.h"

#include <utility>

#include "txn/gateway/writes/write_buffer.h"

namespace sql {

size_t EntryList::buffer_bytes() const {
  return bytes() + (size_ * (txn::WriteBuffer::kWriteOverhead - sizeof(ListedEntry::Sizes)));
}

void EntryList::Add(const RowJob::Entry& entry) {
  const auto& [key, value] = entry.stored;
  const ListedEntry::Sizes sizes{static_cast<uint32_t>(key.size()),
                                 static_cast<uint32_t>(value.size()),
                                 static_cast<uint32_t>(entry.unique_bytes)};
  bytes_.append(reinterpret_cast<const char*>(&sizes), sizeof(sizes)).append(key).append(value);
  ++size_;
}

EntryList EntryList::Take(size_t bytes_min) {
  if (bytes() <= bytes_min) return std::exchange(*this, {});
  EntryList taken;
  size_t length = 0;
  for (const ListedEntry entry : *this) {
    length += entry.encoded().size();
    ++taken.size_;
    if (length > bytes_min) break;
  }
  if (taken.size_ == size_) return std::exchange(*this, {});
  taken.bytes_.assign(bytes_, start_, length);
  start_ += length;
  size_ -= taken.size_;
  return taken;
}

}  // namespace sql
