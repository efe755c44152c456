// Conversions of texts to tsvector and tsquery.
#ifndef SQL_EXTENSIONS_SEARCH_CONVERSION_H_
#define SQL_EXTENSIONS_SEARCH_CONVERSION_H_

#include <cstddef>
#include <map>
#include <string>
#include <vector>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/extensions/search/analyzer.h"
#include "sql/extensions/search/tsvector.h"

namespace sql::search {

// Makes one tsvector of several texts. The analyzer must outlive it.
class VectorBuilder {
 public:
  explicit VectorBuilder(const Analyzer* analyzer) : analyzer_(*analyzer) {}

  // With `separate`, no phrase matches across the end of this text.
  absl::Status Add(absl::string_view text, bool separate = false);
  absl::StatusOr<Datum> Finish();

 private:
  const Analyzer& analyzer_;
  std::map<std::string, std::vector<Position>> lexemes_;
  size_t bytes_ = 0;
  int place_ = 0;
};

// These implement to_tsquery(), plainto_tsquery(), phraseto_tsquery() and websearch_to_tsquery().
absl::StatusOr<Datum> QueryFromSyntax(const Analyzer& analyzer, absl::string_view text);
absl::StatusOr<Datum> QueryFromWords(const Analyzer& analyzer, absl::string_view text);
absl::StatusOr<Datum> QueryFromPhrase(const Analyzer& analyzer, absl::string_view text);
absl::StatusOr<Datum> QueryFromWebSearch(const Analyzer& analyzer, absl::string_view text);

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_CONVERSION_H_
