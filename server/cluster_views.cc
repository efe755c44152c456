#include "server/cluster_views.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/strip.h"
#include "cluster/calls.h"
#include "runtime/deadline.h"
#include "runtime/executor.h"
#include "runtime/format.h"
#include "runtime/sleep.h"
#include "runtime/status_macros.h"
#include "runtime/when.h"
#include "runtime/world.h"
#include "server/transaction_rows.h"
#include "sql/catalog/catalog.h"
#include "sql/catalog/system_views.h"
#include "sql/rows/key_names.h"
#include "sql/types/error.h"
#include "sql/types/format.h"
#include "truetime/fixed_source.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::Duration;
using runtime::NodeId;
using runtime::Task;
using sql::Datum;
using sql::Row;
using namespace std::chrono_literals;

namespace {

constexpr Duration kCallTimeout = 1s;

// The largest epsilon that can be set, and how long to wait for it to take effect. An interval
// narrows only gradually, because its bounds never move back (TT-MONOTONE).
constexpr Duration kEpsilonMax = 200ms;
constexpr Duration kSettles = 2s;

}  // namespace

ClusterViews::ClusterViews(runtime::World* world, truetime::TrueTime* truetime,
                           cluster::ShardDirectory* directory, shardmaster::ShardMaster* master,
                           NodeViews* own, bool experiments)
    : world_(*world),
      truetime_(*truetime),
      directory_(*directory),
      own_(*own),
      shard_views_(world, directory, master),
      shard_functions_(master),
      experiments_(experiments) {
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(runtime::Serve<wire::ShowRequest, wire::ShowReply>(
      &world_.network(), cluster::kShow, loop,
      [this](NodeId, wire::ShowRequest request) { return AnswerShow(std::move(request)); }));
  answering_.push_back(runtime::Serve<wire::SetEpsilonRequest, wire::SetEpsilonReply>(
      &world_.network(), cluster::kSetEpsilon, loop,
      [this](NodeId, wire::SetEpsilonRequest request) {
        return AnswerSetEpsilon(std::move(request));
      }));
}

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Read(const sql::Table* view,
                                                          const sql::SessionFacts* session) {
  if (ShardViews::Has(view->name)) co_return co_await shard_views_.Read(view->name, session);
  CO_ASSIGN_OR_RETURN(Rows rows, co_await OfAllNodes(view));
  if (view->name == "transactions") {
    CO_ASSIGN_OR_RETURN(const Rows sessions,
                        co_await OfAllNodes(sql::FindSystemView("isochron", "sessions")));
    co_return MergeTransactions(rows, sessions);
  }
  if (const std::optional<size_t> key = view->FindColumn("key")) {
    for (Row& row : rows) row[*key] = Datum(sql::NameKeysIn(session->catalog(), row[*key].text()));
  }
  co_return rows;
}

// --- Per-node views ---

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::OfNode(NodeId node, const sql::Table* view) {
  wire::ShowRequest request;
  request.set_view(view->name);
  CO_ASSIGN_OR_RETURN(const wire::ShowReply reply,
                      co_await runtime::Call(&world_.network(), cluster::kShow, node,
                                             std::move(request), kCallTimeout));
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
  for (const Row& row : own_.Show(request.view())) {
    wire::ShowReply::Row* const out = reply.add_rows();
    for (size_t i = 0; i < row.size(); ++i) {
      wire::ShowReply::Value* const value = out->add_values();
      if (!row[i].is_null()) value->set_text(sql::ToText(view->columns[i].type, row[i], {}));
    }
  }
  co_return reply;
}

// --- Functions ---

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::Call(std::string function, Row arguments,
                                                          const sql::SessionFacts* session) {
  std::vector<std::string> texts;
  for (const Datum& argument : arguments) {
    if (argument.is_null()) co_return Rows{{Datum()}};
    texts.push_back(argument.text());
  }
  const std::string name(absl::StripPrefix(function, "isochron."));
  if (name == "set_epsilon" && texts.size() == 2) {
    co_return co_await CallSetEpsilon(texts[0], texts[1]);
  }
  const std::optional<absl::StatusOr<std::vector<std::string>>> lines =
      co_await shard_functions_.Call(name, texts, session);
  if (!lines) {
    co_return sql::SqlError(
        {.sqlstate = sql::sqlstate::kUndefinedFunction,
         .message = absl::StrCat("function ", function, " with ", texts.size(),
                                 " arguments does not exist"),
         .hint = absl::StrCat("There are ", shardmaster::ShardFunctions::Usage(),
                              " and isochron.set_epsilon(node, '7ms').")});
  }
  CO_RETURN_IF_ERROR(lines->status());
  Rows rows;
  for (const std::string& line : **lines) rows.push_back({Datum(line)});
  co_return rows;
}

// --- Experiments ---

Task<absl::StatusOr<std::vector<Row>>> ClusterViews::CallSetEpsilon(std::string node,
                                                                    std::string length) {
  CO_ASSIGN_OR_RETURN(const Datum interval,
                      sql::FromText({.id = sql::TypeId::kInterval}, length, {}));
  const Duration epsilon = std::chrono::microseconds(interval.interval().microseconds);
  if (epsilon < 0ns || epsilon > kEpsilonMax || interval.interval().days != 0 ||
      interval.interval().months != 0) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            absl::StrCat("epsilon is from 0 to ",
                                         runtime::FormatDuration(kEpsilonMax), ", not ", length));
  }
  uint32_t number = 0;
  if (!absl::SimpleAtoi(node, &number)) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            absl::StrCat("a node is a number, not \"", node, "\""));
  }
  CO_RETURN_IF_ERROR(co_await SetEpsilon(NodeId(number), epsilon));
  co_return Rows{{Datum(runtime::FormatDuration(epsilon))}};
}

Task<absl::Status> ClusterViews::SetEpsilon(NodeId node, Duration epsilon) {
  if (!directory_.known().nodes().contains(node)) {
    co_return sql::SqlError(sql::sqlstate::kInvalidParameter,
                            absl::StrCat("there is no node ", node.value()));
  }
  wire::SetEpsilonRequest request;
  request.set_epsilon(epsilon.count());
  const absl::Status set = (co_await runtime::Call(&world_.network(), cluster::kSetEpsilon, node,
                                                   std::move(request), kSettles + kCallTimeout))
                               .status();
  if (absl::IsPermissionDenied(set)) {
    co_return sql::SqlError({.sqlstate = sql::sqlstate::kInsufficientPrivilege,
                             .message = std::string(set.message()),
                             .hint = "Start the cluster with --experiments."});
  }
  co_return set;
}

Task<absl::StatusOr<wire::SetEpsilonReply>> ClusterViews::AnswerSetEpsilon(
    wire::SetEpsilonRequest request) {
  if (!experiments_) {
    co_return absl::PermissionDeniedError(absl::StrCat("the clock of node ", world_.node().value(),
                                                       " cannot be changed without --experiments"));
  }
  const Duration epsilon(request.epsilon());
  if (auto* const fixed = dynamic_cast<truetime::FixedSource*>(&truetime_.source())) {
    fixed->SetEpsilon(epsilon);
    truetime_.PollSoon();
  } else {
    truetime_.Inject({.epsilon = epsilon});
  }
  const runtime::MonotonicTime until = runtime::Executor::Current().Now() + kSettles;
  // The wait is bounded: a real time source may be unable to reach the requested epsilon.
  while (runtime::Executor::Current().Now() < until) {
    const Duration now = truetime_.Now().epsilon();
    if (now >= epsilon && now <= epsilon + epsilon / 10 + 1us) break;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(1ms));
  }
  co_return wire::SetEpsilonReply();
}

}  // namespace server
