// query_to_xml() and table_to_xml(), which write the rows of a query as XML.
#include <cstdint>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/status_macros.h"
#include "sql/catalog/routine.h"
#include "sql/expression/functions/functions_xml.h"
#include "sql/frame/frame.h"
#include "sql/frame/results/first_value.h"
#include "sql/frame/run_statement.h"
#include "sql/print/names.h"
#include "sql/system/system_tables.h"
#include "sql/types/error.h"
#include "sql/types/text/xml.h"
#include "sql/types/text/xml_parser.h"
#include "sql/types/value_limit.h"

namespace sql {

using runtime::Task;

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

// A forest has one element for each row. Otherwise one element holds all rows.
Task<absl::StatusOr<Datum>> RowsAsXml(Frame* frame, std::string query, std::string name,
                                      Row arguments) {
  const bool nulls = arguments[1].boolean(), forest = arguments[2].boolean();
  std::string start = "<" + name + " xmlns:xsi=\"http://www.w3.org/2001/XMLSchema-instance";
  if (!arguments[3].text().empty()) start += "\" xmlns=\"";
  CO_RETURN_IF_ERROR(AppendEscapedXmlAttribute(arguments[3].text(), &start));
  start += "\">\n";
  const std::string end = "</" + name + ">\n";
  std::string xml = forest ? "" : start + "\n";
  XmlRowSink sink(frame, {forest ? start : "<row>\n", forest ? end + "\n" : "</row>\n\n", nulls},
                  &xml);
  // As in PostgreSQL, the query runs as that of a stable function does, so it cannot write.
  Frame inner(frame, /*statement=*/nullptr, frame->transaction());
  Routine stable;
  stable.volatility = Routine::Volatility::kStable;
  inner.EnterRoutine(stable);
  CO_RETURN_IF_ERROR(co_await RunText(&inner, query, &sink));
  if (!forest) xml += end;
  co_return Datum(std::move(xml));
}

Task<absl::StatusOr<Datum>> QueryAsXml(const Function*, Row arguments, Frame* frame) {
  co_return co_await RowsAsXml(frame, arguments[0].text(), arguments[2].boolean() ? "row" : "table",
                               arguments);
}

Task<absl::StatusOr<Datum>> TableAsXml(const Function*, Row arguments, Frame* frame) {
  const int64_t oid = arguments[0].integer();
  const Table* const table = frame->catalog().FindTable(TableId(static_cast<uint64_t>(oid)));
  if (table == nullptr || frame->catalog().FindTable(table->schema, table->name) != table)
    co_return SqlError(sqlstate::kUndefinedTable, absl::StrCat("no table has the OID ", oid));
  co_return co_await RowsAsXml(frame, "TABLE " + QuoteQualified(table->schema, table->name),
                               XmlNameOf(table->name, /*fully=*/true), std::move(arguments));
}

constexpr FunctionEntry kXmlQueryFunctions[] = {
    {"query_to_xml(query text, nulls bool, tableforest bool, targetns text) xml", QueryAsXml,
     kInTransaction | kReadsRows},
    {"table_to_xml(tbl regclass, nulls bool, tableforest bool, targetns text) xml", TableAsXml,
     kInTransaction | kReadsRows},
};

}  // namespace

FunctionEntries XmlQueryFunctions() { return kXmlQueryFunctions; }

}  // namespace sql
