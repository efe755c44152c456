// TextTemplate: a text, split into its literals and the rest. Texts with the same rest share one
// syntax tree and its plans, so a client that sends new literals each time need not prepare.
//
//   UPDATE t SET s = 'x' WHERE id = 7   has the values 'x' and 7
//
// The tree comes from the grammar's reading of one such text, the sample. A literal becomes a
// placeholder only if the tree has a Literal with that value at that place. Any other is fixed, as
// the 20 of varchar(20) is, and the tree then serves only texts that spell it in the same way.
//
// Guarantees: a text that fits a sample has the sample's tree, with its own values for the
//             placeholders. It also has the sample's fingerprint.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_TEXT_TEMPLATE_H_
#define SQL_ENGINE_SYNTAX_SCANNING_TEXT_TEMPLATE_H_

#include <cstddef>
#include <optional>
#include <string>
#include <string_view>
#include <utility>
#include <vector>

#include "sql/engine/syntax/trees/statement.h"
#include "sql/engine/types/datum.h"

namespace sql::syntax {

struct TextTemplate {
  struct Place {
    size_t start = 0;
    size_t size = 0;
  };

  // The text, with a zero byte and a letter for each literal. The letter tells its type.
  std::string key = {};
  Row values = {};  // Integers, decimals and strings.
  std::vector<Place> places = {};
};

// Reads the text once, without the grammar. Only a single query with a literal and no parameter has
// a template. Its literals are its numbers and its plain strings in single quotes.
std::optional<TextTemplate> TemplateOf(std::string_view text);

// What must be known of a sample in order to use its tree for other texts with its key.
class TemplateSample {
 public:
  // Returns the tree of `text`, whose template is `made`, and makes that text the sample. Returns
  // nullopt unless it is one valid statement.
  std::optional<Statement> Parse(const std::string& text, const TextTemplate& made);

  // Whether the text spells the fixed literals as the sample does.
  bool Fits(std::string_view text, const TextTemplate& made) const;
  // Returns the text without what surrounds its statement, like Statement::text.
  std::string_view StatementIn(std::string_view text) const;
  // Translates a position in the sample's statement to the statement of another text.
  int PositionIn(const TextTemplate& made, int position) const;

 private:
  std::vector<TextTemplate::Place> places_;
  std::vector<std::pair<size_t, std::string>> fixed_;  // The number and the spelling of each.
  size_t bytes_before_ = 0;
  size_t bytes_after_ = 0;
};

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_TEXT_TEMPLATE_H_
