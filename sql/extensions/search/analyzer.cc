#include "sql/extensions/search/analyzer.h"

#include <libstemmer.h>

#include <map>
#include <memory>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/letters.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/search/tsvector.h"
#include "sql/extensions/search/word_lists.h"

namespace sql::search {
namespace {

std::string Stem(const std::string& language, std::string word) {
  // No language has such words, and some stemmers would take long over them.
  constexpr size_t kStemmedBytesMax = 1000;
  if (word.size() > kStemmedBytesMax) return word;
  // A stemmer keeps its result, so threads cannot share one.
  using Stemmer = std::unique_ptr<sb_stemmer, void (*)(sb_stemmer*)>;
  static thread_local std::map<std::string, Stemmer> stemmers;
  Stemmer& stemmer = stemmers.try_emplace(language, nullptr, sb_stemmer_delete).first->second;
  if (stemmer == nullptr) stemmer.reset(sb_stemmer_new(language.c_str(), "UTF_8"));
  CHECK(stemmer != nullptr) << "libstemmer lacks " << language;
  const sb_symbol* const stem =
      sb_stemmer_stem(stemmer.get(), reinterpret_cast<const sb_symbol*>(word.data()),
                      static_cast<int>(word.size()));
  const int size = sb_stemmer_length(stemmer.get());
  if (stem != nullptr && size > 0) word.assign(reinterpret_cast<const char*>(stem), size);
  return word;
}

}  // namespace

std::optional<std::string> Lexize(const SearchDictionary& dictionary, absl::string_view word) {
  if (dictionary.form == SearchDictionary::Template::kUnaccent) {
    std::string plain = WithoutAccents(word);
    return plain == word ? std::nullopt : std::optional(std::move(plain));
  }
  std::string lower = ToLower(word);
  if (lower.empty() || IsStopWord(dictionary.stop_words, lower)) return std::string();
  if (dictionary.form == SearchDictionary::Template::kSnowball)
    return Stem(dictionary.language, std::move(lower));
  return dictionary.accept ? std::optional(std::move(lower)) : std::nullopt;
}

absl::StatusOr<Analyzer> Analyzer::Of(int64_t configuration, const Evaluation& in) {
  const Catalog* const catalog = in.catalog();
  const auto* const found = ObjectAs<SearchConfiguration>(FindSearchObject(catalog, configuration));
  if (found != nullptr) return Analyzer(catalog, found);
  return SqlError(sqlstate::kUndefinedObject, absl::StrCat("text search configuration with OID ",
                                                           configuration, " does not exist"));
}

absl::StatusOr<Analyzer> Analyzer::OfSession(const Evaluation& in) {
  const std::string name = in.session->Setting("default_text_search_config").value_or("");
  ASSIGN_OR_RETURN(const int64_t oid, ReadRegistered(TypeId::kRegconfig, name, in));
  return Of(oid, in);
}

absl::StatusOr<Analyzer> Analyzer::OfCall(const Function& self, const Evaluation& in,
                                          Arguments* arguments) {
  if (self.arguments.front().id != TypeId::kRegconfig) return OfSession(in);
  const int64_t configuration = (*arguments)[0].integer();
  arguments->RemoveFirst();
  return Of(configuration, in);
}

absl::Status Analyzer::Analyze(absl::string_view text,
                               absl::FunctionRef<void(Analyzed)> visit) const {
  Tokenizer tokenizer(text);
  while (const std::optional<Token> token = tokenizer.Next()) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    if (token->text.size() <= kLexemeBytesMax) visit(Recognize(*token));
  }
  return absl::OkStatus();
}

Analyzed Analyzer::Recognize(Token token) const {
  std::string filtered;
  absl::string_view word = token.text;
  for (const uint32_t oid : configuration_->DictionariesFor(token.kind)) {
    const auto* const dictionary = ObjectAs<SearchDictionary>(FindSearchObject(catalog_, oid));
    std::optional<std::string> lexeme = dictionary ? Lexize(*dictionary, word) : std::nullopt;
    if (!lexeme || lexeme->size() > kLexemeBytesMax) continue;
    if (dictionary->form != SearchDictionary::Template::kUnaccent)
      return {token, dictionary, *std::move(lexeme)};
    word = filtered = *std::move(lexeme);
  }
  return {token};
}

}  // namespace sql::search
