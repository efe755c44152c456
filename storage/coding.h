// The primitive encodings of records: little-endian integers, varints and length-prefixed bytes.
// Decoding never reads past the end, and returns DATA_LOSS for input that no encoder produces.
#ifndef STORAGE_CODING_H_
#define STORAGE_CODING_H_

#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace storage {

inline void AppendFixed32(uint32_t value, std::string* out) {
  for (int i = 0; i < 4; ++i) out->push_back(static_cast<char>(value >> (8 * i)));
}
inline void AppendFixed64(uint64_t value, std::string* out) {
  for (int i = 0; i < 8; ++i) out->push_back(static_cast<char>(value >> (8 * i)));
}
inline uint32_t ReadFixed32(const char* from) {
  uint32_t value = 0;
  for (int i = 3; i >= 0; --i) value = value << 8 | static_cast<uint8_t>(from[i]);
  return value;
}

inline void AppendVarint(uint64_t value, std::string* out) {
  for (; value >= 0x80; value >>= 7) out->push_back(static_cast<char>(value | 0x80));
  out->push_back(static_cast<char>(value));
}

inline void AppendBytes(absl::string_view bytes, std::string* out) {
  AppendVarint(bytes.size(), out);
  out->append(bytes.data(), bytes.size());
}

// Reads values from the front of `bytes`, without copying. After an error all reads return empty or
// zero, so callers check the status once, at the end.
class Decoder {
 public:
  explicit Decoder(absl::string_view bytes) : rest_(bytes) {}

  uint8_t TakeByte();
  uint32_t TakeFixed32();
  uint64_t TakeFixed64();
  uint64_t TakeVarint();
  absl::string_view TakeBytes();

  bool failed() const { return failed_; }
  bool at_end() const { return rest_.empty(); }
  absl::string_view rest() const { return rest_; }
  // Returns OK if every read succeeded and no bytes remain.
  absl::Status Finish(absl::string_view what) const;

 private:
  uint64_t TakeLongVarint();
  absl::string_view TakeRaw(size_t size);

  absl::string_view rest_;
  bool failed_ = false;
};

// Scans call these for each column of each row.

inline absl::string_view Decoder::TakeRaw(size_t size) {
  if (failed_ || rest_.size() < size) {
    failed_ = true;
    rest_ = {};
    return {};
  }
  const absl::string_view taken = rest_.substr(0, size);
  rest_.remove_prefix(size);
  return taken;
}

inline uint8_t Decoder::TakeByte() {
  const absl::string_view byte = TakeRaw(1);
  return byte.empty() ? 0 : static_cast<uint8_t>(byte[0]);
}

inline uint64_t Decoder::TakeVarint() {
  if (!rest_.empty() && static_cast<uint8_t>(rest_[0]) < 0x80) return TakeByte();
  return TakeLongVarint();
}

// It stays a call, so that TakeVarint() is short enough to be inlined.
[[gnu::noinline]] inline uint64_t Decoder::TakeLongVarint() {
  constexpr size_t kLastByte = 9;
  uint64_t value = 0;
  for (size_t i = 0; i < rest_.size() && i <= kLastByte; ++i) {
    const auto byte = static_cast<uint8_t>(rest_[i]);
    value |= uint64_t{byte & 0x7fu} << (7 * i);
    if (byte >= 0x80) continue;
    // Accept only the shortest encoding: no trailing zero byte, and at most 64 bits.
    if (byte == 0 || (i == kLastByte && byte > 1)) break;
    rest_.remove_prefix(i + 1);
    return value;
  }
  failed_ = true;
  rest_ = {};
  return 0;
}

inline absl::string_view Decoder::TakeBytes() {
  const uint64_t size = TakeVarint();
  return TakeRaw(static_cast<size_t>(size));
}

}  // namespace storage

#endif  // STORAGE_CODING_H_
