// The two parts of a block. The head describes lists of integers and strings, and the body has
// their data in pages (page.h). HeadReader finds the place of each list, and BlockBody fetches it.
#ifndef STORAGE_FILES_BLOCK_BYTES_H_
#define STORAGE_FILES_BLOCK_BYTES_H_

#include <cstddef>
#include <cstdint>
#include <functional>
#include <memory>
#include <string>
#include <utility>
#include <vector>

#include "absl/container/inlined_vector.h"
#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "storage/coding.h"
#include "storage/files/file_form.h"
#include "storage/files/page.h"

namespace storage {

struct BlockBytes {
  std::string head;
  std::string body;
};

// Ends the head with the checksums of the pages and of itself.
void SealBlock(BlockBytes* block);

// A slice of format 2 has at most two to the power of this number of elements.
inline constexpr size_t kPageShiftMax = 11;

// Where a body has a list. Each of its slices has two to the power of `shift` elements, and the
// last one has the rest.
struct ListPlace {
  uint32_t page = 0;
  uint32_t slice = 0;
  uint8_t shift = 0;
  // Whether its slices follow each other in one page. If not, each is in the next page.
  bool in_one_page = true;

  size_t step() const { return size_t{1} << shift; }
  size_t PlaceInSlice(size_t index) const { return index & (step() - 1); }
};

struct BodyLayout {
  FileFormat format = FileFormat::kWholeBlocks;
  size_t bytes = 0;
  std::vector<PageEntry> pages;
  std::vector<StoredBytes> slices;  // Those of the only page in format 1.
};

// Reads a head. Like a Decoder it goes on after an error, so check ok() at the end.
class HeadReader : public Decoder {
 public:
  // Takes the table of pages, if the head begins with one.
  explicit HeadReader(absl::string_view head);

  // Takes a varint. After an error the result is `min`.
  size_t TakeCount(size_t min, size_t max);
  // These return the place of the next list, which has `count` elements.
  ListPlace TakeIntegers(size_t count, size_t bytes);
  ListPlace TakeStrings(size_t count);
  // Takes the checksums of the pages. Call it after the last list.
  BodyLayout TakeLayout();
  void Require(bool condition) { ok_ = ok_ && condition; }

  bool ok() const { return ok_ && !failed(); }
  FileFormat format() const { return layout_.format; }
  // The pages of format 2, without their checksums.
  const std::vector<PageEntry>& pages() const { return layout_.pages; }

 private:
  // Lists that share their pages.
  struct Bundle {
    uint32_t first_page = 0;
    uint32_t pages = 0;
    uint8_t shift = 0;
    uint32_t lists = 0;
  };
  struct BundledList {
    uint32_t bundle = 0;
    uint32_t slice = 0;
  };

  void TakeBundles();
  ListPlace TakeBundledList(size_t count);
  // Takes the two sizes of the next bytes of the body.
  StoredBytes TakeStoredBytes();
  StoredBytes TakeFromBody(size_t stored, size_t plain);

  bool ok_ = true;
  BodyLayout layout_;
  size_t plain_bytes_ = 0;
  std::vector<Bundle> bundles_;
  std::vector<BundledList> lists_;
  size_t next_list_ = 0;
};

// All slices of a list of integers in one piece. A narrow column of a wide table has a few bytes in
// each of many pages, and finding those in the cache takes a scan longer than reading them.
struct JoinedList {
  std::string padded;  // Page::kPadding bytes follow the list.

  size_t MemoryBytes() const { return sizeof(*this) + padded.capacity(); }
};

// Keeps the joined lists of a file's blocks.
class ListCache {
 public:
  // Returns null if it lacks the list.
  virtual std::shared_ptr<const JoinedList> FindList(size_t block, const ListPlace& list) const = 0;
  virtual void KeepList(size_t block, const ListPlace& list, JoinedList joined) const = 0;

 protected:
  ~ListCache() = default;
};

// Where a body looks for its joined lists. The cache may be null, and must outlive the body.
struct ListsOfBlock {
  const ListCache* cache = nullptr;
  size_t block = 0;
  bool fills = false;  // Whether the body adds lists to the cache.
};

// The body of a block, for one reader on one thread. It fetches a page when that is first read, and
// keeps it. After a fetch has failed, it fetches no other page.
class BlockBody {
 public:
  // Fills `pages`, which are null, and begin with the page `first`.
  using Fetch = std::function<absl::Status(size_t first, absl::Span<PagePtr> pages)>;

  BlockBody(size_t pages, Fetch fetch, ListsOfBlock lists = {})
      : fetch_(std::move(fetch)), lists_(lists), pages_(pages) {}

  // Gets the slice that has the element `index` of a list. Its bytes live as long as the body.
  // Returns false for an Error().
  [[gnu::always_inline]] bool Get(const ListPlace& list, size_t index,
                                  absl::string_view* bytes) const {
    const size_t later = index >> list.shift;
    const size_t page = list.page + (list.in_one_page ? 0 : later);
    if (pages_[page] == nullptr && !FetchPages(page, 1)) return false;
    return pages_[page]->Get(list.slice + (list.in_one_page ? later : 0), bytes);
  }
  // These fetch all pages of a list with `count` elements, or of the body, in few reads.
  absl::Status FetchList(const ListPlace& list, size_t count) const;
  absl::Status FetchAll() const;
  size_t fetched_pages() const { return owners_.size(); }

  // Returns the cached copy of a list of `count` integers, or null if there is none.
  std::shared_ptr<const JoinedList> FindJoined(const ListPlace& list, size_t count) const;
  // Caches the list if that pays. The caller has read all its slices, and checked their sizes.
  void OfferJoined(const ListPlace& list, size_t count) const;

  // The reason why a read has returned false: a failed fetch, or else MalformedBlock().
  absl::Status Error() const { return failure_.ok() ? MalformedBlock() : failure_; }

 private:
  bool FetchPages(size_t first, size_t count) const;
  bool MayJoin(const ListPlace& list, size_t count) const;

  Fetch fetch_;
  ListsOfBlock lists_;
  // A lookup uses few of a block's pages, so it should not have to release an owner for each.
  mutable std::vector<const Page*> pages_;
  mutable absl::InlinedVector<PagePtr, 4> owners_;
  mutable absl::Status failure_;
};

}  // namespace storage

#endif  // STORAGE_FILES_BLOCK_BYTES_H_
