#include "sql/extensions/xml/xml_functions.h"

#include <algorithm>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/ascii.h"
#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_split.h"
#include "absl/strings/string_view.h"
#include "absl/types/span.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/expression/registry.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/containers/array_shape.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/time/datetime_text.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/xml/extension.h"
#include "sql/extensions/xml/xml.h"
#include "sql/extensions/xml/xml_parser.h"

namespace sql {
namespace {

using XmlText = absl::StatusOr<std::string>;

// --- Parsing and searching ---

bool WantsXmlDocuments(const Evaluation& in) {
  return in.session != nullptr && in.session->format().xml_documents;
}

XmlText ParseXmlAs(const std::string& text, const std::string& option) {
  RETURN_IF_ERROR(CheckXml(text, option == "DOCUMENT"));
  return text;
}

absl::StatusOr<Datum> XmlOfText(const Evaluation& in, const std::string& text) {
  return ReadText({TypeId::kXml}, text, in);
}
Datum TextOfXml(const Datum& xml) { return xml; }

template <bool kDocument>
absl::StatusOr<bool> IsWellFormedAs(const std::string& text) {
  const bool valid = CheckXml(text, kDocument).ok();
  RETURN_IF_ERROR(runtime::CheckInterrupt());
  return valid;
}

absl::StatusOr<bool> IsWellFormedXml(const Evaluation& in, const std::string& text) {
  return WantsXmlDocuments(in) ? IsWellFormedAs<true>(text) : IsWellFormedAs<false>(text);
}

XmlText SerializeXml(const std::string& xml, const std::string& option) {
  if (option != "DOCUMENT") return xml;
  ASSIGN_OR_RETURN(const bool is_document, IsWellFormedAs<true>(xml));
  if (!is_document) return SqlError("2200L", "not an XML document");
  return xml;
}

absl::StatusOr<Array> FindByXpath(Arguments arguments) {
  XmlNamespaces namespaces;
  if (arguments.size() > 2 && !arguments[2].array().elements.empty()) {
    const ArrayShape dimensions = ShapeOf(arguments[2].array());
    if (dimensions.size() != 2 || dimensions[1].length != 2)
      return SqlError("22000", "invalid array for XML namespace mapping");
    const Row& texts = arguments[2].array().elements;
    if (std::ranges::any_of(texts, &Datum::is_null))
      return SqlError("22004", "neither namespace name nor URI may be null");
    for (size_t i = 0; i < texts.size(); i += 2)
      namespaces.emplace_back(texts[i].text(), texts[i + 1].text());
  }
  return SearchXml(arguments[0].text(), arguments[1].text(), namespaces);
}

absl::StatusOr<bool> ExistsByXpath(Arguments arguments) {
  ASSIGN_OR_RETURN(const Array found, FindByXpath(arguments));
  return !found.elements.empty();
}

// --- Building ---

// Returns the text of a scalar in XML Schema, without escapes.
XmlText XmlSchemaText(const Type& type, const Datum& value, const Evaluation& in) {
  constexpr int kBytesPerLine = 72;
  if (type.id == TypeId::kBoolean) return value.boolean() ? "true" : "false";
  if (type.id == TypeId::kBytea) {
    if (in.session != nullptr && in.session->Setting("xmlbinary") == "hex")
      return absl::AsciiStrToUpper(absl::BytesToHexString(value.text()));
    return absl::StrJoin(
        absl::StrSplit(absl::Base64Escape(value.text()), absl::ByLength(kBytesPerLine)), "\r\n");
  }
  std::string text = WriteText(type, value, in);
  if (type.id != TypeId::kDate && type.id != TypeId::kTimestamp && type.id != TypeId::kTimestamptz)
    return text;
  if (text.ends_with("infinity"))
    return SqlError("22008", "XML has no infinite dates or timestamps");
  if (type.id != TypeId::kDate) ToSchemaTimestamp(&text);
  return text;
}

// An attribute, or an element of XMLFOREST.
struct NamedXmlValue {
  std::string name;
  const Type* type;
  const Datum* value;
};

// `list` is a record with three fields for each value: its name, whether that is the name of a
// column, and the value. The nulls are left out.
absl::StatusOr<std::vector<NamedXmlValue>> NamedXmlValues(const Datum& list) {
  const auto& [type, fields] = list.record();
  std::vector<NamedXmlValue> values;
  for (size_t i = 0; i < fields.size(); i += 3) {
    if (i + 2 >= fields.size() || fields[i].is_null() || !IsText(FieldsOf(type)[i].type.id) ||
        fields[i].kind() != Datum::Kind::kText || fields[i + 1].kind() != Datum::Kind::kBoolean) {
      return SqlError(sqlstate::kInvalidParameter, "invalid list of named XML values");
    }
    if (fields[i + 2].is_null()) continue;
    values.push_back({XmlNameOf(fields[i].text(), fields[i + 1].boolean()),
                      &FieldsOf(type)[i + 2].type, &fields[i + 2]});
  }
  return values;
}

absl::Status AppendXmlAttribute(const NamedXmlValue& attribute, const Evaluation& in,
                                std::string* out) {
  std::string text;
  if (attribute.type->array) {
    RETURN_IF_ERROR(AppendAsXml(*attribute.type, *attribute.value, in, &text));
  } else {
    ASSIGN_OR_RETURN(text, XmlSchemaText(*attribute.type, *attribute.value, in));
  }
  absl::StrAppend(out, " ", attribute.name, "=\"");
  RETURN_IF_ERROR(AppendEscapedXmlAttribute(text, out));
  return AppendLimited(out, {"\""});
}

XmlText MakeXmlElement(const Evaluation& in, const std::string& identifier, const Datum& attributes,
                       const Datum& content) {
  const std::string name = XmlNameOf(identifier, /*fully=*/false);
  std::string xml = "<" + name;
  ASSIGN_OR_RETURN(const std::vector<NamedXmlValue> named, NamedXmlValues(attributes));
  for (const NamedXmlValue& attribute : named)
    RETURN_IF_ERROR(AppendXmlAttribute(attribute, in, &xml));
  const auto& [type, parts] = content.record();
  if (std::ranges::all_of(parts, &Datum::is_null)) return xml + "/>";
  xml += ">";
  for (size_t i = 0; i < parts.size(); ++i)
    RETURN_IF_ERROR(AppendAsXml(FieldsOf(type)[i].type, parts[i], in, &xml));
  RETURN_IF_ERROR(AppendLimited(&xml, {"</", name, ">"}));
  return xml;
}

absl::Status AppendXmlElement(const NamedXmlValue& element, const Evaluation& in,
                              std::string* out) {
  absl::StrAppend(out, "<", element.name, ">");
  RETURN_IF_ERROR(AppendAsXml(*element.type, *element.value, in, out));
  return AppendLimited(out, {"</", element.name, ">"});
}

absl::StatusOr<Datum> MakeXmlForest(const Evaluation& in, const Datum& list) {
  ASSIGN_OR_RETURN(const std::vector<NamedXmlValue> elements, NamedXmlValues(list));
  std::string xml;
  for (const NamedXmlValue& element : elements)
    RETURN_IF_ERROR(AppendXmlElement(element, in, &xml));
  return elements.empty() ? Datum() : Datum(std::move(xml));
}

XmlText MakeXmlComment(const std::string& text) {
  if (absl::StrContains(text, "--") || text.ends_with('-'))
    return SqlError("2200S", "invalid XML comment");
  return absl::StrCat("<!--", text, "-->");
}

XmlText MakeXmlInstruction(Arguments arguments) {
  const std::string target = XmlNameOf(arguments[0].text(), /*fully=*/false);
  if (arguments.size() == 1) return absl::StrCat("<?", target, "?>");
  const absl::string_view text = arguments[1].text();
  if (absl::StrContains(text, "?>")) return SqlError("2200T", "invalid XML processing instruction");
  return absl::StrCat("<?", target, " ", absl::ClippedSubstr(text, text.find_first_not_of(' ')),
                      "?>");
}

// The arguments are the value, the version, and perhaps the words after STANDALONE.
Datum WithXmlRoot(Arguments arguments) {
  if (arguments[0].is_null()) return Datum();
  absl::string_view body = arguments[0].text();
  XmlDeclaration declaration = XmlDeclaration::Take(&body);
  declaration.version = arguments[1].is_null() ? "" : arguments[1].text();
  if (arguments.size() > 2 && !arguments[2].is_null()) {
    const std::string& words = arguments[2].text();
    declaration.standalone = words == "YES" ? "yes" : words == "NO" ? "no" : "";
  }
  return Datum(absl::StrCat(declaration.ToText(), body));
}

// Implements xmlagg(). The result declares only what holds for all values.
class JoinedXml : public Accumulator {
 public:
  absl::Status Add(absl::Span<const Datum> values) override {
    if (values[0].is_null()) return absl::OkStatus();
    absl::string_view body = values[0].text();
    const XmlDeclaration own = XmlDeclaration::Take(&body);
    if (!common_) common_ = own;
    if (common_->version != own.version) common_->version.clear();
    common_->standalone = std::min(common_->standalone, own.standalone);  // "" < "no" < "yes"
    return AppendLimited(&text_, {body});
  }
  absl::StatusOr<Datum> Finish() override {
    return common_ ? Datum(common_->ToText() + text_) : Datum();
  }
  size_t bytes() const override { return sizeof(*this) + text_.capacity(); }

 private:
  std::optional<XmlDeclaration> common_;
  std::string text_;
};

std::unique_ptr<Accumulator> BeginJoinedXml(const Function& /*self*/) {
  return std::make_unique<JoinedXml>();
}

absl::StatusOr<Datum> ConcatenateXml(Arguments values) {
  JoinedXml joined;
  for (size_t i = 0; i < values.size(); ++i) RETURN_IF_ERROR(joined.Add({&values[i], 1}));
  return joined.Finish();
}

constexpr FunctionEntry kXmlFunctions[] = {
    {"xmlparse(text, text) xml", Wrap<ParseXmlAs>},
    {"xmlserialize(xml, text) text", Wrap<SerializeXml>},
    {"xml_is_document(xml) bool", Wrap<IsWellFormedAs<true>>},
    {"xml_is_well_formed(text) bool", Wrap<IsWellFormedXml>, kStable},
    {"xml_is_well_formed_content(text) bool", Wrap<IsWellFormedAs<false>>},
    {"xml_is_well_formed_document(text) bool", Wrap<IsWellFormedAs<true>>},
    {"xpath(text, xml, text[]?) xml[]", Wrap<FindByXpath>},
    {"xpath_exists(text, xml, text[]?) bool", Wrap<ExistsByXpath>},
    {"xmlexists(text, xml) bool", Wrap<ExistsByXpath>},
    {"xmlelement(text, record, record) xml", Wrap<MakeXmlElement>, kStable},
    {"xmlforest(record) xml", Wrap<MakeXmlForest>, kStable},
    {"xmlcomment(text) xml", Wrap<MakeXmlComment>},
    {"xmlpi(text, text?) xml", Wrap<MakeXmlInstruction>},
    {"xmlroot(xml, text, text?) xml", Wrap<WithXmlRoot>, kTakesNulls},
    {"xmlconcat(xml...) xml", Wrap<ConcatenateXml>, kTakesNulls},
    {"xmlagg(xml) xml", BeginJoinedXml},
};

constexpr CastEntry kXmlCasts[] = {
    {"xml(text) xml", Wrap<XmlOfText>, CastContext::kExplicit, kStable},
    {"text(xml) text", Wrap<TextOfXml>, CastContext::kAssignment},
    {"xml(varchar) xml", Wrap<XmlOfText>, CastContext::kExplicit, kStable},
    {"varchar(xml) varchar", Wrap<TextOfXml>, CastContext::kAssignment},
    {"xml(bpchar) xml", Wrap<XmlOfText>, CastContext::kExplicit, kStable},
    {"bpchar(xml) bpchar", Wrap<TextOfXml>, CastContext::kAssignment},
};

}  // namespace

FunctionEntries XmlFunctions() { return kXmlFunctions; }
absl::Span<const CastEntry> XmlCasts() { return kXmlCasts; }

absl::Status AppendAsXml(const Type& type, const Datum& value, const Evaluation& in,
                         std::string* out) {
  if (value.is_null()) return absl::OkStatus();
  if (type.array) {
    const Type of_element = ElementTypeOf(type);
    for (const Datum& element : value.array().elements) {
      if (!element.is_null())
        RETURN_IF_ERROR(AppendXmlElement({"element", &of_element, &element}, in, out));
    }
    return absl::OkStatus();
  }
  ASSIGN_OR_RETURN(const std::string text, XmlSchemaText(type, value, in));
  if (type.id == TypeId::kXml || type.id == TypeId::kBytea) return AppendLimited(out, {text});
  return AppendEscapedXml(text, out);
}

}  // namespace sql
