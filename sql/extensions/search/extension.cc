#include "sql/extensions/search/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/search/lexeme_terms.h"

namespace sql {

void RegisterTextSearch(ExtensionRegistrar* to) {
  to->Add(SearchTypes());
  for (const FunctionEntries entries :
       {TsvectorFunctions(), TsqueryFunctions(), DocumentFunctions(), RankFunctions()}) {
    to->Add(
        FunctionTable{.subject = "Text search", .entries = entries, .since = runtime::Level::k2});
  }
  to->Add(FunctionTable{
      .subject = "Text search", .entries = SearchFunctions(), .slot = FunctionSlot::kAfterJobs});
  to->Add(TermSource{kLexemeTerms, TermsOfTsvector});
  const Type type{TypeId::kTsvector};
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{"tsvector_ops", kGin, type, true, "", kByTerms, kLexemeTerms, 10'007});
  to->Add(IndexClass{"tsvector_ops", kGist, type, true, "", kByTerms, kLexemeTerms, 10'013});
  to->Add(IndexClass{"tsvector_ops", kBtree, type, true, "", kByValue, kValueTerms, 10'243});
  to->Add(IndexClass{"tsvector_ops", kHash, type, true, "", kByValue, kValueTerms, 10'244});
}

void RegisterUnaccent(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "unaccent", .version = "1.1", .comment = "removes accents"});
  to->Add(FunctionTable{
      .subject = "Extension unaccent", .entries = UnaccentFunctions(), .extension = "unaccent"});
}

}  // namespace sql
