// The pieces of Markdown that the generated pages of the manual consist of.
#ifndef CLI_REFERENCE_MARKDOWN_H_
#define CLI_REFERENCE_MARKDOWN_H_

#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"

namespace cli::markdown {

// Returns a page's title, and a comment that tells editors where the page comes from.
inline std::string Title(absl::string_view title) {
  return absl::StrCat("# ", title,
                      "\n\n<!-- Do not edit. To rewrite: isochron generate --reference "
                      "docs/reference -->\n");
}

inline std::string Code(absl::string_view text) { return absl::StrCat("`", text, "`"); }

inline std::string TableRow(const std::vector<std::string>& cells) {
  std::string row = "|";
  for (const std::string& cell : cells) {
    absl::StrAppend(&row, " ", absl::StrReplaceAll(cell, {{"|", "\\|"}}), " |");
  }
  return row + "\n";
}

// Starts a table, after an empty line.
inline std::string TableHead(const std::vector<std::string>& columns) {
  std::string head = absl::StrCat("\n", TableRow(columns), "|");
  for (size_t i = 0; i < columns.size(); ++i) head += "---|";
  return head + "\n";
}

}  // namespace cli::markdown

#endif  // CLI_REFERENCE_MARKDOWN_H_
