// The values of the type xml, which a Datum holds as they were written.
#ifndef SQL_EXTENSIONS_XML_XML_H_
#define SQL_EXTENSIONS_XML_XML_H_

#include <string>

#include "absl/status/status.h"
#include "absl/strings/string_view.h"

namespace sql {

// The start of a value, such as <?xml version="1.0" standalone="yes"?>.
struct XmlDeclaration {
  std::string version = {};  // Each is empty if it is not given.
  std::string standalone = {};

  // Removes the declaration from `text`, if it has one.
  static XmlDeclaration Take(absl::string_view* text);
  // Returns an empty text if the declaration says nothing but the defaults.
  std::string ToText() const;
};

absl::Status AppendEscapedXml(absl::string_view text, std::string* out);
// The same for the value of an attribute.
absl::Status AppendEscapedXmlAttribute(absl::string_view text, std::string* out);

}  // namespace sql

#endif  // SQL_EXTENSIONS_XML_XML_H_
