// EntryList: a queue of a build's entries in one buffer, so that an entry needs no allocation.
//
// Concurrency: one thread at a time.
#ifndef SQL_ENGINE_MIGRATION_ENTRY_LIST_H_
#define SQL_ENGINE_MIGRATION_ENTRY_LIST_H_

#include <cstddef>
#include <cstdint>
#include <cstring>
#include <string>

#include "absl/strings/string_view.h"
#include "sql/engine/migration/row_job.h"

namespace sql {

// A RowJob::Entry that points into the bytes of a list. It is encoded as three sizes, its key and
// its value. Those bytes never leave the process.
struct ListedEntry {
  struct Sizes {
    uint32_t key;
    uint32_t value;
    uint32_t unique;
  };

  // Returns the entry whose encoding begins here.
  static ListedEntry At(const char* encoded) {
    Sizes sizes{};
    std::memcpy(&sizes, encoded, sizeof(sizes));
    const char* const start = encoded + sizeof(sizes);
    return {{start, sizes.key}, {start + sizes.key, sizes.value}, {start, sizes.unique}};
  }
  absl::string_view encoded() const {
    return {key.data() - sizeof(Sizes), sizeof(Sizes) + key.size() + value.size()};
  }
  RowJob::Entry Copy() const { return {{txn::Key(key), std::string(value)}, unique.size()}; }

  absl::string_view key;
  absl::string_view value;
  absl::string_view unique;  // The first RowJob::Entry::unique_bytes of the key.
};

class EntryList {
 public:
  struct Iterator {
    ListedEntry operator*() const { return ListedEntry::At(at); }
    void operator++() { at += (**this).encoded().size(); }
    bool operator==(const Iterator&) const = default;

    const char* at;
  };

  // Any change of the list invalidates its iterators and entries.
  Iterator begin() const { return {bytes_.data() + start_}; }
  Iterator end() const { return {bytes_.data() + bytes_.size()}; }
  size_t size() const { return size_; }
  bool empty() const { return size_ == 0; }
  size_t bytes() const { return bytes_.size() - start_; }
  // The room that the entries take in a transaction's buffer.
  size_t buffer_bytes() const;

  void Reserve(size_t bytes) { bytes_.reserve(bytes); }
  void Add(const RowJob::Entry& entry);
  // The entry belongs to another list.
  void Add(const ListedEntry& entry) {
    bytes_.append(entry.encoded().data(), entry.encoded().size());
    ++size_;
  }
  // Removes entries from the front until they exceed `bytes_min`, or none is left.
  EntryList Take(size_t bytes_min);

 private:
  std::string bytes_;
  size_t start_ = 0;  // The bytes before it have been taken.
  size_t size_ = 0;
};

}  // namespace sql

#endif  // SQL_ENGINE_MIGRATION_ENTRY_LIST_H_
