#include "sql/extensions/trigrams/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/extensions/trigrams/trigrams.h"

namespace sql {

void RegisterTrigrams(ExtensionRegistrar* to) {
  to->Add(Extension{
      .name = "pg_trgm", .version = "1.6", .comment = "similarity of texts, and indexes for LIKE"});
  to->Add(FunctionTable{
      .subject = "Extension pg_trgm", .entries = TrigramFunctions(), .extension = "pg_trgm"});
  to->Add(TermSource{kTrigramTerms, TermsOfTrigrams});
  to->Add(TrigramQueries());
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{"gin_trgm_ops", kGin, kTextType, false, "pg_trgm", kByTerms, kTrigramTerms,
                     10'008});
  to->Add(IndexClass{"gist_trgm_ops", kGist, kTextType, false, "pg_trgm", kByTerms, kTrigramTerms,
                     10'014});
}

}  // namespace sql
