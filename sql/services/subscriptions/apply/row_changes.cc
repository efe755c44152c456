#include "sql/services/subscriptions/apply/row_changes.h"

#include <algorithm>
#include <bit>
#include <set>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/catalog/layout/inheritance.h"
#include "sql/engine/frame/query_run.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/format.h"
#include "sql/engine/types/text/utf8.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

constexpr size_t kValuesPerStatementMax = 1024;

// Returns the source's columns that form a key of the local table, or nothing.
std::vector<size_t> LocalKeyIn(const SourceTable& source, const Table& table) {
  for (const Index& index : table.indexes) {
    if (!index.unique || index.partial() || index.invalid) continue;
    std::vector<size_t> key;
    for (const IndexColumn& part : index.columns) {
      const Column& column = table.columns[part.column];
      for (const size_t i : source.identity) {
        if (column.not_null && source.columns[i] == column.name) key.push_back(i);
      }
    }
    if (key.size() == index.columns.size()) return key;
  }
  return {};
}

// Returns whether the replica identity is a key of the local table without its generated columns.
// PostgreSQL before 18 sends such a key that way, and it may then fit several rows.
bool LacksGeneratedPartOfKey(const SourceTable& source, const Table& table) {
  if (source.has_full_identity) return false;
  std::set<std::string> sent;
  for (const size_t i : source.identity) sent.insert(source.columns[i]);
  return std::ranges::any_of(table.indexes, [&](const Index& index) {
    std::set<std::string> plain;
    for (const IndexColumn& part : index.columns) {
      const Column& column = table.columns[part.column];
      if (column.hidden || !column.generated()) plain.insert(column.name);
    }
    return index.unique && plain.size() < index.columns.size() && plain == sent;
  });
}

}  // namespace

// Collects the parameters of a statement. Its text has no values, so that its plan is cached.
class RowChanges::Statement {
 public:
  std::string Parameter(const Target& target, Datum value) {
    types_.push_back(target.type);
    values_.push_back(std::move(value));
    return absl::StrCat("$", values_.size());
  }

  // Runs `text` with the parameters, and returns whether it has changed a row.
  Task<absl::StatusOr<bool>> Run(Frame* frame, std::string text) {
    CO_ASSIGN_OR_RETURN(const int64_t changed, co_await Count(frame, std::move(text)));
    co_return changed > 0;
  }

  // The same, but it returns the number of those rows.
  Task<absl::StatusOr<int64_t>> Count(Frame* frame, std::string text) {
    CO_ASSIGN_OR_RETURN(const auto parsed, co_await ParseText(frame, std::move(text)));
    BoundStatement bound = BoundStatement::Of(parsed->front());
    bound.types = std::move(types_);
    bound.parameters = std::move(values_);
    Frame quiet(frame, &bound, frame->transaction());
    quiet.SuppressStatementTriggers();
    CO_ASSIGN_OR_RETURN(const std::unique_ptr<QueryRun> run,
                        co_await QueryRun::Open(&quiet, &bound));
    // Without RETURNING, the first batch is the last.
    CO_RETURN_IF_ERROR((co_await run->Next()).status());
    co_return static_cast<int64_t>(run->rows_changed());
  }

 private:
  std::vector<Type> types_;
  Row values_;
};

RowChanges::RowChanges(std::shared_ptr<const SourceTable> source, const Table& table)
    : source_(std::move(source)),
      table_(table.id),
      name_(QuoteTable(source_->name)),
      own_rows_(WithoutChildren(table) + name_),
      key_(LocalKeyIn(*source_, table)) {
  for (const std::string& name : source_->columns) {
    const Column& column = table.columns[*table.FindColumn(name)];
    if (!column.generated()) written_.push_back(targets_.size());
    targets_.push_back(
        {QuoteName(name), column.type, column.identity == Column::Identity::kAlways});
  }
  for (const Column& column : table.columns) {
    if (!column.hidden && !column.generated() &&
        std::ranges::count(source_->columns, column.name) == 0) {
      others_.push_back(QuoteName(column.name));
    }
  }
  key_is_unique_ = !key_.empty();
  // No UPDATE may set a column that is GENERATED ALWAYS AS IDENTITY.
  changes_sets_ = key_is_unique_ && std::ranges::all_of(written_, [this](size_t i) {
                    return !targets_[i].always_identity || std::ranges::count(key_, i) > 0;
                  });
  if (key_is_unique_) return;
  key_ = source_->identity;
  key_is_incomplete_ = LacksGeneratedPartOfKey(*source_, table);
}

absl::StatusOr<Tuple> RowChanges::TakeTuple(MessageFields* fields, const FormatOptions& format,
                                            std::string* key) const {
  if (fields->Number(2) != targets_.size()) return UnexpectedMessage();
  Tuple tuple;
  tuple.reserve(targets_.size());
  key->clear();
  for (const Target& target : targets_) {
    const bool is_key = changes_sets_ && std::ranges::count(key_, tuple.size()) > 0;
    std::optional<Datum>& value = tuple.emplace_back();
    const char form = fields->Letter();
    if (is_key) *key += form;
    if (form == 'n') value.emplace();
    if (form == 'n' || form == 'u') continue;
    const absl::string_view bytes = fields->Bytes(fields->Number(4));
    if (!fields->ok() || (form != 't' && form != 'b')) return UnexpectedMessage();
    if (is_key) absl::StrAppend(key, bytes.size(), ":", bytes);
    if (form == 't') RETURN_IF_ERROR(CheckText(bytes));
    ASSIGN_OR_RETURN(Datum read, form == 't' ? FromText(target.type, bytes, format)
                                             : FromBinary(target.type, bytes));
    ASSIGN_OR_RETURN(value, ApplyModifier(target.type, std::move(read), /*cut=*/false));
  }
  return tuple;
}

Task<absl::StatusOr<int64_t>> RowChanges::RunWithValues(Frame* frame, std::string before,
                                                        std::vector<Tuple> rows,
                                                        std::vector<size_t> columns,
                                                        std::string after) const {
  const size_t rows_max = std::max<size_t>(kValuesPerStatementMax / columns.size(), 1);
  int64_t changed = 0;
  for (size_t next = 0; next < rows.size();) {
    // The number of rows is a power of two, so that few different plans are cached.
    const size_t count = std::bit_floor(std::min(rows.size() - next, rows_max));
    Statement statement;
    std::string text = before + "VALUES ";
    for (size_t row = 0; row < count; ++row, ++next) {
      const char* separator = row > 0 ? ",(" : "(";
      for (const size_t i : columns) {
        if (!rows[next][i]) {
          co_return SqlError(sqlstate::kDataException,
                             "the publisher has not sent the value of column " + targets_[i].name);
        }
        absl::StrAppend(&text, std::exchange(separator, ","),
                        statement.Parameter(targets_[i], *std::move(rows[next][i])));
      }
      text += ")";
    }
    CO_ASSIGN_OR_RETURN(const int64_t more, co_await statement.Count(frame, text + after));
    changed += more;
  }
  co_return changed;
}

Task<absl::Status> RowChanges::Insert(Frame* frame, std::vector<Tuple> rows) const {
  if (written_.empty()) {
    for (size_t i = 0; i < rows.size(); ++i) {
      Statement statement;
      CO_RETURN_IF_ERROR(
          (co_await statement.Run(frame, "INSERT INTO " + name_ + " DEFAULT VALUES")).status());
    }
    co_return absl::OkStatus();
  }
  const std::string columns = absl::StrJoin(
      written_, ",", [this](std::string* out, size_t i) { *out += targets_[i].name; });
  std::string head =
      absl::StrCat("INSERT INTO ", name_, " (", columns, ") OVERRIDING SYSTEM VALUE ");
  co_return (co_await RunWithValues(frame, std::move(head), std::move(rows), written_, ""))
      .status();
}

std::string RowChanges::JoinByKey() const {
  std::string text = ") v WHERE ";
  for (size_t i = 0; i < key_.size(); ++i)
    absl::StrAppend(&text, i > 0 ? " AND t." : "t.", targets_[key_[i]].name, " = v.column", i + 1);
  return text;
}

Task<absl::StatusOr<int64_t>> RowChanges::UpdateAll(Frame* frame, std::vector<Tuple> rows) const {
  std::vector<size_t> columns = key_;
  std::vector<std::string> assignments;
  for (const size_t i : written_) {
    if (!rows.front()[i] || std::ranges::count(key_, i) > 0) continue;
    columns.push_back(i);
    assignments.push_back(absl::StrCat(targets_[i].name, " = v.column", columns.size()));
  }
  if (assignments.empty()) co_return 0;
  const int64_t wanted = std::ssize(rows);
  std::string head =
      absl::StrCat("UPDATE ", own_rows_, " t SET ", absl::StrJoin(assignments, ", "), " FROM (");
  CO_ASSIGN_OR_RETURN(const int64_t changed,
                      co_await RunWithValues(frame, std::move(head), std::move(rows),
                                             std::move(columns), JoinByKey()));
  co_return wanted - changed;
}

Task<absl::StatusOr<int64_t>> RowChanges::DeleteAll(Frame* frame, std::vector<Tuple> rows) const {
  if (rows.empty()) co_return 0;
  const int64_t wanted = std::ssize(rows);
  CO_ASSIGN_OR_RETURN(const int64_t changed,
                      co_await RunWithValues(frame, "DELETE FROM " + own_rows_ + " t USING (",
                                             std::move(rows), key_, JoinByKey()));
  co_return wanted - changed;
}

absl::StatusOr<std::string> RowChanges::Locate(const Tuple& old, Statement* statement) const {
  if (key_is_incomplete_) {
    return SqlError({.sqlstate = sqlstate::kNotInPrerequisiteState,
                     .message = absl::StrCat(
                         "the publisher has not sent the generated columns of the key of ", name_),
                     .hint = "Give the published table REPLICA IDENTITY FULL, and copy it again."});
  }
  if (key_.empty() && !targets_.empty()) {
    return SqlError(sqlstate::kNotInPrerequisiteState,
                    absl::StrCat("the published table ", name_, " has no replica identity"));
  }
  std::vector<std::string> tests;
  std::vector<std::string> same_texts;
  for (const size_t i : key_) {
    const Target& target = targets_[i];
    if (!old[i]) return UnexpectedMessage();
    if (old[i]->is_null()) {
      // Unlike IS NULL, this is false for a composite value whose fields are null.
      tests.push_back(absl::StrCat("pg_catalog.num_nulls(", target.name, ") = 1"));
      continue;
    }
    const std::string value = statement->Parameter(target, *old[i]);
    // No user's cast can change the text of a row.
    same_texts.push_back(absl::StrCat("ROW(", target.name, ")::pg_catalog.text = ROW(", value,
                                      ")::pg_catalog.text"));
    tests.push_back(IsComparable(target.type) ? absl::StrCat(target.name, " = ", value)
                                              : same_texts.back());
  }
  std::string condition = tests.empty() ? "true" : absl::StrJoin(tests, " AND ");
  if (key_is_unique_) return condition;
  const std::string rows = absl::StrCat("(SELECT ctid FROM ", own_rows_, " WHERE ", condition);
  // Equal values may differ, as 1.0 and 1.00 do, so a row with the very same ones is preferred.
  same_texts.insert(same_texts.begin(), rows);
  return absl::StrCat(condition, " AND ctid = COALESCE(", absl::StrJoin(same_texts, " AND "),
                      " LIMIT 1), ", rows, " LIMIT 1))");
}

Task<absl::StatusOr<bool>> RowChanges::Update(Frame* frame, const Tuple* old,
                                              const Tuple* now) const {
  Statement statement;
  CO_ASSIGN_OR_RETURN(std::string condition, Locate(*old, &statement));
  std::vector<std::string> assignments;
  bool has_identity = false;
  for (const size_t i : written_) {
    // Without an old row, the identity has not changed.
    if (!(*now)[i] || (old == now && std::ranges::count(source_->identity, i) > 0)) continue;
    std::string equation =
        absl::StrCat(targets_[i].name, " = ", statement.Parameter(targets_[i], *(*now)[i]));
    if (targets_[i].always_identity) {
      has_identity = true;
      absl::StrAppend(&condition, " AND ", equation);
    } else {
      assignments.push_back(std::move(equation));
    }
  }
  if (assignments.empty() && !has_identity) co_return true;
  if (assignments.empty()) co_return co_await Replace(frame, old, now);
  CO_ASSIGN_OR_RETURN(const bool found,
                      co_await statement.Run(frame, absl::StrCat("UPDATE ", own_rows_, " SET ",
                                                                 absl::StrJoin(assignments, ", "),
                                                                 " WHERE ", condition)));
  if (found || !has_identity) co_return found;
  co_return co_await Replace(frame, old, now);
}

Task<absl::StatusOr<bool>> RowChanges::Replace(Frame* frame, const Tuple* old,
                                               const Tuple* now) const {
  Statement statement;
  CO_ASSIGN_OR_RETURN(const std::string condition, Locate(*old, &statement));
  std::vector<std::string> columns = others_;
  std::vector<std::string> values = others_;
  for (const size_t i : written_) {
    columns.push_back(targets_[i].name);
    values.push_back((*now)[i] ? statement.Parameter(targets_[i], *(*now)[i]) : targets_[i].name);
  }
  co_return co_await statement.Run(
      frame,
      absl::StrCat("WITH gone AS (DELETE FROM ", own_rows_, " WHERE ", condition,
                   " RETURNING *) INSERT INTO ", name_, " (", absl::StrJoin(columns, ", "),
                   ") OVERRIDING SYSTEM VALUE SELECT ", absl::StrJoin(values, ", "), " FROM gone"));
}

Task<absl::StatusOr<bool>> RowChanges::Delete(Frame* frame, const Tuple* old) const {
  Statement statement;
  CO_ASSIGN_OR_RETURN(const std::string condition, Locate(*old, &statement));
  co_return co_await statement.Run(frame,
                                   absl::StrCat("DELETE FROM ", own_rows_, " WHERE ", condition));
}

}  // namespace sql::subscriptions
