// Headlines: the excerpts of a document that show best why it matches a query.
#ifndef SQL_EXTENSIONS_SEARCH_HEADLINE_H_
#define SQL_EXTENSIONS_SEARCH_HEADLINE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/extensions/search/analyzer.h"
#include "sql/extensions/search/tsquery.h"

namespace sql::search {

// The options of ts_headline() (manual, section 12.3.4).
struct HeadlineOptions {
  int max_words = 35;
  int min_words = 15;
  int short_word = 3;
  int max_fragments = 0;
  bool highlight_all = false;
  std::string start = "<b>";
  std::string stop = "</b>";
  std::string delimiter = " ... ";
};

// Parses a list such as MaxWords=7, StartSel="<em>".
absl::StatusOr<HeadlineOptions> ParseHeadlineOptions(absl::string_view text);

absl::StatusOr<std::string> MakeHeadline(const Analyzer& analyzer, absl::string_view document,
                                         const Query& query, const HeadlineOptions& options);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_HEADLINE_H_
