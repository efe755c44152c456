#include "sql/extensions/xml/xml.h"

#include <unicode/utf8.h>

#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_format.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/string_view.h"
#include "absl/strings/strip.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/binary_format.h"
#include "sql/engine/types/type_record.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/xml/extension.h"
#include "sql/extensions/xml/xml_parser.h"

namespace sql {
namespace {

std::string DeclaredInXml(absl::string_view declaration, absl::string_view name) {
  const size_t quote = declaration.find_first_of("'\"", declaration.find(name));
  if (quote == absl::string_view::npos) return "";
  declaration.remove_prefix(quote + 1);
  return std::string(declaration.substr(0, declaration.find_first_of("'\"")));
}

absl::StatusOr<Datum> ParseXmlValue(const Type& /*type*/, absl::string_view text,
                                    const FormatOptions& options) {
  RETURN_IF_ERROR(CheckText(text));
  RETURN_IF_ERROR(CheckXml(text, options.xml_documents));
  return Datum(std::string(text));
}

// The declared encoding is left out, because the client gets the text in its own.
void AppendXmlValue(const Type& /*type*/, const Datum& value, const FormatOptions& /*options*/,
                    std::string* out) {
  absl::string_view text = value.text();
  const std::string declaration = XmlDeclaration::Take(&text).ToText();
  absl::StrAppend(out, declaration, declaration.empty() ? absl::StripPrefix(text, "\n") : text);
}

constexpr TypeRecord kXmlTypeRecords[] = {
    {.id = TypeId::kXml,
     .listing = {"xml", 142, 143, 2893},
     .text = {ParseXmlValue, AppendXmlValue},
     .binary = kSentAsText,
     .order = kHiddenByteOrder},
};

}  // namespace

XmlDeclaration XmlDeclaration::Take(absl::string_view* text) {
  absl::string_view rest = *text;
  if (!absl::ConsumePrefix(&rest, "<?xml")) return {};
  const size_t end = rest.find("?>");
  if (end == absl::string_view::npos || !absl::ascii_isspace(rest[0])) return {};
  *text = rest.substr(end + 2);
  return {DeclaredInXml(rest.substr(0, end), "version"),
          DeclaredInXml(rest.substr(0, end), "standalone")};
}

std::string XmlDeclaration::ToText() const {
  if ((version.empty() || version == "1.0") && standalone.empty()) return "";
  return absl::StrCat("<?xml version=\"", version.empty() ? "1.0" : version,
                      standalone.empty() ? "" : "\" standalone=\"", standalone, "\"?>");
}

absl::Status AppendEscapedXml(absl::string_view text, std::string* out) {
  constexpr size_t kPieceBytes = 4096;
  for (size_t at = 0; at < text.size(); at += kPieceBytes) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const std::string piece =
        absl::StrReplaceAll(text.substr(at, kPieceBytes),
                            {{"&", "&amp;"}, {"<", "&lt;"}, {">", "&gt;"}, {"\r", "&#x0d;"}});
    RETURN_IF_ERROR(AppendLimited(out, {piece}));
  }
  return absl::OkStatus();
}

absl::Status AppendEscapedXmlAttribute(absl::string_view text, std::string* out) {
  constexpr absl::string_view kSpecial = "&<>\"\t\n\r";
  constexpr const char* kEscapes[] = {"&amp;", "&lt;", "&gt;", "&quot;", "&#9;", "&#10;", "&#13;"};
  for (size_t at = 0; at < text.size();) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const size_t special = kSpecial.find(text[at]);
    UChar32 code = 0;
    U8_NEXT_UNSAFE(text, at, code);
    if (special != absl::string_view::npos) {
      out->append(kEscapes[special]);
    } else if (code > 0x7f) {
      out->append(absl::StrFormat("&#x%X;", code));
    } else {
      out->push_back(static_cast<char>(code));
    }
    RETURN_IF_ERROR(CheckValueBytes(out->size()));
  }
  return absl::OkStatus();
}

absl::Span<const TypeRecord> XmlTypes() { return kXmlTypeRecords; }

}  // namespace sql
