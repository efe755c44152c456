// The extension tablefunc: crosstab(), connectby() and normal_rand().
//
// The first two get their column definition list as a last argument, a row of nulls (function.h).
// As in PostgreSQL, values pass from the queries to those columns as text.
#include <algorithm>
#include <cmath>
#include <cstdint>
#include <functional>
#include <map>
#include <memory>
#include <numbers>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/expression/casts/casts.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/type_definition.h"
#include "sql/engine/types/value_coding.h"
#include "sql/engine/types/value_limit.h"
#include "sql/extensions/tablefunc/extension.h"

namespace sql::tablefunc {
namespace {

using runtime::Task;
using SourceColumns = std::vector<OutputColumn>;
using VisitTexts = std::function<absl::Status(const SourceColumns& columns, const Row& texts)>;

class TextSink final : public SinkWithoutCopy {
 public:
  TextSink(const Frame* frame, VisitTexts visit) : frame_(frame), visit_(std::move(visit)) {}

  Task<absl::Status> Columns(ResultColumns columns) override {
    columns_ = std::move(columns);
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> rows) override {
    for (Row& row : rows) {
      for (size_t i = 0; i < columns_->size(); ++i) {
        if (!row[i].is_null())
          row[i] = Datum(WriteText((*columns_)[i].type, row[i], {.session = frame_}));
      }
      CO_RETURN_IF_ERROR(visit_(*columns_, row));
    }
    co_return absl::OkStatus();
  }
  Task<absl::Status> Complete(std::string) override { co_return absl::OkStatus(); }

 private:
  const Frame* const frame_;
  const VisitTexts visit_;
  ResultColumns columns_;
};

Task<absl::Status> VisitQuery(Frame* caller, std::string query, VisitTexts visit) {
  Frame frame(caller, /*statement=*/nullptr);
  frame.EnterStableFunction();
  TextSink sink(caller, std::move(visit));
  co_return co_await RunText(&frame, std::move(query), &sink);
}

absl::Status WrongColumns(const char* state, absl::string_view rule) {
  return SqlError(state, absl::StrCat("invalid return type: ", rule));
}

// The result of a call.
class Output {
 public:
  // Removes the column definition list from the arguments.
  static absl::StatusOr<Output> Of(const Function& self, Row* arguments, const Frame* frame) {
    if (arguments->size() == self.arguments.size()) {
      return SqlError(sqlstate::kFeatureNotSupported,
                      self.name + "() must stand in FROM, with a column definition list");
    }
    Output output;
    output.type_ = arguments->back().record().type;
    output.frame_ = frame;
    arguments->pop_back();
    return output;
  }

  size_t width() const { return FieldsOf(type_).size(); }
  bool HasType(size_t column, const Type& type) const {
    return OidOf(FieldsOf(type_)[column].type) == OidOf(type);
  }

  // Missing columns are null, and surplus ones are dropped. An empty row adds nothing.
  absl::Status Add(Row texts) {
    if (texts.empty()) return absl::OkStatus();
    texts.resize(width());
    for (size_t i = 0; i < texts.size(); ++i) {
      if (texts[i].is_null()) continue;
      const Type& type = FieldsOf(type_)[i].type;
      ASSIGN_OR_RETURN(Datum value, ReadText(type, texts[i].text(), {.session = frame_}));
      ASSIGN_OR_RETURN(texts[i], ApplyModifier(type, std::move(value), /*cut=*/false));
    }
    return rows_.Add(Datum(Record{type_, std::move(texts)}));
  }
  Datum Finish() { return Datum(rows_.Finish()); }

 private:
  Type type_;
  const Frame* frame_ = nullptr;
  ArrayBuilder rows_;
};

// --- crosstab ---

absl::Status CheckPivot(const SourceColumns& source, const Output& output) {
  if (source.size() != 3) {
    return SqlError(sqlstate::kInvalidParameter,
                    "the query of crosstab() must return a row name, a category and a value");
  }
  if (!output.HasType(0, source[0].type))
    return WrongColumns(sqlstate::kDatatypeMismatch, "the first column needs the row name's type");
  for (size_t i = 1; i < std::max<size_t>(output.width(), 2); ++i) {
    if (i == output.width() || !output.HasType(i, source[2].type))
      return WrongColumns(sqlstate::kSyntaxError, "the further columns need the value's type");
  }
  return absl::OkStatus();
}

// The values of consecutive rows with one name fill the columns from the left.
Task<absl::StatusOr<Datum>> PivotByOrder(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Output output, Output::Of(*self, &arguments, frame));
  Row open;
  const auto visit = [&](const SourceColumns& columns, const Row& texts) -> absl::Status {
    RETURN_IF_ERROR(CheckPivot(columns, output));
    if (open.empty() || !AreIdentical(open[0], texts[0]))
      RETURN_IF_ERROR(output.Add(std::exchange(open, {texts[0]})));
    if (open.size() < output.width()) open.push_back(texts[2]);
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await VisitQuery(frame, arguments[0].text(), visit));
  CO_RETURN_IF_ERROR(output.Add(std::move(open)));
  co_return output.Finish();
}

using Categories = std::map<std::string, size_t>;  // Each has its place among the value columns.

Task<absl::StatusOr<Categories>> ReadCategories(Frame* frame, std::string query) {
  Categories categories;
  size_t bytes = 0;
  const auto visit = [&](const SourceColumns&, const Row& texts) {
    if (texts.size() != 1 || texts[0].is_null()) {
      return SqlError(sqlstate::kSyntaxError,
                      "the query for the categories must return one column without nulls");
    }
    if (!categories.emplace(texts[0].text(), categories.size()).second)
      return SqlError(sqlstate::kDuplicateObject, "duplicate category name");
    bytes += sizeof(Categories::value_type) + texts[0].bytes();
    return CheckValueBytes(bytes);
  };
  CO_RETURN_IF_ERROR(co_await VisitQuery(frame, std::move(query), visit));
  co_return categories;
}

// The source has a row name, any extra columns, a category and a value.
Task<absl::StatusOr<Datum>> PivotByCategory(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Output output, Output::Of(*self, &arguments, frame));
  CO_ASSIGN_OR_RETURN(const Categories categories,
                      co_await ReadCategories(frame, arguments[1].text()));
  Row open;
  const auto visit = [&](const SourceColumns&, const Row& texts) -> absl::Status {
    if (categories.empty())
      return SqlError(sqlstate::kSyntaxError, "the query for the categories returned no row");
    if (texts.size() < 3) {
      return SqlError(sqlstate::kInvalidParameter,
                      "the query of crosstab() must return at least three columns");
    }
    const size_t leading = texts.size() - 2, width = leading + categories.size();
    if (output.width() != width)
      return WrongColumns(sqlstate::kSyntaxError, absl::StrCat("it needs ", width, " columns"));
    if (open.empty() || !AreIdentical(open[0], texts[0])) {
      RETURN_IF_ERROR(output.Add(std::exchange(open, Row(width))));
      std::copy_n(texts.begin(), leading, open.begin());
    }
    if (texts[leading].is_null()) return absl::OkStatus();
    if (const auto found = categories.find(texts[leading].text()); found != categories.end())
      open[leading + found->second] = texts.back();
    return absl::OkStatus();
  };
  CO_RETURN_IF_ERROR(co_await VisitQuery(frame, arguments[0].text(), visit));
  CO_RETURN_IF_ERROR(output.Add(std::move(open)));
  co_return output.Finish();
}

// --- connectby ---

// The first four are pieces of SQL.
struct Hierarchy {
  std::string table, key, parent;
  Datum order;  // Null if the result has no column with the row's number.
  Datum start;
  int64_t depth_max = 0;
  Datum delimiter;  // Null if the result has no column with the branch.

  std::string QueryForChildrenOf(const std::string& node) const {
    return absl::StrCat("SELECT ", key, ", ", parent, " FROM ", table, " WHERE ", parent, " = E'",
                        absl::StrReplaceAll(node, {{"'", "''"}, {"\\", "\\\\"}}), "' AND ", key,
                        " <> ", parent, order.is_null() ? "" : " ORDER BY " + order.text());
  }
};

absl::StatusOr<Hierarchy> HierarchyOf(Row arguments, const Output& output) {
  if (arguments[4].kind() == Datum::Kind::kInteger)
    arguments.insert(arguments.begin() + 3, Datum());
  arguments.resize(7);
  Hierarchy tree{arguments[0].text(), arguments[1].text(),    arguments[2].text(), arguments[3],
                 arguments[4],        arguments[5].integer(), arguments[6]};
  std::vector<Type> further = {kIntegerType};
  if (!tree.delimiter.is_null()) further.push_back(kTextType);
  if (!tree.order.is_null()) further.push_back(kIntegerType);
  bool fits = output.width() == 2 + further.size();
  std::string rule = "the columns must be the key, the parent's key";
  for (size_t i = 0; i < further.size(); ++i) {
    fits = fits && output.HasType(2 + i, further[i]);
    absl::StrAppend(&rule, ", ", TypeName(further[i]));
  }
  if (!fits) return WrongColumns(sqlstate::kDatatypeMismatch, rule);
  return tree;
}

// Walks depth first, with one query for the children of each row.
Task<absl::StatusOr<Datum>> ConnectBy(const Function* self, Row arguments, Frame* frame) {
  CO_ASSIGN_OR_RETURN(Output output, Output::Of(*self, &arguments, frame));
  CO_ASSIGN_OR_RETURN(const Hierarchy tree, HierarchyOf(std::move(arguments), output));
  // Each has a key with its parent's, and its depth.
  std::vector<std::pair<Row, size_t>> pending = {{{tree.start, Datum()}, 0}};
  std::vector<std::string> branch;
  size_t bytes = 0;
  const auto add_child = [&](const SourceColumns& columns, const Row& texts) {
    if (texts.size() != 2 || texts[0].is_null() || !output.HasType(0, columns[0].type) ||
        !output.HasType(1, columns[1].type))
      return WrongColumns(sqlstate::kDatatypeMismatch, "the first columns need the keys' type");
    if (std::ranges::count(branch, texts[0].text()) > 0)
      return SqlError("42P19", "infinite recursion detected");
    pending.emplace_back(texts, branch.size());
    bytes += texts[0].bytes() + texts[1].bytes();
    return CheckValueBytes(bytes);
  };
  for (int64_t number = 1; !pending.empty(); ++number) {
    auto [row, depth] = std::move(pending.back());
    pending.pop_back();
    branch.resize(depth);
    branch.push_back(row[0].text());
    if (tree.depth_max <= 0 || std::cmp_less(depth, tree.depth_max)) {
      const auto earlier = std::ssize(pending);
      CO_RETURN_IF_ERROR(
          co_await VisitQuery(frame, tree.QueryForChildrenOf(branch.back()), add_child));
      std::reverse(pending.begin() + earlier, pending.end());
    }
    row.emplace_back(absl::StrCat(depth));
    if (!tree.delimiter.is_null()) row.emplace_back(absl::StrJoin(branch, tree.delimiter.text()));
    if (!tree.order.is_null()) row.emplace_back(absl::StrCat(number));
    CO_RETURN_IF_ERROR(output.Add(std::move(row)));
  }
  co_return output.Finish();
}

// --- normal_rand ---

// Uses the Box-Muller transform.
class NormalValues final : public RowSource {
 public:
  explicit NormalValues(const Row& call)
      : left_(call[0].integer()), mean_(call[1].real()), deviation_(call[2].real()) {}

  absl::StatusOr<bool> Next(const Evaluation& in, Row* row) override {
    if (left_ == 0) return false;
    --left_;
    ASSIGN_OR_RETURN(const Datum fraction, in.session->DrawFraction());
    ASSIGN_OR_RETURN(const Datum turn, in.session->DrawFraction());
    const double radius = std::sqrt(-2 * std::log1p(-fraction.real()));
    row->emplace_back(mean_ + deviation_ * radius * std::cos(2 * std::numbers::pi * turn.real()));
    return true;
  }

 private:
  int64_t left_;
  const double mean_;
  const double deviation_;
};

// NOLINTNEXTLINE(performance-unnecessary-value-param): it has the signature of a SetBody.
absl::StatusOr<std::unique_ptr<RowSource>> DrawNormalValues(const Function&, Row arguments) {
  if (arguments[0].integer() < 0)
    return SqlError(sqlstate::kInvalidParameter, "number of rows cannot be negative");
  return std::make_unique<NormalValues>(arguments);
}

constexpr FunctionEntry kEntries[] = {
    {"crosstab(text, int4?) setof record", PivotByOrder, kReadsRows},
    {"crosstab(text, text) setof record", PivotByCategory, kReadsRows},
    {"connectby(text, text, text, text, int4, text?) setof record", ConnectBy, kReadsRows},
    {"connectby(text, text, text, text, text, int4, text?) setof record", ConnectBy, kReadsRows},
    {"normal_rand(int4, float8, float8) setof float8", DrawNormalValues, kVolatile},
};

}  // namespace
}  // namespace sql::tablefunc

sql::FunctionEntries sql::TablefuncFunctions() { return tablefunc::kEntries; }
