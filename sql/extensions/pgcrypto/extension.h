// The extension pgcrypto.
#ifndef SQL_EXTENSIONS_PGCRYPTO_EXTENSION_H_
#define SQL_EXTENSIONS_PGCRYPTO_EXTENSION_H_

#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterPgcrypto(ExtensionRegistrar* to);

FunctionEntries DigestFunctions();
FunctionEntries CipherFunctions();
FunctionEntries PasswordFunctions();

}  // namespace sql

#endif  // SQL_EXTENSIONS_PGCRYPTO_EXTENSION_H_
