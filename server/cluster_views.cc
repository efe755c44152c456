#include "server/cluster_views.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "absl/strings/strip.h"
#include "cluster/calls.h"
#include "cluster/finalize.h"
#include "runtime/executor.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"
#include "server/cluster_functions.h"
#include "server/transaction_rows.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/system_views.h"
#include "sql/rows/key_names.h"
#include "sql/types/error.h"
#include "sql/types/format.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using sql::Datum;
using sql::Row;
using namespace std::chrono_literals;

namespace {

constexpr Duration kNodeCallTimeout = 1s;

}  // namespace

ClusterViews::ClusterViews(runtime::World* world, cluster::ShardDirectory* directory,
                           txn::Gateway* gateway, shardmaster::ShardMaster* master, NodeViews* own,
                           Faults* faults)
    : world_(*world),
      directory_(*directory),
      gateway_(*gateway),
      own_(*own),
      shard_views_(world, directory, master),
      shard_functions_(master),
      faults_(*faults) {
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(runtime::Serve<wire::ShowRequest, wire::ShowReply>(
      &world_.network(), cluster::kShow, loop,
      [this](NodeId, wire::ShowRequest request) { return AnswerShow(std::move(request)); }));
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Read(const sql::Table* view,
                                                          const sql::SessionFacts* session) {
  return ReadView(view, &session->catalog());
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::ReadView(const sql::Table* view,
                                                              const sql::Catalog* catalog) {
  if (ShardViews::Has(view->name)) co_return co_await shard_views_.Read(view->name, catalog);
  CO_ASSIGN_OR_RETURN(Rows rows, co_await OfAllNodes(view));
  if (view->name == "transactions") {
    CO_ASSIGN_OR_RETURN(const Rows sessions,
                        co_await OfAllNodes(sql::FindSystemView("isochron", "sessions")));
    co_return MergeTransactions(rows, sessions);
  }
  if (const std::optional<size_t> key = view->FindColumn("key")) {
    for (Row& row : rows) row[*key] = Datum(sql::NameKeysIn(*catalog, row[*key].text()));
  }
  co_return rows;
}

// --- Per-node views ---

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::OfNode(NodeId node, const sql::Table* view) {
  wire::ShowRequest request;
  request.set_view(view->name);
  CO_ASSIGN_OR_RETURN(const wire::ShowReply reply,
                      co_await runtime::Call(&world_.network(), cluster::kShow, node,
                                             std::move(request), kNodeCallTimeout));
  Rows rows;
  for (const wire::ShowReply::Row& in : reply.rows()) {
    Row& row = rows.emplace_back();
    for (int i = 0; i < in.values_size(); ++i) {
      const size_t column = static_cast<size_t>(i);
      if (column >= view->columns.size()) break;
      if (!in.values(i).has_text()) {
        row.emplace_back();
        continue;
      }
      CO_ASSIGN_OR_RETURN(Datum value,
                          sql::FromText(view->columns[column].type, in.values(i).text(), {}));
      row.push_back(std::move(value));
    }
    row.resize(view->columns.size());  // An older release may send fewer columns.
  }
  co_return rows;
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::OfAllNodes(const sql::Table* view) {
  std::vector<Task<absl::StatusOr<Rows>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) {
    asking.push_back(OfNode(node, view));
  }
  Rows all;
  for (absl::StatusOr<Rows>& rows : co_await runtime::WhenAll(std::move(asking))) {
    if (!rows.ok()) continue;
    std::ranges::move(*rows, std::back_inserter(all));
  }
  co_return all;
}

Task<absl::StatusOr<wire::ShowReply>> ClusterViews::AnswerShow(wire::ShowRequest request) {
  const sql::Table* const view = sql::FindSystemView("isochron", request.view());
  if (view == nullptr) {
    co_return absl::NotFoundError(absl::StrCat("there is no view isochron.", request.view()));
  }
  wire::ShowReply reply;
  for (const Row& row : co_await own_.Show(request.view())) {
    wire::ShowReply::Row* const out = reply.add_rows();
    for (size_t i = 0; i < row.size(); ++i) {
      wire::ShowReply::Value* const value = out->add_values();
      if (!row[i].is_null()) value->set_text(sql::ToText(view->columns[i].type, row[i], {}));
    }
  }
  co_return reply;
}

// --- Functions ---

std::vector<std::string> ClusterFunctionUsages() {
  std::vector<std::string> usages = shardmaster::ShardFunctions::Usages();
  usages.insert(usages.end(),
                {"isochron.finalize()", "isochron.set_epsilon(node, '7ms')",
                 "isochron.set_offset(node, '60ms')", "isochron.cut_off(node, '20s')"});
  return usages;
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Call(std::string function, Row arguments,
                                                          const sql::SessionFacts* session) {
  return CallFunction(std::move(function), std::move(arguments), &session->catalog());
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::CallFunction(std::string function,
                                                                  Row arguments,
                                                                  const sql::Catalog* catalog) {
  std::vector<std::string> texts;
  for (const Datum& argument : arguments) {
    if (argument.is_null()) co_return Rows{{Datum()}};
    texts.push_back(argument.text());
  }
  const std::string name(absl::StripPrefix(function, "isochron."));
  if (Faults::Has(name) && texts.size() == 2) {
    CO_ASSIGN_OR_RETURN(std::string result, co_await faults_.Call(name, texts[0], texts[1]));
    co_return Rows{{Datum(std::move(result))}};
  }
  if (name == "finalize" && texts.empty()) {
    CO_ASSIGN_OR_RETURN(std::string result,
                        co_await cluster::Finalize(&world_, &directory_, &gateway_));
    co_return Rows{{Datum(std::move(result))}};
  }
  const std::optional<absl::StatusOr<std::vector<std::string>>> lines =
      co_await shard_functions_.Call(name, texts, catalog);
  if (!lines) {
    co_return sql::SqlError(
        {.sqlstate = sql::sqlstate::kUndefinedFunction,
         .message = absl::StrCat("function ", function, " with ", texts.size(),
                                 " arguments does not exist"),
         .hint = absl::StrCat("There are ", absl::StrJoin(ClusterFunctionUsages(), ", "), ".")});
  }
  CO_RETURN_IF_ERROR(lines->status());
  Rows rows;
  for (const std::string& line : **lines) rows.push_back({Datum(line)});
  co_return rows;
}

}  // namespace server
