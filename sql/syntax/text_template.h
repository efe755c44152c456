// TextTemplate: a text with a parameter in place of each integer. Clients that send new literals
// with every statement thus reuse one parse tree and one plan.
//
//   UPDATE t SET n = n + -5 WHERE id = 7   gives   UPDATE t SET n = n + $1 WHERE id = $2
//
// Guarantees: if the template is one valid statement, it means the same as the text when its
//             parameters are of type integer and have these values. Its fingerprint is the same.
#ifndef SQL_SYNTAX_TEXT_TEMPLATE_H_
#define SQL_SYNTAX_TEXT_TEMPLATE_H_

#include <cstdint>
#include <optional>
#include <string>
#include <string_view>
#include <vector>

namespace sql::syntax {

struct TextTemplate {
  std::string text;
  std::vector<int32_t> values;
};

// Only a short SELECT, INSERT, UPDATE or DELETE has a template. Each of its constants must be an
// integer in a row of VALUES, or one that is compared with a name, added to one or taken from one.
// The integer of a LIMIT stays as it is.
std::optional<TextTemplate> TemplateOf(std::string_view text);

}  // namespace sql::syntax

#endif  // SQL_SYNTAX_TEXT_TEMPLATE_H_
