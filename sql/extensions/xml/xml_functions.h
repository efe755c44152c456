// The functions of the type xml. The parser turns XMLELEMENT and its relatives into calls of them
// (sql/engine/syntax/conversion/convert_xml.cc).
#ifndef SQL_EXTENSIONS_XML_XML_FUNCTIONS_H_
#define SQL_EXTENSIONS_XML_XML_FUNCTIONS_H_

#include <string>

#include "absl/status/status.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/types/datum.h"
#include "sql/engine/types/type.h"

namespace sql {

// Appends a value as the content of an element, in the notation of XML Schema. A null adds nothing.
absl::Status AppendAsXml(const Type& type, const Datum& value, const Evaluation& in,
                         std::string* out);

}  // namespace sql

#endif  // SQL_EXTENSIONS_XML_XML_FUNCTIONS_H_
