#include "sql/engine/types/json/jsonb.h"

#include <algorithm>
#include <cstdint>
#include <map>
#include <numeric>
#include <optional>
#include <string>
#include <string_view>
#include <utility>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/decimal.h"
#include "sql/engine/types/text/collation.h"
#include "sql/engine/types/value_limit.h"
#include "storage/coding.h"

namespace sql {
namespace {

// A container is its kind, its parts, the end offset of each part, their number, and its depth.
constexpr size_t kOffsetBytes = 4, kTrailerBytes = 8;

std::string Tagged(JsonKind kind, absl::string_view contents) {
  return absl::StrCat(std::string(1, static_cast<char>(kind)), contents);
}

bool KeyIsBefore(absl::string_view a, absl::string_view b) {
  return a.size() != b.size() ? a.size() < b.size() : a < b;
}

bool HasOrderedKeys(Jsonb object) {
  for (size_t i = 1; i < object.size(); ++i) {
    if (!KeyIsBefore(object.key(i - 1), object.key(i))) return false;
  }
  return true;
}

absl::StatusOr<std::string> WithOrderedKeys(Jsonb object) {
  std::map<absl::string_view, size_t, decltype(&KeyIsBefore)> last(KeyIsBefore);
  for (size_t i = 0; i < object.size(); ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    last[object.key(i)] = i;
  }
  JsonbBuilder ordered(JsonKind::kObject);
  for (const auto& [key, index] : last) ordered.Add(key, object.value(index));
  return std::move(ordered).Finish();
}

int CompareNested(Jsonb a, Jsonb b, const Collation* collation) {
  const auto compare = [collation](absl::string_view x, absl::string_view y) {
    return collation != nullptr ? collation->Compare(x, y) : x.compare(y);
  };
  if (a.kind() != b.kind()) return a.kind() < b.kind() ? -1 : 1;
  if (a.kind() == JsonKind::kNumber) return Decimal::Compare(a.number(), b.number());
  if (a.kind() == JsonKind::kString) return compare(a.text(), b.text());
  if (a.is_scalar()) return a.text().compare(b.text());
  if (a.size() != b.size()) return a.size() < b.size() ? -1 : 1;
  for (size_t i = 0; i < a.size(); ++i) {
    int order = a.is_object() ? compare(a.key(i), b.key(i)) : 0;
    if (order == 0) order = CompareNested(a.value(i), b.value(i), collation);
    if (order != 0) return order;
  }
  return 0;
}

size_t HashOfBytes(absl::string_view bytes) {
  return std::hash<std::string_view>()({bytes.data(), bytes.size()});
}

}  // namespace

const char* JsonKindName(JsonKind kind) {
  constexpr const char* kNames[] = {"null", "string", "number", "boolean", "array", "object"};
  return kNames[static_cast<size_t>(std::min(kind, JsonKind::kObject))];
}

absl::Status CheckJsonDepth(size_t depth) {
  constexpr size_t kDepthMax = 1000;
  if (depth <= kDepthMax) return absl::OkStatus();
  return SqlError({.sqlstate = sqlstate::kStatementTooComplex,
                   .message = "stack depth limit exceeded",
                   .detail = absl::StrCat("JSON may nest at most ", kDepthMax, " levels deep.")});
}

Decimal Jsonb::number() const { return Decimal::FromText(text()).value_or(Decimal()); }

size_t Jsonb::parts() const {
  if (is_scalar() || bytes_.size() <= kTrailerBytes) return 0;
  const size_t trailer = bytes_.size() - kTrailerBytes;
  return std::min<size_t>(storage::ReadFixed32(&bytes_[trailer]), trailer / kOffsetBytes);
}

size_t Jsonb::depth() const {
  if (is_scalar() || bytes_.size() <= kTrailerBytes) return 0;
  return storage::ReadFixed32(&bytes_[bytes_.size() - kOffsetBytes]);
}

Jsonb Jsonb::part(size_t index) const {
  const size_t table = bytes_.size() - kTrailerBytes - parts() * kOffsetBytes;
  const auto end_of = [&](size_t i) {
    return storage::ReadFixed32(&bytes_[table + i * kOffsetBytes]);
  };
  const size_t begin = index == 0 ? 1 : end_of(index - 1);
  return Jsonb(absl::ClippedSubstr(bytes_.substr(0, table), begin, end_of(index) - begin));
}

std::optional<Jsonb> Jsonb::Find(absl::string_view wanted) const {
  if (!is_object()) return std::nullopt;
  for (size_t low = 0, high = size(); low < high;) {
    const size_t middle = std::midpoint(low, high);
    const absl::string_view found = key(middle);
    if (found == wanted) return value(middle);
    if (KeyIsBefore(found, wanted)) {
      low = middle + 1;
    } else {
      high = middle;
    }
  }
  return std::nullopt;
}

std::string JsonbNull() { return Tagged(JsonKind::kNull, ""); }
std::string JsonbString(absl::string_view text) { return Tagged(JsonKind::kString, text); }
std::string JsonbNumber(const Decimal& number) {
  return Tagged(JsonKind::kNumber, number.ToText());
}
std::string JsonbBoolean(bool value) { return Tagged(JsonKind::kBoolean, value ? "t" : "f"); }

JsonbBuilder::JsonbBuilder(JsonKind kind) : bytes_(1, static_cast<char>(kind)) {}

void JsonbBuilder::Add(Jsonb element) {
  if (status_.ok()) status_ = runtime::CheckInterrupt();
  if (status_.ok())
    status_ = CheckValueBytes(bytes_.size() + ends_.size() + element.bytes().size());
  if (!status_.ok()) return;
  absl::StrAppend(&bytes_, element.bytes());
  storage::AppendFixed32(static_cast<uint32_t>(bytes_.size()), &ends_);
  depth_ = std::max(depth_, element.depth() + 1);
}

void JsonbBuilder::Add(absl::string_view key, Jsonb value) {
  Add(Jsonb(JsonbString(key)));
  Add(value);
}

void JsonbBuilder::AddInPlaceOf(Jsonb container, size_t index, Jsonb value) {
  if (container.is_object()) return Add(container.key(index), value);
  Add(value);
}

void JsonbBuilder::AddAllOf(Jsonb container) {
  for (size_t i = 0; i < container.size() && status_.ok(); ++i)
    AddInPlaceOf(container, i, container.value(i));
}

absl::StatusOr<std::string> JsonbBuilder::Finish() && {
  RETURN_IF_ERROR(status_);
  RETURN_IF_ERROR(CheckJsonDepth(depth_));
  bytes_ += ends_;
  storage::AppendFixed32(static_cast<uint32_t>(ends_.size() / kOffsetBytes), &bytes_);
  storage::AppendFixed32(static_cast<uint32_t>(depth_), &bytes_);
  const Jsonb built(bytes_);
  if (built.is_object() && !HasOrderedKeys(built)) return WithOrderedKeys(built);
  return std::move(bytes_);
}

int CompareJsonb(Jsonb a, Jsonb b, const Collation* collation) {
  // In PostgreSQL, a document that is an empty array sorts before all others.
  const bool a_first = a.is_array() && a.size() == 0, b_first = b.is_array() && b.size() == 0;
  return a_first || b_first ? b_first - a_first : CompareNested(a, b, collation);
}

size_t HashJsonb(Jsonb value) {
  if (value.kind() == JsonKind::kNumber) return value.number().Hash();
  if (value.is_scalar()) return HashOfBytes(value.bytes());
  constexpr size_t kPrime = 1'099'511'628'211;
  auto hash = static_cast<size_t>(value.kind());
  for (size_t i = 0; i < value.size(); ++i) {
    if (value.is_object()) hash = hash * kPrime + HashOfBytes(value.key(i));
    hash = hash * kPrime + HashJsonb(value.value(i));
  }
  return hash;
}

}  // namespace sql
