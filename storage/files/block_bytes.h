// The two parts of a block. The head describes lists of integers and strings, and the body has
// their data in the same order. Strings lie in pages, each of which may be compressed.
//
// Concurrency: a BlockBody is thread-safe. It unpacks a page when that is first read, and keeps it.
#ifndef STORAGE_FILES_BLOCK_BYTES_H_
#define STORAGE_FILES_BLOCK_BYTES_H_

#include <atomic>
#include <cstddef>
#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/coding.h"

namespace storage {

// The DATA_LOSS for a block whose checksums are right, and whose contents no builder makes.
absl::Status MalformedBlock();

// The bytes of a block, while it is built.
struct BlockBytes {
  std::string head;
  std::string body;

  // Appends a page with this number of strings, and compresses it if that pays.
  void AppendPage(absl::string_view plain, size_t strings);
};

struct StringPage {
  uint32_t offset = 0;  // Its place in the body.
  uint32_t stored_bytes = 0;
  uint32_t start = 0;  // The size of the earlier pages of its list, unpacked.
  uint32_t plain_bytes = 0;

  bool compressed() const { return stored_bytes != plain_bytes; }
};

// Reads a head. Like a Decoder it goes on after an error, so check ok() at the end.
class HeadReader : public Decoder {
 public:
  explicit HeadReader(absl::string_view head) : Decoder(head) {}

  // Takes a varint. After an error the result is `min`.
  size_t TakeCount(size_t min, size_t max);
  // Returns the offset of the next `bytes` of the body.
  uint32_t TakeFromBody(size_t bytes);
  // Takes what AppendPage() has written, and returns the page's unpacked size.
  uint32_t TakePage(uint32_t start);
  void Require(bool condition) { ok_ = ok_ && condition; }

  bool ok() const { return ok_ && !failed(); }
  size_t body_bytes() const { return body_bytes_; }
  size_t page_count() const { return pages_.size(); }
  std::vector<StringPage> ReleasePages() { return std::move(pages_); }

 private:
  bool ok_ = true;
  size_t body_bytes_ = 0;
  size_t plain_bytes_ = 0;
  std::vector<StringPage> pages_;
};

class BlockBody {
 public:
  // This number of bytes can be read behind the body. A string with room for them is not copied.
  static constexpr size_t kPadding = 8;

  // `pages` must lie within `bytes`, and outlive the body.
  BlockBody(std::string bytes, absl::Span<const StringPage> pages);
  ~BlockBody();
  BlockBody(const BlockBody&) = delete;
  BlockBody& operator=(const BlockBody&) = delete;

  const char* data() const { return bytes_.data(); }
  absl::string_view bytes() const { return {bytes_.data(), bytes_.size() - kPadding}; }
  const StringPage& page(size_t number) const { return pages_[number]; }
  // Returns the unpacked bytes of a page, which live as long as the body. Null if it is malformed.
  const char* PageData(size_t number) const {
    const char* const plain = plain_[number].load(std::memory_order_acquire);
    return plain != nullptr ? plain : Unpack(number);
  }

  // The number of pages that have been decompressed.
  size_t CountUnpacked() const;
  // The memory that the body takes once all pages are unpacked.
  size_t MemoryBytes() const;

 private:
  const char* Unpack(size_t number) const;

  std::string bytes_;
  const absl::Span<const StringPage> pages_;
  // For each page, a pointer into `bytes_`, or an owned array, or null until it is unpacked.
  mutable std::vector<std::atomic<const char*>> plain_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_BYTES_H_
