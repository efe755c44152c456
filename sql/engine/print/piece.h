// Piece: the text of an expression, with what its parent must know to embed it.
#ifndef SQL_ENGINE_PRINT_PIECE_H_
#define SQL_ENGINE_PRINT_PIECE_H_

#include <cstddef>
#include <cstdint>
#include <optional>
#include <string>
#include <vector>

#include "absl/strings/string_view.h"
#include "sql/engine/print/print.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql::print {

// The kinds of expression that differ in where they get parentheses.
enum class Shape : uint8_t {
  kColumn,
  kConstant,
  kField,
  kSubscript,
  kCall,       // A function, or a cast that PostgreSQL computes with one.
  kDelimited,  // Any other text with a clear start and end, such as CASE or ARRAY[].
  kSum,
  kProduct,
  kTest,  // Any other operator, an IS test or a subquery.
  kNot,
  kAnd,
  kOr,
  kLoose,  // It gets parentheses as an operand of anything.
};

struct Piece {
  std::string text;
  Shape shape = Shape::kDelimited;
  Type type = {};
  // The type to which the parent converts it implicitly. The parent decides whether that is shown.
  std::optional<Type> converted = {};
  size_t label = 0;  // For a constant, the length of the "::type" that ends `text`.
};

// Puts pieces together, with the parentheses and casts that the options call for.
class Joiner {
 public:
  explicit Joiner(const PrintOptions* options) : options_(*options) {}

  Piece Constant(const Type& type, const Datum& value) const;
  // Returns "::type".
  std::string Label(const Type& type) const;
  Piece Cast(const Piece& operand, const Type& to) const;
  // These settle the implicit conversion: as a cast, or without one.
  Piece Shown(Piece piece) const;
  Piece Hidden(Piece piece) const;

  // Returns the text of an operand, in parentheses if `parent` could otherwise take it apart.
  std::string Operand(const Piece& piece, Shape parent, bool is_first = true) const;
  // Returns an operation, in parentheses unless the output is pretty.
  Piece Operation(std::string text, Shape shape) const;
  // Returns the name of an operator, as OPERATOR(schema.name) if the search path does not find it.
  // `id` is that of a user's operator, or 0.
  std::string OperatorName(absl::string_view name, absl::Span<const Type> operands,
                           uint64_t id) const;
  Piece Binary(Piece left, absl::string_view name, Piece right, uint64_t id = 0) const;
  Piece Negation(const Piece& term) const;
  // Joins the terms with AND or OR. A single term is returned as it is.
  Piece Connect(std::vector<Piece> terms, Shape connective) const;

 private:
  const PrintOptions& options_;
};

// Forgets the conversions that PostgreSQL does not need for the operator `name`, because it has
// operators for mixed types such as integer + bigint.
void DropWidening(absl::string_view name, Piece* left, Piece* right);

std::string Parenthesized(absl::string_view text);
// Returns the text of a constant without its type.
std::string Unlabelled(const Piece& constant);

}  // namespace sql::print

#endif  // SQL_ENGINE_PRINT_PIECE_H_
