// Fields: the pieces into which a block cuts a value. Fields with the same tag make a column.
//
// A field starts with a lead of a few bytes, which many rows share. A number or a string may
// follow. WriteField() gives back exactly the bytes that TakeField() has consumed.
#ifndef STORAGE_FILES_FIELD_H_
#define STORAGE_FILES_FIELD_H_

#include <bit>
#include <cstddef>
#include <cstdint>
#include <cstring>

#include "absl/strings/string_view.h"

namespace storage {

static_assert(std::endian::native == std::endian::little, "row files copy numbers as they are");

// What follows the lead of a field. The numbers are stored.
enum class FieldCoding : uint8_t {
  kNone = 0,
  kVarint = 1,         // A number, as a zigzag varint.
  kFixed64 = 2,        // A number of eight bytes.
  kWrappedVarint = 3,  // A byte with the size of the rest, two bytes of wrapping, a zigzag varint.
  kString = 4,         // A string after its size, which is a varint.
  kRest = 5,           // A string that goes on to the end of the value.
};

struct FieldCut {
  uint32_t tag = 0;
  uint8_t lead_bytes = 0;
  FieldCoding coding = FieldCoding::kNone;
};

// The only field of a value that was not cut.
inline constexpr FieldCut kWholeValue = {.coding = FieldCoding::kRest};
inline constexpr size_t kFieldLeadBytesMax = 8;
// WriteField() needs this room besides that of the string.
inline constexpr size_t kFieldRoom = 24;

// All of a field but its number or string. A row that lacks a column has the empty form there.
struct FieldForm {
  uint64_t lead = 0;  // The first byte is the lowest, as in `wrapping`.
  uint8_t lead_bytes = 0;
  FieldCoding coding = FieldCoding::kNone;
  uint16_t wrapping = 0;

  bool empty() const { return lead_bytes == 0 && coding == FieldCoding::kNone; }
  bool has_number() const { return coding != FieldCoding::kNone && !has_string(); }
  bool has_string() const { return coding >= FieldCoding::kString; }

  friend bool operator==(const FieldForm&, const FieldForm&) = default;
};

struct Field {
  FieldForm form = {};
  int64_t number = 0;
  absl::string_view string = {};
};

inline uint64_t ToZigzag(int64_t number) {
  return static_cast<uint64_t>(number) << 1 ^ static_cast<uint64_t>(number >> 63);
}
inline int64_t FromZigzag(uint64_t zigzag) {
  return static_cast<int64_t>(zigzag >> 1) ^ -static_cast<int64_t>(zigzag & 1);
}

// Consumes a field from the front of `*rest`. Returns false if the bytes do not fit the cut.
bool TakeField(FieldCut cut, absl::string_view* rest, Field* field);

// These two return the end of what they have written.
inline char* WriteVarint(uint64_t value, char* out) {
  for (; value >= 0x80; value >>= 7) *out++ = static_cast<char>(value | 0x80);
  *out++ = static_cast<char>(value);
  return out;
}

[[gnu::always_inline]] inline char* WriteField(const FieldForm& form, int64_t number,
                                               absl::string_view string, char* out) {
  std::memcpy(out, &form.lead, sizeof(form.lead));
  out += form.lead_bytes;
  switch (form.coding) {
    case FieldCoding::kNone:
      break;
    case FieldCoding::kVarint:
      return WriteVarint(ToZigzag(number), out);
    case FieldCoding::kFixed64:
      std::memcpy(out, &number, sizeof(number));
      return out + sizeof(number);
    case FieldCoding::kWrappedVarint: {
      std::memcpy(out + 1, &form.wrapping, sizeof(form.wrapping));
      char* const end = WriteVarint(ToZigzag(number), out + 1 + sizeof(form.wrapping));
      *out = static_cast<char>(end - out - 1);
      return end;
    }
    case FieldCoding::kString:
      out = WriteVarint(string.size(), out);
      [[fallthrough]];
    case FieldCoding::kRest:
      if (!string.empty()) std::memcpy(out, string.data(), string.size());
      return out + string.size();
  }
  return out;
}

}  // namespace storage

#endif  // STORAGE_FILES_FIELD_H_
