#include "sql/extensions/ltree/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/rows/index_classes.h"
#include "sql/engine/types/type_record.h"
#include "sql/extensions/ltree/path_terms.h"

namespace sql {

void RegisterLtree(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "ltree",
                    .version = "1.2",
                    .comment = "paths in trees, and patterns for them",
                    .since = runtime::Level::k3});
  to->Add(LtreeTypes());
  to->Add(FunctionTable{
      .subject = "Extension ltree", .entries = LtreeFunctions(), .extension = "ltree"});
  to->Add(TermSource{kPathTerms, ltree::TermsOfPaths});
  const Type paths{TypeId::kLtree, /*array=*/true};
  using enum IndexMethod;
  using enum IndexClass::Entries;
  to->Add(IndexClass{
      "gist_ltree_ops", kGist, {TypeId::kLtree}, true, "ltree", kByTerms, kValueTerms, 10'341});
  to->Add(IndexClass{"gist__ltree_ops", kGist, paths, true, "ltree", kByTerms, kPathTerms, 10'342});
}

}  // namespace sql
