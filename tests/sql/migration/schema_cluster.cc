#include "tests/sql/migration/schema_cluster.h"

#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/str_replace.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/assembly/assembly.h"
#include "sql/engine/catalog/key_space.h"
#include "sql/engine/exec/scan/scan_program.h"
#include "tests/sql/session/sql_cluster.h"

namespace sql {

using runtime::Task;

namespace {

std::string Shown(const absl::Status& error) {
  const ErrorReport report = ReportOf(error);
  return absl::StrCat(report.sqlstate, " ", report.message,
                      report.detail.empty() ? "" : absl::StrCat(" / ", report.detail));
}

std::string Shown(const Client::Result& result) {
  if (!result.columns.empty()) {
    return absl::StrReplaceAll(absl::StrJoin(result.rows, "; "), {{"|", " "}, {"NULL", "null"}});
  }
  const std::string last_word = result.tag.substr(result.tag.rfind(' ') + 1);
  return absl::ascii_isdigit(static_cast<unsigned char>(last_word[0])) ? "(" + last_word + ")"
                                                                       : result.tag;
}

Task<bool> Open(CatalogCluster* nodes, int node, TableShards* shards,
                std::weak_ptr<Database>* database) {
  auto made = std::make_shared<Database>(
      &nodes->cluster().world(node), nodes->truetime(node), nodes->gateway(node), nullptr,
      AssembleServices(), DatabaseOptions{.table_shards = shards, .spread_tables = true});
  *database = made;
  nodes->cluster().program(node)->scope().Spawn(
      txn::BeOwner(std::make_unique<std::shared_ptr<Database>>(made)));
  co_return true;
}

Task<bool> Close(std::shared_ptr<Database> database) {
  co_await database->Close();
  co_return true;
}

txn::TransactionClusterOptions SqlOptions() {
  txn::TransactionClusterOptions options;
  options.shards.programs = &ScanProgram::Read;
  return options;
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

SchemaCluster::SchemaCluster(uint64_t seed, TableShards* shards) : nodes_(seed, SqlOptions()) {
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    CHECK(
        cluster().Await(node, Open(&nodes_, node, shards, &databases_[static_cast<size_t>(node)])));
  }
}

SchemaCluster::~SchemaCluster() {
  for (int node = 1; node <= CatalogCluster::kNodes; ++node) {
    const std::shared_ptr<Database> database = databases_[static_cast<size_t>(node)].lock();
    if (database != nullptr) CHECK(cluster().Await(node, Close(database)));
  }
}

void SchemaCluster::Crash(int node) { nodes_.Crash(node); }

Task<std::string> SchemaCluster::Start(int node, std::string statement) {
  const std::shared_ptr<Database> database = databases_[static_cast<size_t>(node)].lock();
  Session session(database.get(), {.user = "ada"});
  Client client(&session);
  co_await client.Run(std::move(statement));
  if (!client.status().ok()) co_return Shown(client.status());
  std::string shown;
  for (const ErrorReport& notice : session.TakeNotices())
    absl::StrAppend(&shown, notice.message, "; ");
  co_return shown + Shown(client.results().back());
}

std::string SchemaCluster::Run(int node, std::string statement) {
  const std::optional<std::string> result =
      cluster().Await(node, Start(node, std::move(statement)));
  CHECK(result) << "the node went down, or the statement never ended";
  return *result;
}

size_t SchemaCluster::StoredRows() { return nodes_.Must(1, CountRows(nodes_.gateway(1))); }

}  // namespace sql
