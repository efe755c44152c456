#include "storage/files/packed_keys.h"

#include <algorithm>
#include <array>
#include <cstring>

#include "runtime/base/status_macros.h"
#include "storage/coding.h"
#include "storage/files/block_writer.h"
#include "storage/files/file_limits.h"

namespace storage {
namespace {

constexpr size_t kKeyWordBytesMax = sizeof(uint64_t);
// The front, behind the prefix that all keys share, has at most this size. So has the back.
constexpr size_t kKeyEndBytesMax = 64;

// A word of eight bytes is stored with its top bit inverted, so that its integers sort as it does.
uint64_t FlipOfKeyWord(size_t bytes) { return bytes == kKeyWordBytesMax ? uint64_t{1} << 63 : 0; }

uint64_t ReadKeyWord(const char* from, size_t bytes) {
  uint64_t word = 0;
  for (size_t i = 0; i < bytes; ++i) word = word << 8 | static_cast<uint8_t>(from[i]);
  return word;
}

// How the keys of a section are divided.
struct KeyEnds {
  size_t shared = 0;  // The size of the prefix that all keys have.
  size_t front = 0;
  size_t back = 0;
  bool has_middle = true;

  // Where `key` has the byte at this offset of the pattern.
  const char* Find(absl::string_view key, size_t offset) const {
    return key.data() + (offset < front ? offset : offset + key.size() - front - back);
  }
};

KeyEnds ChooseKeyEnds(const StringList& keys, size_t front_bytes, size_t back_bytes) {
  size_t shortest = SIZE_MAX;
  size_t longest = 0;
  for (size_t i = 0; i < keys.size(); ++i) {
    shortest = std::min(shortest, keys[i].size());
    longest = std::max(longest, keys[i].size());
  }
  const absl::string_view first = keys[0];
  const absl::string_view last = keys[keys.size() - 1];
  KeyEnds ends;
  while (ends.shared < shortest && first[ends.shared] == last[ends.shared]) ++ends.shared;
  ends.front =
      std::clamp(std::min(front_bytes, shortest), ends.shared, ends.shared + kKeyEndBytesMax);
  ends.back = std::min({back_bytes, shortest - ends.front, kKeyEndBytesMax});
  // The advice may be wrong, as for an integer that looks like a text. One word needs no middle.
  const bool is_one_word = shortest == longest && longest - ends.shared <= kKeyWordBytesMax;
  if (ends.front + ends.back < longest && !is_one_word) return ends;
  return {.shared = ends.shared, .front = longest, .back = 0, .has_middle = false};
}

// Sets the bits in which the keys differ, for one `Word` of the pattern. Returns the word's size.
template <typename Word>
size_t MarkKeyDifferences(const StringList& keys, const KeyEnds& ends, size_t offset,
                          std::string* differences) {
  const auto word_of = [&](size_t key) {
    Word word = 0;
    std::memcpy(&word, ends.Find(keys[key], offset), sizeof(word));
    return word;
  };
  const Word first = word_of(0);
  Word differing = 0;
  for (size_t i = 1; i < keys.size() && (sizeof(Word) > 1 || differing == 0); ++i)
    differing |= first ^ word_of(i);
  std::memcpy(&(*differences)[offset], &differing, sizeof(differing));
  return sizeof(Word);
}

// Returns a byte for each of the pattern, which is zero if all keys agree there.
std::string FindKeyDifferences(const StringList& keys, const KeyEnds& ends) {
  std::string differences(ends.front + ends.back, '\0');
  for (size_t offset = ends.shared; offset < differences.size();) {
    const size_t end = offset < ends.front ? ends.front : differences.size();
    if (end - offset >= kKeyWordBytesMax) {
      offset += MarkKeyDifferences<uint64_t>(keys, ends, offset, &differences);
    } else {
      offset += MarkKeyDifferences<uint8_t>(keys, ends, offset, &differences);
    }
  }
  return differences;
}

}  // namespace

void PackedKeys::Pack(const StringList& keys, size_t front_bytes, size_t back_bytes,
                      BlockWriter* out) {
  const KeyEnds ends = ChooseKeyEnds(keys, front_bytes, back_bytes);
  const std::string differences = FindKeyDifferences(keys, ends);
  std::string pattern(differences.size(), '\0');
  std::vector<std::pair<size_t, size_t>> words;  // The offset and the size of each.
  for (size_t offset = 0; offset < pattern.size(); ++offset) {
    if (differences[offset] == 0) {
      pattern[offset] = *ends.Find(keys[0], offset);
    } else if (!words.empty() && differences[offset - 1] != 0 && offset != ends.front &&
               words.back().second < kKeyWordBytesMax) {
      ++words.back().second;
    } else {
      words.emplace_back(offset, 1);
    }
  }
  out->BeginGroup(BlockWriter::Use::kKeys, keys.size());
  AppendBytes(pattern, out->head());
  AppendVarint(ends.has_middle ? ends.back + 1 : 0, out->head());
  AppendVarint(words.size(), out->head());
  std::vector<int64_t> integers(keys.size());
  for (const auto& [offset, bytes] : words) {
    const uint64_t flip = FlipOfKeyWord(bytes);
    for (size_t i = 0; i < keys.size(); ++i)
      integers[i] = static_cast<int64_t>(ReadKeyWord(ends.Find(keys[i], offset), bytes) ^ flip);
    AppendVarint(offset, out->head());
    AppendVarint(bytes, out->head());
    PackedIntegers::Pack(integers, out);
  }
  if (!ends.has_middle) return;
  StringList middles;
  for (size_t i = 0; i < keys.size(); ++i)
    middles.Add(keys[i].substr(ends.front, keys[i].size() - pattern.size()));
  PackedStrings::Pack(std::move(middles), out);
}

PackedKeys::PackedKeys(size_t count, HeadReader* head)
    : count_(count), pattern_(head->TakeBytes()) {
  const size_t back = head->TakeCount(0, pattern_.size() + 1);
  front_bytes_ = back == 0 ? pattern_.size() : pattern_.size() - (back - 1);
  words_.resize(head->TakeCount(0, 2 * kKeyEndBytesMax));
  size_t end = 0;
  for (Word& word : words_) {
    word.offset = head->TakeCount(end, pattern_.size());
    const size_t room = (word.offset < front_bytes_ ? front_bytes_ : pattern_.size()) - word.offset;
    word.bytes = head->TakeCount(1, std::min(room, kKeyWordBytesMax));
    word.integers = PackedIntegers(count, head);
    if (!head->ok()) return;
    end = word.offset + word.bytes;
    head->Require(ReadKeyWord(pattern_.data() + word.offset, word.bytes) == 0);
    head->Require(word.bytes == kKeyWordBytesMax ||
                  (word.integers.min() >= 0 && word.integers.max() >> (8 * word.bytes) == 0));
  }
  if (back > 0) middles_.emplace(count, head);
}

bool PackedKeys::At(const BlockBody& body, size_t index, std::string* buffer,
                    absl::string_view* key) const {
  absl::string_view middle;
  if (middles_ && !middles_->At(body, index, &middle)) return false;
  const size_t size = pattern_.size() + middle.size();
  if (buffer->size() < size) buffer->resize(size);
  char* const out = buffer->data();
  std::memcpy(out, pattern_.data(), front_bytes_);
  if (middles_) {
    std::memcpy(out + front_bytes_, middle.data(), middle.size());
    std::memcpy(out + front_bytes_ + middle.size(), pattern_.data() + front_bytes_,
                pattern_.size() - front_bytes_);
  }
  for (const Word& word : words_) {
    int64_t integer = 0;
    if (!word.integers.At(body, index, &integer)) return false;
    uint64_t bits = static_cast<uint64_t>(integer) ^ FlipOfKeyWord(word.bytes);
    char* const begin = out + word.offset + (word.offset < front_bytes_ ? 0 : middle.size());
    for (char* byte = begin + word.bytes; byte != begin; bits >>= 8)
      *--byte = static_cast<char>(bits);
  }
  *key = {out, size};
  return true;
}

bool PackedKeys::IsConstant(size_t offset) const {
  return std::ranges::none_of(
      words_, [offset](const Word& word) { return word.Overlaps(offset, offset + 1); });
}

bool PackedKeys::HasWindow(size_t offset) const {
  return offset + kKeyWordBytesMax <= (offset < front_bytes_ ? front_bytes_ : pattern_.size());
}

uint64_t PackedKeys::Word::InWindow(int64_t integer, size_t window) const {
  const uint64_t bits = static_cast<uint64_t>(integer) ^ FlipOfKeyWord(bytes);
  const uint64_t first = bits << (8 * (kKeyWordBytesMax - bytes));
  return offset >= window ? first >> (8 * (offset - window)) : first << (8 * (window - offset));
}

absl::Status PackedKeys::ReadWindows(const BlockBody& body, size_t offset, uint64_t flip,
                                     int64_t* __restrict out) const {
  const uint64_t constant = ReadKeyWord(pattern_.data() + offset, kKeyWordBytesMax);
  std::fill_n(out, count_, static_cast<int64_t>(constant ^ flip));
  for (const Word& word : words_) {
    if (!word.Overlaps(offset, offset + kKeyWordBytesMax)) continue;
    std::array<int64_t, kBlockRowsMax> integers;
    RETURN_IF_ERROR(word.integers.ReadAll(body, integers.data()));
    if (word.offset + word.bytes == offset + kKeyWordBytesMax) {
      // Most words are the last bytes of an integer, and so need no shift.
      const auto word_flip = static_cast<int64_t>(FlipOfKeyWord(word.bytes));
      const auto mask = static_cast<int64_t>(UINT64_MAX >> (8 * (kKeyWordBytesMax - word.bytes)));
      for (size_t i = 0; i < count_; ++i) out[i] ^= (integers[i] ^ word_flip) & mask;
      continue;
    }
    for (size_t i = 0; i < count_; ++i)
      out[i] ^= static_cast<int64_t>(word.InWindow(integers[i], offset));
  }
  return absl::OkStatus();
}

std::pair<uint64_t, uint64_t> PackedKeys::WindowBounds(size_t offset) const {
  uint64_t low = ReadKeyWord(pattern_.data() + offset, kKeyWordBytesMax);
  uint64_t high = low;
  for (const Word& word : words_) {
    if (!word.Overlaps(offset, offset + kKeyWordBytesMax)) continue;
    if (word.offset >= offset) {
      low |= word.InWindow(word.integers.min(), offset);
      high |= word.InWindow(word.integers.max(), offset);
    } else {
      // The bounds of a word say nothing about its later bytes alone.
      high |= ~(UINT64_MAX >> (8 * (word.offset + word.bytes - offset)));
    }
  }
  return {low, high};
}

absl::Status PackedKeys::Verify(const BlockBody& body) const {
  for (const Word& word : words_) RETURN_IF_ERROR(word.integers.VerifyBounds(body));
  if (!middles_) return absl::OkStatus();
  std::vector<absl::string_view> middles(count_);
  return middles_->ReadAll(body, middles.data());
}

}  // namespace storage
