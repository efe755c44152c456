#include "tests/sql/schema/sql_cluster.h"

#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/check.h"
#include "runtime/status_macros.h"
#include "sql/catalog/key_space.h"
#include "sql/exec/execute.h"
#include "sql/plan/planner.h"
#include "sql/syntax/parse.h"
#include "sql/types/format.h"

namespace sql {

using runtime::Task;

namespace {

constexpr int64_t kMicrosecondsTo2000 = 946'684'800'000'000;
constexpr size_t kMemoryMax = 64 << 20;

std::string Shown(const absl::Status& error) {
  const ErrorReport report = ReportOf(error);
  return absl::StrCat(report.sqlstate, " ", report.message,
                      report.detail.empty() ? "" : absl::StrCat(" / ", report.detail));
}

Task<absl::Status> RunPlan(txn::Transaction* transaction, const PlannedStatement* planned,
                           const CatalogLease* lease, const SessionFacts* session,
                           std::vector<std::string>* lines) {
  lines->clear();
  transaction->CommitBy(lease->through);
  TransactionRows rows(transaction);
  MemoryBudget memory(kMemoryMax);
  ExecutionContext context = {.rows = &rows, .session = session, .memory = &memory};
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Cursor> cursor, Open(*planned, &context));
  for (;;) {
    CO_ASSIGN_OR_RETURN(const Batch batch, co_await cursor->Next());
    if (batch.empty()) break;
    for (const Row& row : batch) {
      std::vector<std::string> values;
      for (size_t i = 0; i < row.size(); ++i) {
        values.push_back(row[i].is_null() ? "null"
                                          : ToText(planned->plan->output[i].type, row[i], {}));
      }
      lines->push_back(absl::StrJoin(values, " "));
    }
  }
  if (context.rows_changed > 0) lines->push_back(absl::StrCat("(", context.rows_changed, ")"));
  co_return absl::OkStatus();
}

// Plans the statement again for each attempt, because the catalog may have changed.
Task<absl::StatusOr<std::string>> RunQuery(const syntax::Statement* statement,
                                           txn::Gateway* gateway, VersionedCatalog* catalogs,
                                           const SessionFacts* session) {
  std::optional<txn::Age> age;
  for (;;) {
    CO_ASSIGN_OR_RETURN(const CatalogLease lease, co_await catalogs->Newest());
    CO_ASSIGN_OR_RETURN(const PlannedStatement planned,
                        PlanStatement(*statement, lease.catalog, {}));
    const std::unique_ptr<txn::Transaction> transaction = gateway->Begin(age);
    age = transaction->age();
    std::vector<std::string> lines;
    absl::Status status = co_await RunPlan(transaction.get(), &planned, &lease, session, &lines);
    if (status.ok()) status = (co_await transaction->Commit()).status();
    if (status.ok()) co_return absl::StrJoin(lines, "; ");
    co_await transaction->Rollback();
    if (!absl::IsAborted(status)) co_return status;
  }
}

Task<absl::StatusOr<std::string>> RunStatement(std::string text, SchemaChanges* schema,
                                               txn::Gateway* gateway, VersionedCatalog* catalogs,
                                               const SessionFacts* session) {
  CO_ASSIGN_OR_RETURN(const std::vector<syntax::Statement> statements, syntax::Parse(text));
  CHECK(statements.size() == 1) << text;
  const syntax::Statement* const statement = &statements.front();
  if (std::holds_alternative<syntax::Select>(statement->node) ||
      std::holds_alternative<syntax::Insert>(statement->node) ||
      std::holds_alternative<syntax::Update>(statement->node) ||
      std::holds_alternative<syntax::Delete>(statement->node)) {
    co_return co_await RunQuery(statement, gateway, catalogs, session);
  }
  CO_ASSIGN_OR_RETURN(const SchemaChanges::Result result, co_await schema->Run(statement, session));
  std::string shown;
  for (const ErrorReport& notice : result.notices) absl::StrAppend(&shown, notice.message, "; ");
  co_return shown + result.tag;
}

Task<bool> Open(SqlCluster* sql, int node, TableShards* shards, SchemaChanges** schema) {
  CatalogCluster& nodes = sql->nodes();
  auto made = std::make_unique<SchemaChanges>(nodes.gateway(node), nodes.truetime(node),
                                              nodes.catalog(node), shards);
  *schema = made.get();
  sql->cluster().program(node)->scope().Spawn(txn::BeOwner(std::move(made)));
  co_return true;
}

Task<bool> Close(SchemaChanges* schema) {
  co_await schema->Close();
  co_return true;
}

Task<absl::StatusOr<size_t>> CountRows(txn::Gateway* gateway) {
  const std::unique_ptr<txn::ReadOnly> reads = gateway->BeginReadOnly({});
  txn::ScanQuery query{.range = {TableRange(TableId(1)).start, ""}};
  size_t rows = 0;
  for (;;) {
    CO_ASSIGN_OR_RETURN(const txn::ScanPage page, co_await reads->Scan(query));
    rows += page.rows.size();
    if (!page.rest) co_return rows;
    query.range = *page.rest;
  }
}

}  // namespace

int64_t NodeSession::clock() const {
  return program_.truetime().Now().middle().nanoseconds() / 1000 - kMicrosecondsTo2000;
}

SqlCluster::SqlCluster(uint64_t seed, TableShards* shards) : nodes_(seed) {
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    const auto i = static_cast<size_t>(node);
    sessions_[i] = std::make_unique<NodeSession>(node, cluster().program(node));
    CHECK(cluster().Await(node, Open(this, node, shards, &schemas_[i])));
  }
}

SqlCluster::~SqlCluster() {
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    if (schema(node) != nullptr) CHECK(cluster().Await(node, Close(schema(node))));
  }
}

void SqlCluster::Crash(int node) {
  nodes_.Crash(node);
  schemas_[static_cast<size_t>(node)] = nullptr;
}

Task<std::string> SqlCluster::Start(int node, std::string statement) {
  const absl::StatusOr<std::string> result =
      co_await RunStatement(std::move(statement), schema(node), nodes_.gateway(node),
                            nodes_.catalog(node), session(node));
  co_return result.ok() ? *result : Shown(result.status());
}

std::string SqlCluster::Run(int node, std::string statement) {
  const std::optional<std::string> result =
      cluster().Await(node, Start(node, std::move(statement)));
  CHECK(result) << "the node went down, or the statement never ended";
  return *result;
}

size_t SqlCluster::StoredRows() { return nodes_.Must(1, CountRows(nodes_.gateway(1))); }

}  // namespace sql
