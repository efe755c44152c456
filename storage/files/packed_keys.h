// PackedKeys: the keys of a section, by column.
//
// A key has a front and a back, each of the same size in all keys, and may have a middle. The
// pattern is the front and the back, with a zero wherever the keys differ. Those bytes are in
// words: lists of big-endian integers of up to eight bytes. The middles are a list of strings.
//
// So a caller that knows where its keys have an integer gets it for all rows, without their keys.
#ifndef STORAGE_FILES_PACKED_KEYS_H_
#define STORAGE_FILES_PACKED_KEYS_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"
#include "storage/files/block_bytes.h"
#include "storage/files/packed_integers.h"
#include "storage/files/packed_strings.h"

namespace storage {

class PackedKeys {
 public:
  // `keys` must ascend, and not be empty. The sizes of the front and the back are only advice.
  static void Pack(const StringList& keys, size_t front_bytes, size_t back_bytes, BlockWriter* out);
  // The keys point into the head.
  PackedKeys(size_t count, HeadReader* head);

  // Rebuilds a key at the start of `*buffer`. Returns false for the body's Error().
  bool At(const BlockBody& body, size_t index, std::string* buffer, absl::string_view* key) const;

  absl::string_view pattern() const { return pattern_; }
  // Keys without a middle have the pattern's size, and all of the pattern is their front.
  bool has_middle() const { return middles_.has_value(); }
  size_t front_bytes() const { return front_bytes_; }
  // Whether all keys have the pattern's byte at this offset of the pattern.
  bool IsConstant(size_t offset) const;

  // A window is eight bytes of the front or of the back, as a big-endian number. `offset` is its
  // place in the pattern.
  bool HasWindow(size_t offset) const;
  // Writes the window of each key to `out`, with the bits of `flip` inverted.
  absl::Status ReadWindows(const BlockBody& body, size_t offset, uint64_t flip, int64_t* out) const;
  // No window is below the first number, or above the second.
  std::pair<uint64_t, uint64_t> WindowBounds(size_t offset) const;

  // Checks the bounds of the words, and all entries of the middles.
  absl::Status Verify(const BlockBody& body) const;
  size_t MemoryBytes() const { return words_.capacity() * sizeof(Word); }

 private:
  struct Word {
    size_t offset = 0;
    size_t bytes = 0;
    PackedIntegers integers;

    // Moves the bytes of an integer to their place in the window at `window`.
    uint64_t InWindow(int64_t integer, size_t window) const;
    bool Overlaps(size_t begin, size_t end) const { return offset < end && begin < offset + bytes; }
  };

  size_t count_;
  absl::string_view pattern_;
  size_t front_bytes_ = 0;
  std::vector<Word> words_;
  std::optional<PackedStrings> middles_;
};

}  // namespace storage

#endif  // STORAGE_FILES_PACKED_KEYS_H_
