// Fuzzes the input of every type and its arrays, as text and in binary. Any bytes must give a value
// or an ordinary error. A value must print and read back alike, in both forms.
//
// Few inputs are the binary form of anything. So each value that a text gives is also forged.
#include <cstddef>
#include <cstdint>
#include <regex>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/escaping.h"
#include "runtime/base/check.h"
#include "runtime/base/random.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/internal_error.h"
#include "sql/engine/types/type.h"
#include "tests/fuzz/fuzz_target.h"

namespace sql {
namespace {

// A POSIX zone may be 16 hours or more from UTC. PostgreSQL cannot read such a time back either.
bool HasFarZone(const Type& type, const std::string& text) {
  static const auto* const far = new std::regex("[-+](1[6-9]|[2-9][0-9]|[0-9]{3})");
  return type.id == TypeId::kTimetz && std::regex_search(text, *far);
}

void CheckInput(const Type& type, const absl::StatusOr<Datum>& value) {
  if (!value.ok()) {
    CHECK(ReportOf(value.status()).sqlstate != sqlstate::kInternalError)
        << TypeName(type) << ": " << value.status();
    return;
  }
  const std::string text = ToText(type, *value, {});
  if (HasFarZone(type, text)) return;
  for (const absl::StatusOr<Datum>& again :
       {FromText(type, text, {}), FromBinary(type, ToBinary(type, *value))}) {
    CHECK(again.ok()) << TypeName(type) << " " << absl::CEscape(text) << ": " << again.status();
    CHECK(ToText(type, *again, {}) == text)
        << TypeName(type) << " " << absl::CEscape(text) << " became " << ToText(type, *again, {});
  }
}

void ForgeBinaryForm(const Type& type, const Datum& value, runtime::Random* random) {
  std::string binary = ToBinary(type, value);
  if (binary.empty()) return;
  constexpr uint8_t kEdges[] = {0, 1, 2, 0x7f, 0x80, 0xff};
  const size_t at = random->Next() % binary.size();
  if (random->Chance(0.2)) {
    binary.resize(at);
  } else {
    binary[at] = static_cast<char>(kEdges[random->Next() % sizeof(kEdges)]);
  }
  CheckInput(type, Guarded([&] { return FromBinary(type, binary); }));
}

// The others have no values, or need a definition.
bool HasInput(TypeId id) {
  return id != TypeId::kUnknown && id != TypeId::kVoid && id != TypeId::kRecord &&
         id != TypeId::kEnum;
}

void TryAllTypes(const std::string& bytes) {
  // The wire protocol passes on only texts in UTF-8.
  const bool is_text = FromBinary(kTextType, bytes).ok();
  uint64_t seed = 0;
  for (const char byte : bytes) seed = (31 * seed) + static_cast<uint8_t>(byte);
  runtime::Random random(seed);
  for (int number = 0; number <= static_cast<int>(kLastTypeId); ++number) {
    const Type element{static_cast<TypeId>(number)};
    if (!HasInput(element.id)) continue;
    for (const Type& type : {element, ArrayTypeOf(element)}) {
      CheckInput(type, Guarded([&] { return FromBinary(type, bytes); }));
      if (!is_text) continue;
      const absl::StatusOr<Datum> value = Guarded([&] { return FromText(type, bytes, {}); });
      CheckInput(type, value);
      if (value.ok()) ForgeBinaryForm(type, *value, &random);
    }
  }
}

}  // namespace
}  // namespace sql

extern "C" int LLVMFuzzerTestOneInput(const uint8_t* data, size_t size) {
  sql::TryAllTypes(std::string(data, data + size));
  return 0;
}
