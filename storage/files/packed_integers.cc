#include "storage/files/packed_integers.h"

#include <algorithm>
#include <array>
#include <bit>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/files/block_writer.h"
#include "storage/files/field.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

// One load of eight bytes gets this number of bits, wherever in a byte they start.
constexpr uint32_t kUnalignedBitsMax = 56;
// Integers that span less than this cannot overflow while a line is fitted to them.
constexpr uint64_t kSlopedSpanEnd = uint64_t{1} << 50;

uint32_t PackedBitsFor(uint64_t span) {
  const auto bits = static_cast<uint32_t>(std::bit_width(span));
  return bits > kUnalignedBitsMax ? 64 : bits;
}

size_t PackedBytesFor(size_t count, uint32_t bits) { return ((count * bits) + 7) / 8; }

// Eight integers take whole bytes, so the shifts within each such group are constants. `count` is a
// multiple of eight.
template <size_t kBits>
void ReadGroupsOfEight(const char* from, size_t count, uint64_t base, int64_t* __restrict out) {
  constexpr uint64_t kMask = kBits == 64 ? UINT64_MAX : (uint64_t{1} << (kBits % 64)) - 1;
  for (size_t first = 0; first < count; first += 8, from += kBits) {
#pragma clang loop unroll(full)
    for (size_t i = 0; i < 8; ++i) {
      uint64_t word = 0;
      std::memcpy(&word, from + (i * kBits / 8), sizeof(word));
      out[first + i] = static_cast<int64_t>(base + (word >> (i * kBits % 8) & kMask));
    }
  }
}

// The reader for each number of bits but 64.
constexpr auto kGroupReaders = []<size_t... kBits>(std::index_sequence<kBits...>) {
  return std::array{&ReadGroupsOfEight<kBits>...};
}(std::make_index_sequence<kUnalignedBitsMax + 1>());

}  // namespace

void PackedIntegers::Pack(absl::Span<const int64_t> integers, BlockWriter* out) {
  const size_t count = integers.size();
  int64_t min = integers.front();
  int64_t max = min;
  for (const int64_t integer : integers) {
    min = std::min(min, integer);
    max = std::max(max, integer);
  }
  const uint64_t span = static_cast<uint64_t>(max) - static_cast<uint64_t>(min);
  uint32_t bits = PackedBitsFor(span);
  uint64_t slope = 0;
  int64_t shift = 0;  // The distance of the line's start from `min`.
  if (span > 0 && span < kSlopedSpanEnd) {
    const int64_t rise = (integers.back() - integers.front()) * (1 << kSlopeFractionBits);
    const auto tried = static_cast<uint64_t>(rise / static_cast<int64_t>(count - 1));
    int64_t lowest = INT64_MAX;
    int64_t highest = INT64_MIN;
    for (size_t i = 0; i < count; ++i) {
      const int64_t distance = integers[i] - min - static_cast<int64_t>(Rise(tried, i));
      lowest = std::min(lowest, distance);
      highest = std::max(highest, distance);
      if ((highest - lowest) >> (bits - 1) != 0) break;  // The line saves no bit.
    }
    if (const uint32_t fewer = PackedBitsFor(static_cast<uint64_t>(highest - lowest));
        fewer < bits) {
      bits = fewer;
      slope = tried;
      shift = lowest;
    }
  }
  for (const uint64_t number : {uint64_t{bits}, ToZigzag(min), span,
                                ToZigzag(static_cast<int64_t>(slope)), ToZigzag(shift)}) {
    AppendVarint(number, out->head());
  }
  if (bits == 0) return;

  std::string packed(PackedBytesFor(count, bits) + sizeof(uint64_t), '\0');
  char* next = packed.data();
  const uint64_t base = static_cast<uint64_t>(min) + static_cast<uint64_t>(shift);
  uint64_t word = 0;
  uint32_t used = 0;  // The bits of `word` that belong to earlier integers: fewer than eight.
  for (size_t i = 0; i < count; ++i) {
    word |= (static_cast<uint64_t>(integers[i]) - base - Rise(slope, i)) << used;
    std::memcpy(next, &word, sizeof(word));
    used += bits;
    next += used / 8;
    word = used == 64 ? 0 : word >> (used & ~7U);
    used %= 8;
  }
  packed.resize(PackedBytesFor(count, bits));
  out->AddIntegers(bits, std::move(packed));
}

PackedIntegers::PackedIntegers(size_t count, HeadReader* head) : PackedIntegers(count) {
  bits_ = static_cast<uint32_t>(head->TakeCount(0, 64));
  min_ = FromZigzag(head->TakeVarint());
  max_ = static_cast<int64_t>(static_cast<uint64_t>(min_) + head->TakeVarint());
  slope_ = static_cast<uint64_t>(FromZigzag(head->TakeVarint()));
  base_ = static_cast<uint64_t>(min_) + static_cast<uint64_t>(FromZigzag(head->TakeVarint()));
  mask_ = bits_ == 64 ? UINT64_MAX : (uint64_t{1} << bits_) - 1;
  if (bits_ > 0) place_ = head->TakeIntegers(count, PackedBytesFor(count, bits_));
  head->Require(min_ <= max_ && (bits_ <= kUnalignedBitsMax || bits_ == 64));
}

void PackedIntegers::Unpack(const char* packed, size_t count, int64_t* __restrict out) const {
  const size_t done = count / 8 * 8;
  (bits_ == 64 ? &ReadGroupsOfEight<64> : kGroupReaders[bits_])(packed, done, base_, out);
  for (size_t i = done; i < count; ++i) out[i] = static_cast<int64_t>(base_ + BitsAt(packed, i));
}

absl::Status PackedIntegers::UnpackSlices(const BlockBody& body, int64_t* out) const {
  RETURN_IF_ERROR(body.FetchList(place_, count_));
  for (size_t first = 0; first < count_; first += place_.step()) {
    const size_t count = std::min(place_.step(), count_ - first);
    absl::string_view slice;
    if (!body.Get(place_, first, &slice) || slice.size() != PackedBytesFor(count, bits_))
      return body.Error();
    Unpack(slice.data(), count, out + first);
  }
  return absl::OkStatus();
}

absl::Status PackedIntegers::ReadAll(const BlockBody& body, int64_t* __restrict out) const {
  if (bits_ == 0) {
    std::fill_n(out, count_, static_cast<int64_t>(base_));
  } else if (const auto joined = body.FindJoined(place_, count_)) {
    Unpack(joined->padded.data(), count_, out);
  } else {
    RETURN_IF_ERROR(UnpackSlices(body, out));
    body.OfferJoined(place_, count_);
  }
  for (size_t i = 0; slope_ != 0 && i < count_; ++i)
    out[i] = static_cast<int64_t>(static_cast<uint64_t>(out[i]) + Rise(slope_, i));
  return absl::OkStatus();
}

absl::Status PackedIntegers::ReadBelow(size_t end, const BlockBody& body,
                                       uint16_t* __restrict out) const {
  std::array<int64_t, kBlockRowsMax> integers;
  RETURN_IF_ERROR(ReadAll(body, integers.data()));
  uint64_t highest = 0;
  for (size_t i = 0; i < count_; ++i) {
    const auto integer = static_cast<uint64_t>(integers[i]);
    highest = std::max(highest, integer);
    out[i] = static_cast<uint16_t>(integer);
  }
  return highest < end ? absl::OkStatus() : MalformedBlock();
}

absl::Status PackedIntegers::VerifyBounds(const BlockBody& body) const {
  std::vector<int64_t> integers(count_);
  RETURN_IF_ERROR(ReadAll(body, integers.data()));
  const auto is_within = [this](int64_t integer) { return integer >= min_ && integer <= max_; };
  return std::ranges::all_of(integers, is_within) ? absl::OkStatus() : MalformedBlock();
}

}  // namespace storage
