#include "sql/extensions/fuzzystrmatch/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/expression/resolver/corrected_functions.h"
#include "sql/engine/expression/wrap.h"
#include "sql/extensions/fuzzystrmatch/metaphone.h"

namespace sql {

void RegisterFuzzystrmatch(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "fuzzystrmatch",
                    .version = "1.1",
                    .comment = "edit distances and phonetic codes",
                    .since = runtime::Level::k3});
  to->Add(FunctionTable{.subject = "Extension fuzzystrmatch",
                        .entries = FuzzyFunctions(),
                        .extension = "fuzzystrmatch"});
  to->Add(Correction{"metaphone", TypeId::kText, TypeId::kUnknown, /*of_letters=*/false,
                     Wrap<metaphone::Encode>});
}

}  // namespace sql
