// Page: the part of a block's body that is read, checked and cached at once.
//
// A page consists of slices, each with some elements of one list. In format 2, a page may be
// compressed as a whole. In format 1 the body is one page, and each slice of strings may be
// compressed. Such a slice is unpacked when it is first read.
//
// Concurrency: thread-safe.
#ifndef STORAGE_FILES_PAGE_H_
#define STORAGE_FILES_PAGE_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <memory>
#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"

namespace storage {

// The DATA_LOSS for a block whose checksums are right, and whose contents no builder makes.
absl::Status MalformedBlock();

// Some bytes of a body. They are compressed if the two sizes differ.
struct StoredBytes {
  uint32_t offset = 0;
  uint32_t stored = 0;
  uint32_t plain = 0;

  bool compressed() const { return stored != plain; }
};

// What the head of a block says about a page.
struct PageEntry {
  StoredBytes bytes = {};
  uint32_t checksum = 0;
  uint32_t slices = 0;  // It is 0 in format 1, where the head describes them.
};

// Appends `plain` to `*body`, compressed if that pays. Returns the number of bytes appended.
size_t AppendCompressed(absl::string_view plain, std::string* body);
// Fails with DATA_LOSS unless `stored` matches the entry's checksum.
absl::Status CheckPage(const PageEntry& entry, absl::string_view stored);

class Page {
 public:
  // This number of bytes can be read behind a slice that is not compressed.
  static constexpr size_t kPadding = 8;

  // Checks and copies `stored`. `slices` is for format 1, and lies within it. Fails with DATA_LOSS.
  static absl::StatusOr<std::shared_ptr<const Page>> Make(const PageEntry& entry,
                                                          absl::string_view stored,
                                                          absl::Span<const StoredBytes> slices);
  // Use Make().
  Page(size_t bytes, size_t slices);
  ~Page();
  Page(const Page&) = delete;
  Page& operator=(const Page&) = delete;

  // The bytes live as long as the page. Returns false if they are malformed.
  [[gnu::always_inline]] bool Get(size_t number, absl::string_view* bytes) const {
    const Slice& slice = slices_[number];
    const char* data = slice.data.load(std::memory_order_acquire);
    if (data == nullptr) data = Unpack(slice);
    if (data == nullptr) return false;
    *bytes = {data, slice.bytes.plain};
    return true;
  }

  // The memory that the page takes once all slices are unpacked.
  size_t MemoryBytes() const;

 private:
  struct Slice {
    // It points into `bytes_`, or to an owned array. It is null until the slice is unpacked.
    mutable std::atomic<const char*> data = nullptr;
    StoredBytes bytes;
  };

  // Reads the sizes with which a page of format 2 begins. Returns false if they are malformed.
  bool FindSlices();
  void SetSlice(size_t number, StoredBytes bytes);
  const char* Unpack(const Slice& slice) const;

  const size_t size_;
  const std::unique_ptr<char[]> bytes_;
  std::vector<Slice> slices_;
};
using PagePtr = std::shared_ptr<const Page>;

}  // namespace storage

#endif  // STORAGE_FILES_PAGE_H_
