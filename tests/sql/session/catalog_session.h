// CatalogSession: parses, plans and runs queries on the system views, without a cluster.
//
// Its catalog corresponds to these statements:
//   create table t (id bigint primary key, name varchar(20) not null default 'x' unique,
//                   amount numeric(10,2) check (amount > 0));
//   create index t_amount on t (amount desc, name) include (id);
//   create table u (a int, b text);
//   grant select on u to public;
#ifndef TESTS_SQL_SESSION_CATALOG_SESSION_H_
#define TESTS_SQL_SESSION_CATALOG_SESSION_H_

#include <memory>
#include <optional>
#include <string>
#include <vector>

#include "runtime/base/random.h"
#include "sql/engine/catalog/catalog.h"
#include "sql/engine/exec/execute.h"
#include "sql/engine/expression/evaluate.h"
#include "tests/runtime/inline_executor.h"

namespace sql {

class CatalogSession final : public SessionFacts {
 public:
  CatalogSession();

  // Returns a query's rows as psql -At prints them, or its error.
  std::vector<std::string> Query(const std::string& text);

  // --- SessionFacts ---
  const FormatOptions& format() const override { return format_; }
  int64_t transaction_start() const override { return 0; }
  int64_t statement_start() const override { return 0; }
  int64_t clock() const override { return 0; }
  runtime::Random& random() const override { return random_; }
  const std::string& user() const override { return user_; }
  const std::string& database() const override { return database_; }
  int32_t process_id() const override { return 1; }
  int64_t NewRowId() const override { return random_.Uniform(1, INT64_MAX); }
  std::optional<std::string> Setting(absl::string_view name) const override;
  const Catalog& catalog() const override { return *catalog_; }
  runtime::Task<absl::StatusOr<std::vector<Row>>> ReadView(
      const ViewRequest* request) const override;

 private:
  runtime::InlineExecutor executor_;
  const FormatOptions format_ = {};
  mutable runtime::Random random_{1};
  const std::string user_ = "ada";
  const std::string database_ = "bank";
  const std::shared_ptr<const Catalog> catalog_;
};

}  // namespace sql

#endif  // TESTS_SQL_SESSION_CATALOG_SESSION_H_
