#include "sql/extensions/xml/extension.h"

#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/types/type_record.h"

namespace sql {

void RegisterXml(ExtensionRegistrar* to) {
  to->Add(XmlTypes());
  to->Add(FunctionTable{.subject = "XML",
                        .entries = XmlFunctions(),
                        .since = runtime::Level::k3,
                        .slot = FunctionSlot::kAfterTransactionIds});
  to->Add(FunctionTable{.subject = "XML",
                        .entries = XmlQueryFunctions(),
                        .since = runtime::Level::k3,
                        .slot = FunctionSlot::kAfterJobs});
  to->Add(XmlCasts());
}

}  // namespace sql
