#include "sql/engine/expression/json/jsonb_edits.h"

#include <algorithm>
#include <cstdint>
#include <optional>
#include <string>
#include <utility>

#include "absl/algorithm/container.h"
#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/terms/term_query.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/json/json_text.h"

namespace sql {
namespace {

using EditedBytes = absl::StatusOr<std::string>;

absl::Status CannotEdit(absl::string_view message) {
  return SqlError(sqlstate::kInvalidParameter, message);
}

// --- Containment ---

// After an interrupt these two return false.
bool HasPart(Jsonb whole, Jsonb part);
bool AnyElementHasPart(Jsonb array, Jsonb part) {
  for (size_t i = 0; i < array.size() && !runtime::Interrupted(); ++i) {
    if (HasPart(array.value(i), part)) return true;
  }
  return false;
}
bool HasPart(Jsonb whole, Jsonb part) {
  if (whole.kind() != part.kind()) return false;
  if (whole.is_scalar()) return CompareJsonb(whole, part) == 0;
  for (size_t i = 0; i < part.size(); ++i) {
    if (part.is_array()) {
      if (!AnyElementHasPart(whole, part.value(i))) return false;
      continue;
    }
    const std::optional<Jsonb> member = whole.Find(part.key(i));
    if (!member || !HasPart(*member, part.value(i))) return false;
  }
  return true;
}

absl::StatusOr<bool> JsonbContains(const std::string& a, const std::string& b) {
  const Jsonb whole(a), part(b);
  // Only at the top level does an array contain a bare scalar.
  const bool contains =
      whole.is_array() && part.is_scalar() ? AnyElementHasPart(whole, part) : HasPart(whole, part);
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return contains;
}
absl::StatusOr<bool> JsonbIsContained(const std::string& part, const std::string& whole) {
  return JsonbContains(whole, part);
}

absl::StatusOr<bool> HasKey(const std::string& bytes, const std::string& key) {
  if (const Jsonb object(bytes); object.is_object()) return object.Find(key).has_value();
  return JsonbContains(bytes, JsonbString(key));
}
template <bool kAll>
absl::StatusOr<bool> HasKeys(const std::string& bytes, const Array& keys) {
  for (const Datum& key : keys.elements) {
    if (key.is_null()) continue;
    ASSIGN_OR_RETURN(const bool found, HasKey(bytes, key.text()));
    if (found != kAll) return found;
  }
  return kAll;
}

// --- Changes at a path ---

class PathEditor {
 public:
  enum Action : uint8_t { kDelete, kReplace, kSet, kInsertBefore, kInsertAfter, kAssign };

  PathEditor(Action action, const Array& path, absl::string_view value = "")
      : action_(action), path_(path), value_(value) {}

  EditedBytes Run(const std::string& bytes) const {
    const Jsonb document(bytes);
    if (path_.shape.size() > 1)
      return SqlError(sqlstate::kArraySubscriptError, "wrong number of array subscripts");
    if (document.is_scalar() && action_ != kAssign) {
      return CannotEdit(action_ == kDelete ? "cannot delete path in scalar"
                                           : "cannot set path in scalar");
    }
    if (path_.elements.empty() || (document.size() == 0 && !creates())) return bytes;
    return Edit(document, 0);
  }

 private:
  bool creates() const { return action_ >= kSet; }
  bool inserts() const { return action_ == kInsertBefore || action_ == kInsertAfter; }
  bool is_last(size_t level) const { return level + 1 == path_.elements.size(); }
  bool creates_at(size_t level) const {
    return action_ == kAssign || (creates() && is_last(level));
  }
  static absl::Status BadStep(const char* state, size_t level, absl::string_view problem) {
    return SqlError(state, absl::StrCat("path element at position ", level + 1, " is ", problem));
  }

  EditedBytes Edit(Jsonb old, size_t level) const {
    if (level == path_.elements.size()) return std::string(value_.bytes());
    RETURN_IF_ERROR(CheckJsonDepth(level));
    const Datum& step = path_.elements[level];
    if (step.is_null()) return BadStep(sqlstate::kNullNotAllowed, level, "null");
    if (old.is_object()) return EditObject(old, step.text(), level);
    if (old.is_array()) {
      int32_t index = 0;
      if (absl::SimpleAtoi(step.text(), &index)) return EditArray(old, index, level);
      return BadStep(sqlstate::kInvalidText, level,
                     absl::StrCat("not an integer: \"", step.text(), "\""));
    }
    if (action_ == kAssign) return CannotEdit("cannot replace existing key");
    return std::string(old.bytes());
  }

  // Builds the containers for the steps from `level` on, around the new value.
  EditedBytes Create(size_t level) const {
    if (level == path_.elements.size()) return std::string(value_.bytes());
    int32_t index = 0;
    const bool numbered = absl::SimpleAtoi(path_.elements[level].text(), &index);
    ASSIGN_OR_RETURN(const std::string empty,
                     JsonbBuilder(numbered ? JsonKind::kArray : JsonKind::kObject).Finish());
    RETURN_IF_ERROR(CheckJsonDepth(level));
    return numbered ? EditArray(Jsonb(empty), std::max(index, 0), level)
                    : Edit(Jsonb(empty), level);
  }

  EditedBytes EditObject(Jsonb object, const std::string& key, size_t level) const {
    const std::optional<Jsonb> old = object.Find(key);
    if (old && is_last(level) && inserts()) return CannotEdit("cannot replace existing key");
    JsonbBuilder edited(JsonKind::kObject);
    for (size_t i = 0; i < object.size(); ++i) {
      if (object.key(i) != key) edited.Add(object.key(i), object.value(i));
    }
    if (old ? action_ != kDelete || !is_last(level) : creates_at(level)) {
      ASSIGN_OR_RETURN(const std::string value, old ? Edit(*old, level + 1) : Create(level + 1));
      edited.Add(key, Jsonb(value));
    }
    return std::move(edited).Finish();
  }

  EditedBytes EditArray(Jsonb array, int64_t written, size_t level) const {
    const auto size = static_cast<int64_t>(array.size());
    int64_t index = written < 0 ? written + size : written;
    if (index < 0 && action_ == kAssign)
      return BadStep(sqlstate::kInvalidParameter, level, absl::StrCat("out of range: ", written));
    const bool replaces = index >= 0 && index < size && !(is_last(level) && inserts());
    if (!replaces && !creates_at(level)) return std::string(array.bytes());
    if (!replaces && action_ != kAssign)
      index = std::clamp<int64_t>(index + (action_ == kInsertAfter), 0, size);
    JsonbBuilder edited(JsonKind::kArray);
    const std::string padding = JsonbNull();
    for (int64_t i = 0; i < index && edited.status().ok(); ++i)
      edited.Add(i < size ? array.value(i) : Jsonb(padding));
    if (action_ != kDelete || !is_last(level)) {
      ASSIGN_OR_RETURN(const std::string value,
                       replaces ? Edit(array.value(index), level + 1) : Create(level + 1));
      edited.Add(Jsonb(value));
    }
    for (int64_t i = index + replaces; i < size; ++i) edited.Add(array.value(i));
    return std::move(edited).Finish();
  }

  const Action action_;
  const Array& path_;
  const Jsonb value_;
};

EditedBytes SetPath(const std::string& document, const Array& path, const std::string& value,
                    Arguments arguments) {
  const bool create = arguments.size() < 4 || arguments[3].boolean();
  return PathEditor(create ? PathEditor::kSet : PathEditor::kReplace, path, value).Run(document);
}
EditedBytes InsertAtPath(const std::string& document, const Array& path, const std::string& value,
                         Arguments arguments) {
  const bool after = arguments.size() > 3 && arguments[3].boolean();
  return PathEditor(after ? PathEditor::kInsertAfter : PathEditor::kInsertBefore, path, value)
      .Run(document);
}
EditedBytes DeletePath(const std::string& document, const Array& path) {
  return PathEditor(PathEditor::kDelete, path).Run(document);
}

absl::StatusOr<std::optional<std::string>> SetPathLax(const Datum& document, const Datum& path,
                                                      const Datum& value, Arguments arguments) {
  if (document.is_null() || path.is_null() || (arguments.size() > 3 && arguments[3].is_null()))
    return std::nullopt;
  if (arguments.size() < 5 || !arguments[4].is_null()) {
    if (!value.is_null()) return SetPath(document.text(), path.array(), value.text(), arguments);
    const std::string treatment = arguments.size() < 5 ? "use_json_null" : arguments[4].text();
    if (treatment == "use_json_null")
      return SetPath(document.text(), path.array(), JsonbNull(), arguments);
    if (treatment == "delete_key") return DeletePath(document.text(), path.array());
    if (treatment == "return_target") return document.text();
    if (treatment == "raise_exception")
      return SqlError(sqlstate::kNullNotAllowed, "JSON value must not be null");
  }
  return CannotEdit(
      "null_value_treatment must be \"delete_key\", \"return_target\", \"use_json_null\", or "
      "\"raise_exception\"");
}

// --- Changes at the top level ---

// Two objects are merged. Otherwise an operand that is not an array counts as one element.
EditedBytes ConcatenateJsonb(const std::string& a, const std::string& b) {
  const JsonKind kind =
      Jsonb(a).is_object() && Jsonb(b).is_object() ? JsonKind::kObject : JsonKind::kArray;
  JsonbBuilder both(kind);
  for (const Jsonb operand : {Jsonb(a), Jsonb(b)}) {
    if (operand.kind() == kind) {
      both.AddAllOf(operand);
    } else {
      both.Add(operand);
    }
  }
  return std::move(both).Finish();
}

// From an array, this deletes the strings that equal a key.
EditedBytes DeleteKeys(const std::string& bytes, const Array& keys) {
  const Jsonb old(bytes);
  if (old.is_scalar()) return CannotEdit("cannot delete from scalar");
  const auto listed = [&keys](absl::string_view text) {
    return absl::c_any_of(
        keys.elements, [text](const Datum& key) { return !key.is_null() && key.text() == text; });
  };
  JsonbBuilder kept(old.kind());
  for (size_t i = 0; i < old.size(); ++i) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const Jsonb value = old.value(i);
    const bool deleted = old.is_object()
                             ? listed(old.key(i))
                             : value.kind() == JsonKind::kString && listed(value.text());
    if (!deleted) kept.AddInPlaceOf(old, i, value);
  }
  return std::move(kept).Finish();
}
EditedBytes DeleteKey(const std::string& bytes, const Datum& key) {
  return DeleteKeys(bytes, Array{{key}});
}
EditedBytes DeleteIndex(const std::string& bytes, int64_t index) {
  if (Jsonb(bytes).is_scalar()) return CannotEdit("cannot delete from scalar");
  if (Jsonb(bytes).is_object()) return CannotEdit("cannot delete from object using integer index");
  return DeletePath(bytes, Array{{Datum(absl::StrCat(index))}});
}

EditedBytes PrettyJsonb(const std::string& bytes) { return PrettyJsonbText(Jsonb(bytes)); }

constexpr FunctionEntry kJsonbFunctions[] = {
    {"@>(jsonb, jsonb) bool", Wrap<JsonbContains>, 0, runtime::Level::k1, &kJsonbContainsSupport},
    {"<@(jsonb, jsonb) bool", Wrap<JsonbIsContained>, 0, runtime::Level::k1,
     &kJsonbContainedSupport},
    {"?(jsonb, text) bool", Wrap<HasKey>, 0, runtime::Level::k1, &kJsonbKeySupport},
    {"?|(jsonb, text[]) bool", Wrap<HasKeys<false>>, 0, runtime::Level::k1, &kJsonbAnyKeySupport},
    {"?&(jsonb, text[]) bool", Wrap<HasKeys<true>>, 0, runtime::Level::k1, &kJsonbAllKeysSupport},
    {"||(jsonb, jsonb) jsonb", Wrap<ConcatenateJsonb>},
    {"-(jsonb, text) jsonb", Wrap<DeleteKey>},
    {"-(jsonb, text[]) jsonb", Wrap<DeleteKeys>},
    {"-(jsonb, int4) jsonb", Wrap<DeleteIndex>},
    {"#-(jsonb, text[]) jsonb", Wrap<DeletePath>},

    {"jsonb_contains(jsonb, jsonb) bool", Wrap<JsonbContains>},
    {"jsonb_contained(jsonb, jsonb) bool", Wrap<JsonbIsContained>},
    {"jsonb_exists(jsonb, text) bool", Wrap<HasKey>},
    {"jsonb_exists_any(jsonb, text[]) bool", Wrap<HasKeys<false>>},
    {"jsonb_exists_all(jsonb, text[]) bool", Wrap<HasKeys<true>>},
    {"jsonb_concat(jsonb, jsonb) jsonb", Wrap<ConcatenateJsonb>},
    {"jsonb_delete(jsonb, text) jsonb", Wrap<DeleteKey>},
    {"jsonb_delete_path(jsonb, text[]) jsonb", Wrap<DeletePath>},
    {"jsonb_set(jsonb_in jsonb, path text[], replacement jsonb, "
     "create_if_missing bool = true) jsonb",
     Wrap<SetPath>},
    {"jsonb_set_lax(jsonb_in jsonb, path text[], replacement jsonb, "
     "create_if_missing bool = true, null_value_treatment text = use_json_null) jsonb",
     Wrap<SetPathLax>, kTakesNulls},
    {"jsonb_insert(jsonb_in jsonb, path text[], replacement jsonb, "
     "insert_after bool = false) jsonb",
     Wrap<InsertAtPath>},
    {"jsonb_pretty(jsonb) text", Wrap<PrettyJsonb>},
};

}  // namespace

FunctionEntries JsonbFunctions() { return kJsonbFunctions; }

absl::StatusOr<std::string> AssignInJsonb(const Datum& document, const Array& path,
                                          const Datum& value, bool numbered) {
  if (absl::c_any_of(path.elements, [](const Datum& step) { return step.is_null(); })) {
    return SqlError(sqlstate::kNullNotAllowed, "jsonb subscript in assignment must not be null");
  }
  ASSIGN_OR_RETURN(const std::string empty,
                   JsonbBuilder(numbered ? JsonKind::kArray : JsonKind::kObject).Finish());
  const std::string assigned = value.is_null() ? JsonbNull() : value.text();
  return PathEditor(PathEditor::kAssign, path, assigned)
      .Run(document.is_null() ? empty : document.text());
}

}  // namespace sql
