#include "sql/extensions/uuid/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"

namespace sql {

void RegisterUuidOssp(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "uuid-ossp",
                    .version = "1.1",
                    .comment = "functions that generate UUIDs",
                    .always_present = true});
  to->Add(FunctionTable{
      .subject = "UUIDs and digests", .entries = UuidFunctions(), .extension = "uuid-ossp"});
}

}  // namespace sql
