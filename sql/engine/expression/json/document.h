// JsonDocument: a view of a json or jsonb value, for the functions that both types have.
#ifndef SQL_ENGINE_EXPRESSION_JSON_DOCUMENT_H_
#define SQL_ENGINE_EXPRESSION_JSON_DOCUMENT_H_

#include <cstdint>
#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/json/jsonb.h"

namespace sql {

class JsonDocument {
 public:
  using Found = absl::StatusOr<std::optional<JsonDocument>>;

  // `bytes` are those of a Datum, and must outlive the view.
  JsonDocument(TypeId type, absl::string_view bytes) : type_(type), bytes_(bytes) {}

  JsonKind kind() const;
  // Visits the entries of an array or an object. An element has an empty key.
  absl::Status Visit(
      absl::FunctionRef<absl::Status(absl::string_view key, JsonDocument value)> visit) const;
  // Counts the entries of an array or an object.
  absl::StatusOr<int64_t> Size() const;

  // If json repeats the key, the last member counts.
  Found Member(absl::string_view key) const;
  // A negative index counts from the end.
  Found Element(int64_t index) const;
  // `step` is a key or the text of an index.
  Found Follow(absl::string_view step) const;

  std::string Json() const;
  // Converts to json, jsonb or text. As text, a string loses its quotes and null becomes NULL.
  absl::StatusOr<Datum> To(TypeId type) const;

 private:
  bool is_binary() const { return type_ == TypeId::kJsonb; }

  TypeId type_;
  absl::string_view bytes_;
};

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_JSON_DOCUMENT_H_
