// PathItem: one value during the evaluation of an SQL/JSON path, with the operations on single
// items.
#ifndef SQL_ENGINE_EXPRESSION_JSON_PATH_ITEM_H_
#define SQL_ENGINE_EXPRESSION_JSON_PATH_ITEM_H_

#include <memory>
#include <optional>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/expression/json/object_ids.h"
#include "sql/engine/types/json/jsonb.h"
#include "sql/engine/types/time/time_zone.h"
#include "sql/engine/types/type.h"

namespace sql {

struct PathItem {
  Jsonb json;
  std::shared_ptr<const std::string> owner = {};  // Holds the bytes of a computed value.
  // The result of datetime() is a JSON string that also has an SQL type.
  TypeId moment_type = TypeId::kUnknown;
  // Those of the document that has the item. It is valid while steps are applied to the item.
  JsonObjectIds* ids = nullptr;

  static PathItem Computed(std::string bytes);
  PathItem Part(Jsonb part) const { return {.json = part, .owner = owner, .ids = ids}; }
  bool is_moment() const { return moment_type != TypeId::kUnknown; }
  bool is_number() const { return json.kind() == JsonKind::kNumber; }
  bool is_string() const { return json.kind() == JsonKind::kString && !is_moment(); }
};

// The value of a predicate. nullopt is "unknown".
using PathTruth = std::optional<bool>;

// Applies a comparison operator or "starts with". Moments with and without a time zone can only be
// compared if `zone` is not null.
absl::StatusOr<PathTruth> CompareItems(absl::string_view operation, const PathItem& a,
                                       const PathItem& b, const TimeZone* zone);
// Applies like_regex with XQuery's flags.
absl::StatusOr<PathTruth> MatchItem(const PathItem& item, absl::string_view pattern,
                                    absl::string_view flags);
// Applies any method but size() and keyvalue().
absl::StatusOr<PathItem> ApplyItemMethod(const std::string& method, const PathItem& item);
// Applies datetime() with a template.
absl::StatusOr<PathItem> ReadMomentItem(const PathItem& item, absl::string_view format);

}  // namespace sql

#endif  // SQL_ENGINE_EXPRESSION_JSON_PATH_ITEM_H_
