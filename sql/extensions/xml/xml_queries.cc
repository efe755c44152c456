// query_to_xml() and its relatives, which write a query, cursor, table, schema or database as XML.
#include <algorithm>
#include <cstdint>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/builtins/builtins.h"
#include "sql/engine/catalog/objects/routine.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/commands/commands.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/print/names.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/xml/extension.h"
#include "sql/extensions/xml/xml.h"
#include "sql/extensions/xml/xml_functions.h"
#include "sql/extensions/xml/xml_parser.h"
#include "sql/extensions/xml/xml_schema.h"

namespace sql {

using runtime::Task;

namespace xml_export {
namespace {

// What stands around the columns of each row.
struct XmlRowLayout {
  std::string start;
  std::string end;
  bool shows_nulls = false;
};

class XmlRowSink final : public SinkWithoutCopy {
 public:
  XmlRowSink(const Frame* frame, XmlRowLayout layout, std::string* out)
      : frame_(frame), layout_(std::move(layout)), out_(out), rows_start_(out->size()) {}

  Task<absl::Status> Columns(ResultColumns columns) override {
    out_->resize(rows_start_);  // Only the last query of a text counts.
    columns_.emplace();
    for (const OutputColumn& column : *columns)
      columns_->emplace_back(XmlNameOf(column.name, /*fully=*/true), column.type);
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> rows) override {
    for (const Row& row : rows) CO_RETURN_IF_ERROR(Append(row));
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string) override {
    co_return columns_ ? absl::OkStatus() : SqlError("22000", "invalid query");
  }

 private:
  absl::Status Append(const Row& row) {
    out_->append(layout_.start);
    for (size_t i = 0; i < columns_->size(); ++i) {
      const auto& [name, type] = (*columns_)[i];
      if (!row[i].is_null()) {
        absl::StrAppend(out_, "  <", name, ">");
        RETURN_IF_ERROR(AppendAsXml(type, row[i], {.session = frame_}, out_));
        absl::StrAppend(out_, "</", name, ">\n");
      } else if (layout_.shows_nulls) {
        absl::StrAppend(out_, "  <", name, " xsi:nil=\"true\"/>\n");
      }
    }
    return AppendLimited(out_, {layout_.end});
  }

  const Frame* const frame_;
  const XmlRowLayout layout_;
  std::string* const out_;
  const size_t rows_start_;
  std::optional<std::vector<std::pair<std::string, Type>>> columns_;
};

// One call. The function's name says whether it wants the data, their XML Schema, or both.
class Export {
 public:
  static absl::StatusOr<Export> Of(const Function& function, const Row& arguments, Frame* frame) {
    const size_t first = arguments.size() - 3;
    Options options{arguments[first].boolean(), arguments[first + 1].boolean(), ""};
    RETURN_IF_ERROR(AppendEscapedXmlAttribute(arguments.back().text(), &options.target));
    return Export(function, std::move(options), frame);
  }

  const Options& options() const { return options_; }
  bool wants_data() const { return wants_data_; }
  bool wants_description() const { return wants_description_; }
  // Call this before the data are added.
  void Describe(std::string description) { description_ = std::move(description); }
  Datum Take() { return Datum(std::move(wants_data_ ? xml_ : description_)); }

  // The outermost element holds the description.
  void Open(const std::string& name) {
    absl::StrAppend(&xml_, StartTag(name), "\n");
    AddDescription();
    ++depth_;
  }
  void Close(const std::string& name) {
    absl::StrAppend(&xml_, EndTag(name), --depth_ > 0 ? "\n" : "");
  }

  // A forest has one element for each row. Otherwise one element holds all rows.
  Task<absl::Status> AddRows(std::string query, std::string name, bool of_cursor = false) {
    if (!wants_data_) co_return absl::OkStatus();
    XmlRowLayout layout{"<row>\n", "</row>\n\n", options_.nulls};
    if (options_.forest) {
      AddDescription();
      layout = {StartTag(name), EndTag(name) + "\n", options_.nulls};
    } else {
      Open(name);
    }
    XmlRowSink sink(frame_, std::move(layout), &xml_);
    // As in PostgreSQL, a query runs as that of a stable function does, so it cannot write.
    Frame inner(frame_, /*statement=*/nullptr, frame_->transaction());
    Routine routine;
    routine.volatility = of_cursor ? Routine::Volatility::kVolatile : Routine::Volatility::kStable;
    inner.EnterRoutine(routine);
    CO_RETURN_IF_ERROR(co_await RunText(&inner, std::move(query), &sink));
    if (!options_.forest) Close(name);
    if (options_.forest && depth_ > 0) xml_ += '\n';
    co_return absl::OkStatus();
  }
  Task<absl::Status> AddTable(const Table* table) {
    return AddRows("TABLE " + QuoteQualified(table->schema, table->name), table->name);
  }
  Task<absl::Status> AddSchema(SchemaTables schema) {
    Open(schema.name);
    for (const Table* const table : schema.tables) CO_RETURN_IF_ERROR(co_await AddTable(table));
    Close(schema.name);
    co_return absl::OkStatus();
  }

 private:
  Export(const Function& function, Options options, Frame* frame)
      : frame_(frame),
        catalog_(frame->visible_catalog()),
        options_(std::move(options)),
        wants_data_(!function.name.ends_with("_to_xmlschema")),
        wants_description_(function.name.ends_with("xmlschema")) {}

  void AddDescription() {
    if (wants_data_ && !description_.empty())
      absl::StrAppend(&xml_, std::exchange(description_, ""), "\n\n");
  }
  std::string StartTag(const std::string& name) const {
    std::string tag = "<" + XmlNameOf(name, /*fully=*/true);
    if (depth_ > 0) return tag + ">\n";
    const std::string& target = options_.target;
    tag += " xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance\"";
    if (!target.empty()) absl::StrAppend(&tag, " xmlns=\"", target, "\"");
    if (!description_.empty()) {
      tag += target.empty() ? " xsi:noNamespaceSchemaLocation=\"#\""
                            : absl::StrCat(" xsi:schemaLocation=\"", target, " #\"");
    }
    return tag + ">\n";
  }
  static std::string EndTag(const std::string& name) {
    return absl::StrCat("</", XmlNameOf(name, /*fully=*/true), ">\n");
  }

  Frame* frame_;
  std::shared_ptr<const Catalog> catalog_;  // Keeps the tables alive while the call waits.
  Options options_;
  bool wants_data_;
  bool wants_description_;
  int depth_ = 0;
  std::string description_;
  std::string xml_;
};

absl::Status DescribeResult(const Frame& frame, const StatementDescription& result, Export* out) {
  if (!result.columns) return SqlError("42P11", "the statement returns no rows");
  std::vector<RecordField> columns;
  for (const OutputColumn& column : *result.columns) columns.push_back({column.name, column.type});
  out->Describe(DescribeQuery(frame, out->options(), columns));
  return absl::OkStatus();
}

Task<absl::StatusOr<Datum>> QueryAsXml(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Export out, Export::Of(*self, arguments, frame));
  if (out.wants_description()) {
    CO_ASSIGN_OR_RETURN(const auto parsed, co_await ParseText(frame, arguments[0].text()));
    if (parsed->size() != 1) co_return SqlError("42P11", "the text must have exactly one query");
    const BoundStatement query = BoundStatement::Of(parsed->front());
    CO_ASSIGN_OR_RETURN(const StatementDescription result,
                        co_await DescribeStatement(frame, &query));
    if (!result.parameters.empty())
      co_return SqlError(sqlstate::kUndefinedParameter, "the query cannot have parameters");
    CO_RETURN_IF_ERROR(DescribeResult(*frame, result, &out));
  }
  CO_RETURN_IF_ERROR(
      co_await out.AddRows(arguments[0].text(), out.options().forest ? "row" : "table"));
  co_return out.Take();
}

Task<absl::StatusOr<Datum>> CursorAsXml(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Export out, Export::Of(*self, arguments, frame));
  const std::string& name = arguments[0].text();
  CO_ASSIGN_OR_RETURN(
      const Portal* const cursor,
      static_cast<SessionCommands*>(frame->session().commands)->portals().Find(*frame, name));
  if (out.wants_data()) {
    CO_RETURN_IF_ERROR(co_await out.AddRows(
        absl::StrCat("FETCH ", arguments[1].integer(), " FROM ", QuoteIdentifier(name)),
        out.options().forest ? "row" : "table", /*of_cursor=*/true));
  } else {
    CO_RETURN_IF_ERROR(DescribeResult(*frame, *cursor->description(), &out));
  }
  co_return out.Take();
}

Task<absl::StatusOr<Datum>> TableAsXml(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Export out, Export::Of(*self, arguments, frame));
  const int64_t oid = arguments[0].integer();
  const Table* const table = frame->catalog().FindTable(TableId(static_cast<uint64_t>(oid)));
  if (table == nullptr || frame->catalog().FindTable(table->schema, table->name) != table)
    co_return SqlError(sqlstate::kUndefinedTable, absl::StrCat("no table has the OID ", oid));
  if (out.wants_description()) out.Describe(DescribeTable(*frame, out.options(), *table));
  CO_RETURN_IF_ERROR(co_await out.AddTable(table));
  co_return out.Take();
}

// A partitioned table is left out, because its partitions have its rows.
SchemaTables ReadableIn(const Catalog& catalog, const std::string& schema) {
  const Rights rights(catalog);
  std::vector<const Table*> tables = catalog.database_objects();
  for (const auto& view : catalog.builtins().views) tables.push_back(view.get());
  std::erase_if(tables, [&](const Table* table) {
    return table->schema != schema || table->is_type() || table->sequence || table->partitioning ||
           (rights.On(*table) & privilege::kSelect) == 0;
  });
  std::ranges::sort(tables, {}, &Table::name);
  return {schema, std::move(tables)};
}

Task<absl::StatusOr<Datum>> SchemaAsXml(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Export out, Export::Of(*self, arguments, frame));
  const std::string& name = arguments[0].text();
  if (!frame->catalog().HasSchema(name))
    co_return SqlError(sqlstate::kInvalidSchema,
                       absl::StrCat("schema \"", name, "\" does not exist"));
  CO_RETURN_IF_ERROR(Rights(frame->catalog()).RequireOnSchema(name, privilege::kUsage));
  SchemaTables schema = ReadableIn(frame->catalog(), name);
  if (out.wants_description()) out.Describe(DescribeSchema(*frame, out.options(), schema));
  CO_RETURN_IF_ERROR(co_await out.AddSchema(std::move(schema)));
  co_return out.Take();
}

Task<absl::StatusOr<Datum>> DatabaseAsXml(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Export out, Export::Of(*self, arguments, frame));
  std::vector<SchemaTables> schemas;
  for (const SchemaDefinition* const schema : frame->catalog().schemas()) {
    const std::string& name = schema->name;
    if (!name.starts_with("pg_") && name != "information_schema" && name != "isochron" &&
        Rights(frame->catalog()).RequireOnSchema(name, privilege::kUsage).ok())
      schemas.push_back(ReadableIn(frame->catalog(), name));
  }
  std::ranges::sort(schemas, {}, &SchemaTables::name);
  if (out.wants_description()) out.Describe(DescribeDatabase(*frame, out.options(), schemas));
  out.Open(frame->database());
  for (const SchemaTables& schema : schemas) CO_RETURN_IF_ERROR(co_await out.AddSchema(schema));
  out.Close(frame->database());
  co_return out.Take();
}

constexpr unsigned kExports = kInTransaction | kReadsRows;

constexpr FunctionEntry kXmlQueryFunctions[] = {
    {"query_to_xml(query text, nulls bool, tableforest bool, targetns text) xml", QueryAsXml,
     kExports},
    {"query_to_xmlschema(query text, nulls bool, tableforest bool, targetns text) xml", QueryAsXml,
     kExports},
    {"query_to_xml_and_xmlschema(query text, nulls bool, tableforest bool, targetns text) xml",
     QueryAsXml, kExports},
    {"table_to_xml(tbl regclass, nulls bool, tableforest bool, targetns text) xml", TableAsXml,
     kExports},
    {"table_to_xmlschema(tbl regclass, nulls bool, tableforest bool, targetns text) xml",
     TableAsXml, kExports},
    {"table_to_xml_and_xmlschema(tbl regclass, nulls bool, tableforest bool, targetns text) xml",
     TableAsXml, kExports},
    {"schema_to_xml(schema name, nulls bool, tableforest bool, targetns text) xml", SchemaAsXml,
     kExports},
    {"schema_to_xmlschema(schema name, nulls bool, tableforest bool, targetns text) xml",
     SchemaAsXml, kExports},
    {"schema_to_xml_and_xmlschema(schema name, nulls bool, tableforest bool, targetns text) xml",
     SchemaAsXml, kExports},
    {"database_to_xml(nulls bool, tableforest bool, targetns text) xml", DatabaseAsXml, kExports},
    {"database_to_xmlschema(nulls bool, tableforest bool, targetns text) xml", DatabaseAsXml,
     kExports},
    {"database_to_xml_and_xmlschema(nulls bool, tableforest bool, targetns text) xml",
     DatabaseAsXml, kExports},
    {"cursor_to_xml(cursor refcursor, count int4, nulls bool, tableforest bool, targetns text) xml",
     CursorAsXml, kExports},
    {"cursor_to_xmlschema(cursor refcursor, nulls bool, tableforest bool, targetns text) xml",
     CursorAsXml, kExports},
};

}  // namespace
}  // namespace xml_export

FunctionEntries XmlQueryFunctions() { return xml_export::kXmlQueryFunctions; }

}  // namespace sql
