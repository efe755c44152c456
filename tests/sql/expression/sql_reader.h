// SqlReader: a small expression parser for the tests of this layer, which lies below the binder.
//
// It supports literals, type 'literal', casts, calls, operators with PostgreSQL's precedence,
// arrays, IN, IS NULL, ANY, ALL and $1.
#ifndef TESTS_SQL_EXPRESSION_SQL_READER_H_
#define TESTS_SQL_EXPRESSION_SQL_READER_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/expression/evaluate.h"
#include "sql/engine/expression/expression.h"
#include "sql/engine/expression/function.h"

namespace sql {

// Parses `text` and binds it with `resolver`. CHECKs that the syntax is supported.
absl::StatusOr<ExpressionPtr> ReadSql(absl::string_view text, Resolver* resolver);

// A session at 2024-02-29 12:34:56.789 UTC, in a database with the table
//   accounts (id bigint primary key, owner text, balance numeric check (balance >= 0)),
// which has an index by_owner (owner desc) include (balance).
class TestSession : public SessionFacts {
 public:
  TestSession();
  ~TestSession() override;

  const FormatOptions& format() const override { return format_; }
  int64_t transaction_start() const override { return kNow; }
  int64_t statement_start() const override { return kNow; }
  int64_t clock() const override { return kNow; }
  runtime::Random& random() const override;
  const std::string& user() const override { return user_; }
  const std::string& database() const override { return database_; }
  int32_t process_id() const override { return 42; }
  int64_t NewRowId() const override { return ++row_id_; }
  std::optional<std::string> Setting(absl::string_view name) const override;
  const Catalog& catalog() const override { return catalog_; }

  void set_zone(const TimeZone* zone) { format_.time_zone = zone; }

 private:
  static constexpr int64_t kNow = 762'525'296'789'000;

  FormatOptions format_{.now = kNow};
  const std::string user_ = "ada";
  const std::string database_ = "bank";
  const std::unique_ptr<runtime::Random> random_;
  const Catalog catalog_;
  mutable int64_t row_id_ = 0;
};

// Returns the output of SELECT `text`: "NULL" for null, and "22012: division by zero" or similar
// for an error.
std::string Answer(absl::string_view text, const TestSession& session);
std::string Answer(absl::string_view text);

}  // namespace sql

#endif  // TESTS_SQL_EXPRESSION_SQL_READER_H_
