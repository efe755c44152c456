#include "sql/extensions/pgcrypto/extension.h"

#include "sql/engine/catalog/builtins/extensions.h"

namespace sql {

void RegisterPgcrypto(ExtensionRegistrar* to) {
  to->Add(Extension{.name = "pgcrypto",
                    .version = "1.3",
                    .comment = "digests, password hashes and random values",
                    .always_present = true});
  to->Add(FunctionTable{
      .subject = "UUIDs and digests", .entries = DigestFunctions(), .extension = "pgcrypto"});
  to->Add(FunctionTable{.subject = "Encryption",
                        .entries = CipherFunctions(),
                        .extension = "pgcrypto",
                        .since = runtime::Level::k3,
                        .slot = FunctionSlot::kAfterStatistics});
  to->Add(FunctionTable{.subject = "UUIDs and digests",
                        .entries = PasswordFunctions(),
                        .extension = "pgcrypto",
                        .slot = FunctionSlot::kAfterSessionFacts});
}

}  // namespace sql
