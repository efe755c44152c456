#include "sql/extensions/xml/xml_schema.h"

#include <algorithm>
#include <cstdint>
#include <initializer_list>
#include <iterator>
#include <set>
#include <string>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/builtins/extensions.h"
#include "sql/engine/types/modifier.h"
#include "sql/extensions/xml/xml.h"
#include "sql/extensions/xml/xml_parser.h"

namespace sql::xml_export {
namespace {

constexpr char kAnyNumber[] = R"( minOccurs="0" maxOccurs="unbounded")";

struct StandardType {
  TypeId id;
  absl::string_view name;  // In SQL/XML. Empty if that lacks the type.
  absl::string_view base;  // In XML Schema.
  int64_t highest = 0;
};

constexpr StandardType kStandardTypes[] = {
    {TypeId::kSmallint, "SMALLINT", "short", INT16_MAX},
    {TypeId::kInteger, "INTEGER", "int", INT32_MAX},
    {TypeId::kBigint, "BIGINT", "long", INT64_MAX},
    {TypeId::kNumeric, "NUMERIC", ""},
    {TypeId::kReal, "REAL", "float"},
    {TypeId::kDouble, "DOUBLE", "double"},
    {TypeId::kBoolean, "BOOLEAN", "boolean"},
    {TypeId::kText, "", "string"},
    {TypeId::kVarchar, "VARCHAR", "string"},
    {TypeId::kBpchar, "CHAR", "string"},
    {TypeId::kBytea, "", "Binary"},
    {TypeId::kDate, "DATE", "date"},
    {TypeId::kTime, "TIME", "time"},
    {TypeId::kTimetz, "TIME_WTZ", "time"},
    {TypeId::kTimestamp, "TIMESTAMP", "dateTime"},
    {TypeId::kTimestamptz, "TIMESTAMP_WTZ", "dateTime"},
    {TypeId::kXml, "XML", ""},
};

StandardType StandardOf(const Type& type) {
  const StandardType* const found = std::ranges::find(kStandardTypes, type.id, &StandardType::id);
  const bool is_standard = found != std::end(kStandardTypes) && !type.array && !type.definition;
  return is_standard ? *found : StandardType{type.id, "", ""};
}

// Returns a name such as RowType.shop.public.orders.
std::string DottedName(const SessionFacts& session, absl::string_view kind,
                       std::initializer_list<std::string> parts) {
  std::string name = absl::StrCat(kind, ".", XmlNameOf(session.database(), /*fully=*/true));
  for (const std::string& part : parts)
    absl::StrAppend(&name, ".", XmlNameOf(part, /*fully=*/true));
  return name;
}

std::string NameOfType(const SessionFacts& session, const Type& type) {
  if (const StandardType standard = StandardOf(type); !standard.name.empty())
    return std::string(standard.name);
  const std::string prefix = type.array && !IsDomain(type) ? "_" : "";
  if (type.definition && type.definition->oid != 0) {
    return DottedName(session, IsDomain(type) ? "Domain" : "UDT",
                      {type.definition->schema, prefix + type.definition->name});
  }
  const Object* const extension = CreatedExtension(session.catalog(), ExtensionOf(type.id));
  return DottedName(
      session, "UDT",
      {extension != nullptr ? extension->schema : "pg_catalog",
       IsVector(type) ? TypeName(type) : absl::StrCat(prefix, ShortTypeName(type.id))});
}

std::string SuffixOfModifier(const Type& type) {
  if (type.modifier < 0 || StandardOf(type).name.empty()) return "";
  if (type.id == TypeId::kNumeric)
    return absl::StrCat("_", BoundsOf(type).precision, "_", BoundsOf(type).scale);
  return absl::StrCat("_", IsText(type.id) ? LengthMax(type) : type.modifier);
}

// Returns the content of the type's xsd:restriction.
std::string FacetsOf(const StandardType& type) {
  if (type.highest != 0) {
    return absl::StrCat("\n    <xsd:maxInclusive value=\"", type.highest,
                        "\"/>\n    <xsd:minInclusive value=\"", -type.highest - 1, "\"/>\n  ");
  }
  const bool both = type.base == "dateTime";
  std::string pattern;
  if (both || type.base == "date") pattern += R"(\p{Nd}{4}-\p{Nd}{2}-\p{Nd}{2})";
  if (both) pattern += 'T';
  if (both || type.base == "time") pattern += R"(\p{Nd}{2}:\p{Nd}{2}:\p{Nd}{2}(.\p{Nd}+)?)";
  if (type.id == TypeId::kTimetz || type.id == TypeId::kTimestamptz)
    pattern += R"((\+|-)\p{Nd}{2}:\p{Nd}{2})";
  if (!pattern.empty()) return absl::StrCat("\n    <xsd:pattern value=\"", pattern, "\"/>\n  ");
  return IsText(type.id) || type.id == TypeId::kBytea ? "\n  " : "";
}

std::string DeclareType(const SessionFacts& session, const Type& type) {
  const StandardType standard = StandardOf(type);
  if (standard.name == "XML") {
    return absl::StrCat(
        "<xsd:complexType mixed=\"true\">\n  <xsd:sequence>\n    <xsd:any name=\"element\"",
        kAnyNumber, " processContents=\"skip\"/>\n  </xsd:sequence>\n</xsd:complexType>\n\n");
  }
  std::string text = absl::StrCat("<xsd:simpleType name=\"", NameOfType(session, type), "\">\n");
  if (IsDomain(type)) {
    const Type base = BaseTypeOf(type);
    absl::StrAppend(&text, "  <xsd:restriction base=\"", NameOfType(session, base),
                    SuffixOfModifier(base), "\"/>\n");
  } else if (!standard.base.empty()) {
    absl::StrAppend(
        &text, "  <xsd:restriction base=\"xsd:",
        type.id == TypeId::kBytea ? session.Setting("xmlbinary").value_or("base64") : "",
        standard.base, "\">", FacetsOf(standard), "</xsd:restriction>\n");
  }
  return text + "</xsd:simpleType>\n\n";
}

// Opens the document, and declares the types of the columns.
std::string Preamble(const SessionFacts& session, const Options& options,
                     const std::vector<RecordField>& columns) {
  std::string text = "<xsd:schema\n    xmlns:xsd=\"http://www.w3.org/2001/XMLSchema\"";
  if (!options.target.empty()) {
    absl::StrAppend(&text, "\n    targetNamespace=\"", options.target,
                    "\"\n    elementFormDefault=\"qualified\"");
  }
  text += ">\n\n";
  std::set<uint32_t> declared;
  const auto declare = [&](const Type& type) {
    if (declared.insert(OidOf(type)).second) text += DeclareType(session, type);
  };
  for (const RecordField& column : columns) declare(column.type);
  for (const RecordField& column : columns) declare(BaseTypeOf(column.type));
  return text;
}

// The caller closes the tag.
std::string OpenElement(const std::string& name, const std::string& type) {
  return absl::StrCat("<xsd:element name=\"", XmlNameOf(name, /*fully=*/true), "\" type=\"", type,
                      "\"");
}

std::string ComplexType(const std::string& name, absl::string_view group,
                        const std::string& elements) {
  return absl::StrCat("<xsd:complexType name=\"", name, "\">\n  <xsd:", group, ">\n", elements,
                      "  </xsd:", group, ">\n</xsd:complexType>\n\n");
}

std::string RootAndEnd(const std::string& name, const std::string& type) {
  return OpenElement(name, type) + "/>\n\n</xsd:schema>";
}

void AddColumnsOf(const Table& table, std::vector<RecordField>* columns) {
  for (const Column& column : table.columns) {
    if (!column.hidden) columns->push_back({column.name, column.type});
  }
}

// `suffix` ends the names of the types of the row and of the table.
std::string DescribeRows(const SessionFacts& session, const Options& options,
                         const std::vector<RecordField>& columns, const std::string& root,
                         const std::string& suffix) {
  const std::string row = "RowType" + suffix, table = "TableType" + suffix;
  std::string elements;
  for (const RecordField& column : columns) {
    absl::StrAppend(&elements, "    ", OpenElement(column.name, NameOfType(session, column.type)),
                    options.nulls ? " nillable=\"true\"" : " minOccurs=\"0\"", "></xsd:element>\n");
  }
  std::string text = Preamble(session, options, columns) + ComplexType(row, "sequence", elements);
  if (!options.forest) {
    text += ComplexType(table, "sequence",
                        absl::StrCat("    ", OpenElement("row", row), kAnyNumber, "/>\n"));
  }
  return text + RootAndEnd(root, options.forest ? row : table);
}

}  // namespace

std::string DescribeQuery(const SessionFacts& session, const Options& options,
                          const std::vector<RecordField>& columns) {
  return DescribeRows(session, options, columns, options.forest ? "row" : "table", "");
}

std::string DescribeTable(const SessionFacts& session, const Options& options, const Table& table) {
  std::vector<RecordField> columns;
  AddColumnsOf(table, &columns);
  return DescribeRows(session, options, columns, table.name,
                      DottedName(session, "", {table.schema, table.name}));
}

std::string DescribeSchema(const SessionFacts& session, const Options& options,
                           const SchemaTables& schema) {
  std::vector<RecordField> columns;
  std::string elements;
  for (const Table* const table : schema.tables) {
    AddColumnsOf(*table, &columns);
    const std::string type =
        DottedName(session, options.forest ? "RowType" : "TableType", {schema.name, table->name});
    absl::StrAppend(&elements, "    ", OpenElement(table->name, type),
                    options.forest ? kAnyNumber : "", "/>\n");
  }
  const std::string type = DottedName(session, "SchemaType", {schema.name});
  return Preamble(session, options, columns) +
         ComplexType(type, options.forest ? "sequence" : "all", elements) +
         RootAndEnd(schema.name, type);
}

std::string DescribeDatabase(const SessionFacts& session, const Options& options,
                             const std::vector<SchemaTables>& schemas) {
  std::vector<RecordField> columns;
  std::string elements;
  for (const SchemaTables& schema : schemas) {
    for (const Table* const table : schema.tables) AddColumnsOf(*table, &columns);
    absl::StrAppend(&elements, "    ",
                    OpenElement(schema.name, DottedName(session, "SchemaType", {schema.name})),
                    "/>\n");
  }
  const std::string type = DottedName(session, "CatalogType", {});
  return Preamble(session, options, columns) + ComplexType(type, "all", elements) +
         RootAndEnd(session.database(), type);
}

}  // namespace sql::xml_export
