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

void AppendVarint(uint64_t value, std::string* out);
void AppendBytes(absl::string_view bytes, std::string* out);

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
  absl::string_view TakeRaw(size_t size);

  absl::string_view rest_;
  bool failed_ = false;
};

}  // namespace storage

#endif  // STORAGE_CODING_H_
