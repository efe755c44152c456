// Analyzer: turns texts into lexemes by a text search configuration. It passes each token to the
// dictionaries for its kind, until one recognizes it.
#ifndef SQL_EXTENSIONS_SEARCH_ANALYZER_H_
#define SQL_EXTENSIONS_SEARCH_ANALYZER_H_

#include <optional>
#include <string>

#include "absl/functional/function_ref.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/objects/text_search.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/function.h"
#include "sql/extensions/search/tokenizer.h"

namespace sql::search {

// Returns nullopt if the dictionary does not recognize the word, and an empty text for a stop word.
std::optional<std::string> Lexize(const SearchDictionary& dictionary, absl::string_view word);

struct Analyzed {
  Token token;
  // The dictionary that has recognized the token. If there is one, the token takes a position.
  const SearchDictionary* dictionary = nullptr;
  std::string lexeme = {};  // Empty for a stop word.
};

class Analyzer {
 public:
  // Without a session, only the built-in configurations exist.
  static absl::StatusOr<Analyzer> Of(int64_t configuration, const Evaluation& in);
  // Uses default_text_search_config.
  static absl::StatusOr<Analyzer> OfSession(const Evaluation& in);
  // For a function whose first argument may be a configuration: takes that from `arguments`, or
  // else uses the session's.
  static absl::StatusOr<Analyzer> OfCall(const Function& self, const Evaluation& in,
                                         Arguments* arguments);

  const SearchConfiguration& configuration() const { return *configuration_; }
  // Visits all tokens but those that are too long for a lexeme.
  absl::Status Analyze(absl::string_view text, absl::FunctionRef<void(Analyzed)> visit) const;

 private:
  Analyzer(const Catalog* catalog, const SearchConfiguration* configuration)
      : catalog_(catalog), configuration_(configuration) {}

  Analyzed Recognize(Token token) const;

  const Catalog* catalog_;
  const SearchConfiguration* configuration_;
};

}  // namespace sql::search

#endif  // SQL_EXTENSIONS_SEARCH_ANALYZER_H_
