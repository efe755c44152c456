#include "sql/services/check/problems.h"

#include <algorithm>
#include <utility>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "sql/engine/expression/functions/objects/object_text.h"
#include "sql/engine/print/names.h"
#include "sql/engine/rows/row_codec.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::check {
namespace {

constexpr size_t kListedPerObjectMax = 100;
constexpr int kListedMax = 1000;

// A damaged row may hold bytes that are no text.
std::string ShortText(const std::string& bytes) {
  constexpr size_t kCharactersMax = 300;
  const std::string text = CheckText(bytes).ok() ? bytes : absl::CHexEscape(bytes);
  const size_t end = OffsetOf(text, kCharactersMax);
  return absl::StrCat(text.substr(0, end), end < text.size() ? "..." : "");
}

}  // namespace

Problems::Problems(const Catalog* catalog, pb::Report* report)
    : catalog_(*catalog), report_(*report) {
  for (pb::Problem& problem : *report->mutable_problems()) {
    count_ += std::max<uint64_t>(problem.unlisted(), 1);
    if (problem.unlisted() > 0) {
      Of(problem).rest = &problem;
    } else {
      ++Of(problem).listed;
    }
  }
}

Problems::OfObject& Problems::Of(const pb::Problem& problem) {
  return objects_[{problem.database(), problem.relation(), problem.object()}];
}

void Problems::Add(const Object* owner, const Problem& problem) {
  ++count_;
  pb::Problem record;
  if (owner != nullptr) {
    if (!problem.for_superusers) record.set_table(owner->id.value());
    record.set_database(catalog_.Find(owner->database)->name);
    if (owner->is_relation()) record.set_relation(QuoteQualified(owner->schema, owner->name));
  }
  record.set_object(problem.object);
  record.set_remedy(problem.remedy);
  OfObject& object = Of(record);
  if (object.listed < kListedPerObjectMax && report_.problems_size() < kListedMax) {
    ++object.listed;
    record.set_key(ShortText(problem.key));
    record.set_problem(problem.problem);
    record.set_detail(ShortText(problem.detail));
    *report_.add_problems() = std::move(record);
    return;
  }
  if (object.rest == nullptr) {
    object.rest = report_.add_problems();
    *object.rest = std::move(record);
  }
  object.rest->set_unlisted(object.rest->unlisted() + 1);
}

bool IsCausedByData(const absl::Status& error) {
  if (absl::IsResourceExhausted(error)) return ReportOf(error).sqlstate.starts_with("54");
  return absl::IsInvalidArgument(error) || absl::IsUnimplemented(error) ||
         absl::IsFailedPrecondition(error) || absl::IsDataLoss(error);
}

std::string DescribeColumns(const Catalog& catalog, const Table& table, const Row& row,
                            const std::vector<size_t>& columns) {
  std::vector<std::string> names;
  std::vector<std::string> values;
  for (const size_t column : columns) {
    names.push_back(IndexColumnLabel(catalog, table, column));
    values.push_back(row[column].is_null() ? "null"
                                           : ToText(table.columns[column].type, row[column], {}));
  }
  return absl::StrCat("(", absl::StrJoin(names, ", "), ")=(", absl::StrJoin(values, ", "), ")");
}

std::string DescribeRow(const Catalog& catalog, const Table& table, const Row& row) {
  std::vector<size_t> columns;
  for (const IndexColumn& key : table.primary().columns) columns.push_back(key.column);
  if (table.columns[columns.front()].hidden) {
    columns.clear();
    for (size_t i = 0; i < table.columns.size(); ++i) {
      if (!table.columns[i].hidden) columns.push_back(i);
    }
  }
  return DescribeColumns(catalog, table, row, columns);
}

std::string DescribeKey(const Catalog& catalog, const Table& table, const std::string& key) {
  const IndexCodec codec(catalog, table, table.primary());
  Row row(table.columns.size());
  std::vector<size_t> columns;
  for (const IndexColumn& one : table.primary().columns) {
    if (!codec.Has(key) || !codec.ReadKeyColumn(key, one.column, &row).ok())
      return DescribeBytes(key);
    columns.push_back(one.column);
  }
  return DescribeColumns(catalog, table, row, columns);
}

std::string DescribeBytes(const std::string& key) {
  return absl::StrCat("\\x", absl::BytesToHexString(key));
}

}  // namespace sql::check
