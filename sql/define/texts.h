// The SQL text in definitions: defaults, generation expressions, checks, index predicates and the
// queries of views. Relations and types are stored with their schema. The expressions of a table
// name its columns without the table.
#ifndef SQL_DEFINE_TEXTS_H_
#define SQL_DEFINE_TEXTS_H_

#include <cstdint>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "sql/define/editor.h"
#include "sql/expression/function.h"
#include "sql/syntax/stored_text.h"

namespace sql::define {

// An object, or a part of one that can be dropped on its own.
struct Part {
  // In the order of removal: an index goes before its columns.
  enum class Kind : uint8_t { kForeignKey, kCheck, kDefault, kIndex, kColumn, kObject };

  Kind kind;
  TableId object;
  std::string name = {};  // A default has the name of its column.

  friend auto operator<=>(const Part&, const Part&) = default;
};

// Returns the texts of a Table or const Table, each with the part that it defines.
template <typename Object>
auto TextsOf(Object& object) {
  std::vector<std::pair<Part, decltype(&object.name)>> texts;
  const auto add = [&](Part::Kind kind, const std::string& name, auto* text) {
    if (!text->empty()) texts.emplace_back(Part{kind, object.id, name}, text);
  };
  for (auto& column : object.columns) {
    add(Part::Kind::kDefault, column.name, &column.default_text);
    add(Part::Kind::kColumn, column.name, &column.generated_text);
  }
  for (auto& check : object.checks) add(Part::Kind::kCheck, check.name, &check.text);
  for (auto& index : object.indexes) add(Part::Kind::kIndex, index.name, &index.predicate_text);
  if (object.view) add(Part::Kind::kObject, "", &object.view->query_text);
  return texts;
}

struct StoredExpression {
  std::string text;
  ExpressionPtr bound;

  bool immutable() const;
};
// Checks an expression as the user wrote it, and returns its stored form. `table` is null for a
// default. With kUnknownType, the expression keeps its own type.
absl::StatusOr<StoredExpression> StoreExpression(const Editor& editor, const std::string& text,
                                                 const Table* table, const Type& type);
// Replaces the literals that a binder has listed in `dates` by their ISO form.
absl::StatusOr<std::string> FixDates(const std::string& text, const LiteralDates& dates);
// Adds the schema to each user-defined type and regclass literal.
absl::StatusOr<std::string> QualifyTypesAndLiterals(const Editor& editor, const std::string& text);
// Checks that the text of a part still binds. The position of an error refers to `text`.
absl::Status Rebind(const Editor& editor, const Part& part, const std::string& text);

// Returns the objects that a stored text names.
std::vector<const Table*> ObjectsIn(const Catalog& catalog, const std::string& text);
bool Mentions(const std::string& text, const Table& object);
// Returns the distinct columns that a table's expression reads.
std::vector<std::string> ColumnsIn(const std::string& text);
absl::StatusOr<std::string> RenameColumnIn(const std::string& text, const std::string& from,
                                           const std::string& to);

}  // namespace sql::define

#endif  // SQL_DEFINE_TEXTS_H_
