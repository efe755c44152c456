#include "sql/engine/expression/json/document.h"

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/types/json/json_text.h"

namespace sql {

JsonKind JsonDocument::kind() const {
  return is_binary() ? Jsonb(bytes_).kind() : JsonKindOf(bytes_);
}

absl::Status JsonDocument::Visit(
    absl::FunctionRef<absl::Status(absl::string_view, JsonDocument)> visit) const {
  if (!is_binary()) {
    return VisitJson(bytes_, [&](absl::string_view key, absl::string_view value) {
      return visit(key, {type_, value});
    });
  }
  const Jsonb container(bytes_);
  for (size_t i = 0; i < container.size(); ++i) {
    RETURN_IF_ERROR(
        visit(container.is_object() ? container.key(i) : "", {type_, container.value(i).bytes()}));
  }
  return absl::OkStatus();
}

absl::StatusOr<int64_t> JsonDocument::Size() const {
  if (is_binary()) return static_cast<int64_t>(Jsonb(bytes_).size());
  int64_t size = 0;
  RETURN_IF_ERROR(Visit([&size](absl::string_view, JsonDocument) {
    ++size;
    return absl::OkStatus();
  }));
  return size;
}

JsonDocument::Found JsonDocument::Member(absl::string_view key) const {
  std::optional<JsonDocument> found;
  if (is_binary()) {
    if (const std::optional<Jsonb> value = Jsonb(bytes_).Find(key))
      found.emplace(type_, value->bytes());
  } else if (kind() == JsonKind::kObject) {
    RETURN_IF_ERROR(Visit([&](absl::string_view name, JsonDocument value) {
      if (name == key) found = value;
      return absl::OkStatus();
    }));
  }
  return found;
}

JsonDocument::Found JsonDocument::Element(int64_t index) const {
  // PostgreSQL stores a jsonb scalar as an array of one element, and this operator shows it.
  if (is_binary() && IsScalar(kind()) && (index == 0 || index == -1)) return *this;
  if (kind() != JsonKind::kArray) return std::nullopt;
  ASSIGN_OR_RETURN(const int64_t size, Size());
  if (index < 0) index += size;
  if (index < 0 || index >= size) return std::nullopt;
  if (is_binary())
    return JsonDocument(type_, Jsonb(bytes_).value(static_cast<size_t>(index)).bytes());
  std::optional<JsonDocument> found;
  RETURN_IF_ERROR(Visit([&](absl::string_view, JsonDocument value) {
    if (index-- == 0) found = value;
    return absl::OkStatus();
  }));
  return found;
}

JsonDocument::Found JsonDocument::Follow(absl::string_view step) const {
  int32_t index = 0;
  return kind() == JsonKind::kArray && absl::SimpleAtoi(step, &index) ? Element(index)
                                                                      : Member(step);
}

std::string JsonDocument::Json() const {
  return is_binary() ? JsonbText(Jsonb(bytes_)) : std::string(bytes_);
}

absl::StatusOr<Datum> JsonDocument::To(TypeId type) const {
  if (type == type_) return Datum(std::string(bytes_));
  if (type == TypeId::kJsonb) return absl::StatusOr<Datum>(ParseJsonb(bytes_));
  if (type == TypeId::kJson || kind() > JsonKind::kString) return Datum(Json());
  if (kind() == JsonKind::kNull) return Datum();
  if (is_binary()) return Datum(std::string(Jsonb(bytes_).text()));
  return absl::StatusOr<Datum>(UnquoteJson(bytes_));
}

}  // namespace sql
