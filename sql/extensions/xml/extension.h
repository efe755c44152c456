// The type xml and its functions, which pg_catalog has.
#ifndef SQL_EXTENSIONS_XML_EXTENSION_H_
#define SQL_EXTENSIONS_XML_EXTENSION_H_

#include "absl/types/span.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/types/extension_registrar.h"

namespace sql {

void RegisterXml(ExtensionRegistrar* to);

absl::Span<const TypeRecord> XmlTypes();
FunctionEntries XmlFunctions();
FunctionEntries XmlQueryFunctions();
absl::Span<const CastEntry> XmlCasts();

}  // namespace sql

#endif  // SQL_EXTENSIONS_XML_EXTENSION_H_
