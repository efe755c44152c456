// Finds and replaces the names in the SQL text that the catalog stores: a query or an expression.
// The rest of the text stays as it is.
#ifndef SQL_SYNTAX_STORED_TEXT_H_
#define SQL_SYNTAX_STORED_TEXT_H_

#include <cstddef>
#include <cstdint>
#include <map>
#include <optional>
#include <string>
#include <vector>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "sql/syntax/expression.h"

namespace sql::syntax {

struct NameInText {
  enum class Kind : uint8_t {
    kRelation,
    kType,
    kRegclass,  // A literal that names a relation: 's'::regclass, or the argument of nextval('s').
    kColumn,
    kStar,
    kString,  // Any other string literal. `name` holds its value.
  };

  Kind kind;
  Name name;
  size_t begin;
  size_t last;  // The offset of the name's last part.
  size_t end;
  // A relation without an alias, a column that is a whole select item without an alias, or a
  // regclass literal without a cast.
  bool bare = false;
  size_t column_aliases = 0;  // For a relation, the number of columns that its alias renames.

  bool names_object() const { return kind <= Kind::kRegclass; }
};

// Returns the names in the order of the text.
absl::StatusOr<std::vector<NameInText>> FindNames(const std::string& text);

// Returns the new text for a name, or nullopt to keep it.
using NameReplacer = absl::FunctionRef<std::optional<std::string>(const NameInText&)>;
absl::StatusOr<std::string> ReplaceNames(const std::string& text, NameReplacer replace);

// Gives new, quoted aliases to the outputs of a query, by position. Returns nullopt unless the
// query has a select list without stars.
std::optional<std::string> SetOutputAliases(const std::string& query,
                                            const std::map<size_t, std::string>& aliases);

// For display: removes the schema from each relation and type that a session finds without it.
using NameIsVisible =
    absl::FunctionRef<bool(bool is_type, const std::string& schema, const std::string& name)>;
std::string ShortenNames(const std::string& text, NameIsVisible visible);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_STORED_TEXT_H_
