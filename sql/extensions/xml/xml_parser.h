// Checks and searches XML with libxml2. It never loads an external entity or DTD, so a value cannot
// reach a file or the network. Any thread may call these functions.
#ifndef SQL_EXTENSIONS_XML_XML_PARSER_H_
#define SQL_EXTENSIONS_XML_XML_PARSER_H_

#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/types/datum.h"

namespace sql {

// Fails with 2200M unless the text is a well-formed document. Without `document`, it may be any
// content, and the error is 2200N.
absl::Status CheckXml(absl::string_view text, bool document);

// Pairs of a prefix and a URI.
using XmlNamespaces = std::vector<std::pair<std::string, std::string>>;
// Returns what an expression of XPath 1.0 finds, as values of the type xml.
absl::StatusOr<Array> SearchXml(const std::string& path, absl::string_view document,
                                const XmlNamespaces& namespaces);

// Writes the characters that a name in XML cannot have like _x0020_. With `fully`, it does the same
// to all colons and to a leading "xml".
std::string XmlNameOf(absl::string_view identifier, bool fully);

}  // namespace sql

#endif  // SQL_EXTENSIONS_XML_XML_PARSER_H_
