// The functions of text search that need a frame: triggers, and those that run a query.
#include <algorithm>
#include <functional>
#include <map>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/exec/trigger_call.h"
#include "sql/engine/expression/registered.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/search/conversion.h"
#include "sql/extensions/search/extension.h"
#include "sql/extensions/search/rewrite.h"
#include "sql/extensions/search/tsquery.h"

namespace sql {
namespace {

// `what` is the start of the messages. A `type` of text stands for all string types.
absl::StatusOr<size_t> FindTriggerField(const Record& row, const std::string& name,
                                        absl::string_view what, TypeId type) {
  const std::vector<RecordField>& fields = FieldsOf(row.type);
  const auto field = std::ranges::find(fields, name, &RecordField::name);
  const std::string column = absl::StrCat("column \"", name, "\"");
  if (field == fields.end())
    return SqlError(sqlstate::kUndefinedColumn, absl::StrCat(what, column, " does not exist"));
  const bool text = type == TypeId::kText;
  if (!field->type.array && (text ? IsText(field->type.id) : field->type.id == type))
    return field - fields.begin();
  return SqlError(
      sqlstate::kDatatypeMismatch,
      absl::StrCat(column, " is not of ", text ? "a character" : ShortTypeName(type), " type"));
}

absl::StatusOr<int64_t> ConfigurationOfTrigger(const Record& row, const std::string& argument,
                                               bool in_column, const Catalog& catalog) {
  if (in_column) {
    ASSIGN_OR_RETURN(const size_t at,
                     FindTriggerField(row, argument, "configuration ", TypeId::kRegconfig));
    if (!row.fields[at].is_null()) return row.fields[at].integer();
    return SqlError(sqlstate::kNullNotAllowed,
                    absl::StrCat("configuration column \"", argument, "\" must not be null"));
  }
  if (absl::StrContains(argument, '.'))
    return ReadSearchName(TypeId::kRegconfig, argument, &catalog);
  return SqlError(
      sqlstate::kInvalidParameter,
      absl::StrCat("text search configuration name \"", argument, "\" must be schema-qualified"));
}

// The trigger's arguments are the tsvector column, the configuration or its column, and the texts.
absl::StatusOr<Datum> WithUpdatedVector(const Function& self, const Frame& frame, bool in_column) {
  const TriggerCall* const call = frame.trigger();
  if (call == nullptr || call->trigger->timing != Trigger::Timing::kBefore ||
      call->new_row.is_null() || call->trigger->arguments.size() < 3) {
    return SqlError("39P01", absl::StrCat(self.name,
                                          ": must be called before INSERT or UPDATE, "
                                          "for each row, with at least three arguments"));
  }
  const std::vector<std::string>& arguments = call->trigger->arguments;
  Record row = call->new_row.record();
  ASSIGN_OR_RETURN(const size_t target,
                   FindTriggerField(row, arguments[0], "tsvector ", TypeId::kTsvector));
  ASSIGN_OR_RETURN(const int64_t configuration,
                   ConfigurationOfTrigger(row, arguments[1], in_column, frame.catalog()));
  ASSIGN_OR_RETURN(const auto analyzer, search::Analyzer::Of(configuration, {.session = &frame}));
  search::VectorBuilder builder(&analyzer);
  bool updated = call->event == Trigger::kInsert;
  for (size_t i = 2; i < arguments.size(); ++i) {
    ASSIGN_OR_RETURN(const size_t at, FindTriggerField(row, arguments[i], "", TypeId::kText));
    const ColumnId column = call->table->columns[*call->table->FindColumn(arguments[i])].id;
    updated |= std::ranges::count(*call->assigned, column) > 0;
    if (!row.fields[at].is_null()) RETURN_IF_ERROR(builder.Add(row.fields[at].text()));
  }
  if (!updated) return call->new_row;
  ASSIGN_OR_RETURN(row.fields[target], builder.Finish());
  return Datum(std::move(row));
}

template <bool kInColumn>
runtime::Task<absl::StatusOr<Datum>> UpdateVector(const Function* self, Row, Frame* frame) {
  co_return WithUpdatedVector(*self, *frame, kInColumn);
}

// Visits the rows without nulls of a query whose columns must have these types.
class SearchRowSink final : public SinkWithoutCopy {
 public:
  SearchRowSink(std::vector<TypeId> types, const char* mismatch,
                std::function<absl::Status(const Row&)> visit)
      : types_(std::move(types)), mismatch_(mismatch), visit_(std::move(visit)) {}

  runtime::Task<absl::Status> Columns(ResultColumns columns) override {
    fits_ = std::ranges::equal(*columns, types_, [](const OutputColumn& column, TypeId type) {
      return SameKind(column.type, {type});
    });
    co_return Checked();
  }
  runtime::Task<absl::Status> Rows(std::vector<Row> rows) override {
    for (const Row& row : rows) {
      if (std::ranges::none_of(row, &Datum::is_null)) CO_RETURN_IF_ERROR(visit_(row));
    }
    co_return absl::OkStatus();
  }
  runtime::Task<absl::Status> Complete(std::string) override { co_return Checked(); }

 private:
  absl::Status Checked() const {
    return fits_ ? absl::OkStatus() : SqlError(sqlstate::kInvalidParameter, mismatch_);
  }

  const std::vector<TypeId> types_;
  const char* const mismatch_;
  const std::function<absl::Status(const Row&)> visit_;
  bool fits_ = false;
};

runtime::Task<absl::StatusOr<Datum>> RewriteByQuery(const Function*, Row arguments, Frame* frame) {
  Datum query = arguments[0];
  SearchRowSink sink({TypeId::kTsquery, TypeId::kTsquery},
                     "ts_rewrite query must return two tsquery columns",
                     [&query](const Row& row) -> absl::Status {
                       ASSIGN_OR_RETURN(query, search::RewriteQuery(query, row[0], row[1]));
                       return absl::OkStatus();
                     });
  CO_RETURN_IF_ERROR(co_await RunText(frame, arguments[1].text(), &sink));
  co_return search::SortQuery(query);
}

// Counts the documents and the occurrences of each lexeme, for ts_stat().
class LexemeCounts {
 public:
  // If `weights` has the letters of any weights, only those count.
  explicit LexemeCounts(absl::string_view weights) {
    for (const char letter : weights) {
      if (const std::optional<int> weight = search::WeightOfLetter(letter))
        wanted_.weights |= 1 << *weight;
    }
  }

  absl::Status Add(const Datum& vector) {
    for (const search::StoredLexeme& lexeme : search::ReadTsvector(vector)) {
      int64_t found = lexeme.size() == 0 && wanted_.weights == 0 ? 1 : 0;
      for (size_t i = 0; i < lexeme.size(); ++i) found += wanted_.Accepts(lexeme[i].weight) ? 1 : 0;
      if (found == 0) continue;
      auto& [documents, occurrences] = counts_[std::string(lexeme.text)];
      if (documents++ == 0) bytes_ += lexeme.text.size() + 4 * sizeof(Datum);
      occurrences += found;
    }
    return CheckValueBytes(bytes_);
  }

  Array Rows(const Type& type) const {
    Array rows;
    for (const auto& [word, count] : counts_)
      rows.elements.emplace_back(
          Record{type, {Datum(word), Datum(count.first), Datum(count.second)}});
    return rows;
  }

 private:
  search::QueryItem wanted_;
  std::map<std::string, std::pair<int64_t, int64_t>> counts_;
  size_t bytes_ = 0;
};

runtime::Task<absl::StatusOr<Datum>> CountLexemesOfQuery(const Function* self, Row arguments,
                                                         Frame* frame) {
  LexemeCounts counts(arguments.size() > 1 ? arguments[1].text() : "");
  SearchRowSink sink({TypeId::kTsvector}, "ts_stat query must return one tsvector column",
                     [&counts](const Row& row) { return counts.Add(row[0]); });
  CO_RETURN_IF_ERROR(co_await RunText(frame, arguments[0].text(), &sink));
  co_return Datum(counts.Rows(self->result));
}

constexpr FunctionEntry kSearchFunctions[] = {
    {"ts_stat(text, text?) setof word text, ndoc int4, nentry int4", CountLexemesOfQuery,
     kReadsRows, runtime::Level::k2},
    {"ts_rewrite(tsquery, text) tsquery", RewriteByQuery, kReadsRows, runtime::Level::k2},
    {"tsvector_update_trigger() trigger", UpdateVector<false>, 0, runtime::Level::k2},
    {"tsvector_update_trigger_column() trigger", UpdateVector<true>, 0, runtime::Level::k2},
};

}  // namespace

FunctionEntries SearchFunctions() { return kSearchFunctions; }

}  // namespace sql
