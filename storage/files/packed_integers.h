// PackedIntegers: a list of integers in a block, with its minimum and maximum.
//
// Each integer is stored as its distance from a straight line, in the same number of bits. So
// constants and serial numbers take no space, and any one integer is read in constant time.
#ifndef STORAGE_FILES_PACKED_INTEGERS_H_
#define STORAGE_FILES_PACKED_INTEGERS_H_

#include <cstddef>
#include <cstdint>
#include <cstring>

#include "absl/status/status.h"
#include "absl/types/span.h"
#include "storage/files/block_bytes.h"

namespace storage {

class BlockWriter;

class PackedIntegers {
 public:
  // `integers` must not be empty.
  static void Pack(absl::Span<const int64_t> integers, BlockWriter* out);
  // A list of `count` zeros, which needs no bytes.
  explicit PackedIntegers(size_t count = 0) : count_(static_cast<uint32_t>(count)) {}
  PackedIntegers(size_t count, HeadReader* head);

  size_t size() const { return count_; }
  int64_t min() const { return min_; }
  int64_t max() const { return max_; }

  // Returns false for the body's Error().
  [[gnu::always_inline]] bool At(const BlockBody& body, size_t index, int64_t* integer) const {
    uint64_t bits = 0;
    if (bits_ != 0) {
      absl::string_view slice;
      const size_t place = place_.PlaceInSlice(index);
      if (!body.Get(place_, index, &slice) || (place + 1) * bits_ > 8 * slice.size()) return false;
      bits = BitsAt(slice.data(), place);
    }
    *integer = static_cast<int64_t>(base_ + Rise(slope_, index) + bits);
    return true;
  }
  // Writes size() integers to `out`.
  absl::Status ReadAll(const BlockBody& body, int64_t* out) const;
  // The same for integers that count from 0 to below `end`. Any other is DATA_LOSS.
  absl::Status ReadBelow(size_t end, const BlockBody& body, uint16_t* out) const;
  // Checks that all integers lie between min() and max(). Only a forged block fails this.
  absl::Status VerifyBounds(const BlockBody& body) const;

 private:
  static constexpr int kSlopeFractionBits = 12;

  // The height of the line at `index`. All arithmetic is modulo 2^64.
  static uint64_t Rise(uint64_t slope, size_t index) {
    return static_cast<uint64_t>(static_cast<int64_t>(slope * index) >> kSlopeFractionBits);
  }

  uint64_t BitsAt(const char* slice, size_t place) const {
    const size_t bit = place * bits_;
    uint64_t word = 0;
    std::memcpy(&word, slice + (bit / 8), sizeof(word));
    return word >> (bit % 8) & mask_;
  }
  // These write the integers without the rise of their line.
  void Unpack(const char* packed, size_t count, int64_t* out) const;
  absl::Status UnpackSlices(const BlockBody& body, int64_t* out) const;

  int64_t min_ = 0;
  int64_t max_ = 0;
  uint64_t base_ = 0;
  uint64_t slope_ = 0;
  uint64_t mask_ = 0;
  ListPlace place_;
  uint32_t count_ = 0;
  uint32_t bits_ = 0;
};

}  // namespace storage

#endif  // STORAGE_FILES_PACKED_INTEGERS_H_
