#include "server/monitor/session_calls.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <nlohmann/json.hpp>
#include <tuple>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_join.h"
#include "runtime/base/json_text.h"
#include "runtime/base/status_macros.h"
#include "runtime/levels/cluster_level.h"
#include "runtime/tasks/run_on.h"
#include "runtime/tasks/when.h"
#include "runtime/world/blocking.h"
#include "runtime/world/clocks.h"
#include "runtime/world/rpc.h"
#include "server/features.h"
#include "server/monitor/statements_reply.h"
#include "server/off_loop.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/plan/explain/explain.h"
#include "sql/engine/syntax/scanning/secret_text.h"
#include "sql/engine/types/internal_error.h"

namespace server {

namespace wire = ::isochron::server;

using runtime::NodeId;
using runtime::Task;

namespace {

constexpr runtime::Method<wire::StatementsRequest, wire::StatementsReply> kReadStatements{
    "/isochron.server.Node/Statements"};
constexpr runtime::Method<wire::SignalRequest, wire::SignalReply> kSignalSession{
    "/isochron.server.Node/Signal"};
constexpr runtime::Method<wire::UsageRequest, wire::UsageReply> kReadUsage{
    "/isochron.server.Node/Usage"};
constexpr runtime::Duration kSessionCallTimeout = std::chrono::seconds(3);

// The members are the columns of isochron.timeline.
std::string TimelineAsJson(const std::vector<txn::TimelineStep>& steps) {
  using Milliseconds = std::chrono::duration<double, std::milli>;
  nlohmann::ordered_json all = nlohmann::ordered_json::array();
  for (const txn::TimelineStep& step : steps) {
    all.push_back({{"step", txn::StepName(step.kind)},
                   {"shard", nullptr},
                   {"began_ms", Milliseconds(step.begin).count()},
                   {"lasted_ms", Milliseconds(step.length).count()},
                   {"beside", step.beside()},
                   {"detail", step.detail}});
    if (step.group.value() != 0) all.back()["shard"] = step.group.value();
  }
  return runtime::JsonText(all);
}

void EncodeKind(const sql::FingerprintCounts& kind, bool details, wire::StatementFigures* out) {
  out->set_query(kind.query);
  out->set_calls(kind.calls);
  out->set_errors(kind.errors);
  out->set_retries(kind.retries);
  out->set_rows(kind.rows);
  out->set_total_ms(kind.total_ms);
  out->set_sum_of_squares(kind.sum_of_squares);
  out->set_min_ms(kind.min_ms);
  out->set_max_ms(kind.max_ms);
  out->mutable_buckets()->Add(kind.buckets.begin(), kind.buckets.end());
  out->set_last_call(kind.last_call.nanoseconds());
  out->mutable_shape()->Add(kind.shape.begin(), kind.shape.end());
  out->set_rollbacks(kind.rollbacks);
  out->set_commit_ms(kind.commit_ms);
  if (details && kind.timeline != nullptr) out->set_timeline(TimelineAsJson(*kind.timeline));
  if (kind.plan == nullptr) return;
  for (const sql::TableId table : kind.plan->relations) out->add_tables(table.value());
  // A plan shows constants. Those of a bare call, such as that of a backup, may be secrets.
  if (!details || kind.plan->relations.empty() ||
      absl::StrContains(absl::AsciiStrToLower(kind.query), "password")) {
    return;
  }
  const absl::Status explained = sql::Guarded([&] {
    out->set_plan(sql::syntax::WithoutSecrets(absl::StrJoin(sql::Explain(*kind.plan), "\n")));
  });
  if (!explained.ok()) out->clear_plan();
}

bool ResetsAll(const wire::StatementsRequest& request) {
  return request.reset() && request.fingerprints().empty() && !request.has_database() &&
         !request.has_user();
}

// Runs on the loop of `database`.
Task<wire::StatementsReply> StatementsOfLoop(sql::Database* database,
                                             wire::StatementsRequest request) {
  const auto matches = [&request](const sql::CountedKinds::Key& key) {
    const auto& [fingerprint, in, user] = key;
    const auto& wanted = request.fingerprints();
    return (wanted.empty() || std::count(wanted.begin(), wanted.end(), fingerprint) > 0) &&
           (!request.has_database() || request.database() == in.value()) &&
           (!request.has_user() || request.user() == user);
  };
  sql::StatementCounts& all = database->core().counts();
  for (sql::CountedKinds* const kinds : {&all.statements(), &all.transactions()}) {
    if (request.reset()) kinds->Reset(matches);
    if (ResetsAll(request)) kinds->ResetEvictions();
  }
  const sql::CountedKinds& counts = request.transactions() ? all.transactions() : all.statements();
  wire::StatementsReply reply;
  reply.set_transactions(request.transactions());
  reply.set_evictions(counts.evictions());
  for (const auto& [key, kind] : counts.kinds()) {
    if (!matches(key) || kind->calls + kind->errors == 0) continue;
    wire::StatementFigures* const out = reply.add_statements();
    out->set_fingerprint(std::get<0>(key));
    out->set_database(std::get<1>(key).value());
    out->set_user(std::get<2>(key));
    EncodeKind(*kind, request.details(), out);
  }
  co_return reply;
}

void AddStatement(wire::StatementFigures other, wire::StatementFigures* sum) {
  if (other.last_call() > sum->last_call()) sum->Swap(&other);
  if (sum->plan().empty()) sum->set_plan(other.plan());
  if (sum->tables().empty()) *sum->mutable_tables() = other.tables();
  if (sum->timeline().empty()) sum->set_timeline(other.timeline());
  if (other.calls() > 0 && (sum->calls() == 0 || other.min_ms() < sum->min_ms()))
    sum->set_min_ms(other.min_ms());
  sum->set_max_ms(std::max(sum->max_ms(), other.max_ms()));
  sum->set_calls(sum->calls() + other.calls());
  sum->set_errors(sum->errors() + other.errors());
  sum->set_retries(sum->retries() + other.retries());
  sum->set_rollbacks(sum->rollbacks() + other.rollbacks());
  sum->set_commit_ms(sum->commit_ms() + other.commit_ms());
  sum->set_rows(sum->rows() + other.rows());
  sum->set_total_ms(sum->total_ms() + other.total_ms());
  sum->set_sum_of_squares(sum->sum_of_squares() + other.sum_of_squares());
  for (int i = 0; i < std::min(sum->buckets_size(), other.buckets_size()); ++i)
    sum->set_buckets(i, sum->buckets(i) + other.buckets(i));
}

std::string EncodeUsage(const sql::UsageReport& report) {
  wire::UsageReply reply;
  for (const auto& [key, usage] : report.counts) {
    wire::UsageReply::Entry& entry = *reply.add_entries();
    entry.set_database(key.database);
    entry.set_table(key.table);
    entry.set_index(key.index);
    entry.mutable_counts()->Add(usage.counts.begin(), usage.counts.end());
  }
  for (const auto& [database, at] : report.resets) {
    wire::UsageReply::Reset& reset = *reply.add_resets();
    reset.set_database(database);
    reset.set_at(at.nanoseconds());
  }
  return reply.SerializeAsString();
}

EncodedReply AnswerUsage(runtime::World* world, sql::NodeShared* node, wire::UsageRequest asked) {
  if (asked.kind() > static_cast<uint32_t>(sql::UsageRequest::Kind::kReset))
    co_return absl::InvalidArgumentError("unknown kind of request");
  sql::UsageReport report =
      co_await node->AskForUsage({.kind = static_cast<sql::UsageRequest::Kind>(asked.kind()),
                                  .database = asked.database(),
                                  .relation = asked.relation(),
                                  .now = runtime::Timestamp(asked.now())});
  const size_t count = report.counts.size();
  co_return co_await OffLoop(world, count, std::bind_front(&EncodeUsage, std::move(report)));
}

sql::UsageReport DecodeUsage(const wire::UsageReply& reply) {
  sql::UsageReport report;
  for (const wire::UsageReply::Entry& entry : reply.entries()) {
    auto& counts = report.counts[{entry.database(), entry.table(), entry.index()}].counts;
    std::copy_n(entry.counts().begin(),
                std::min(counts.size(), static_cast<size_t>(entry.counts_size())), counts.begin());
  }
  for (const wire::UsageReply::Reset& reset : reply.resets())
    report.resets[reset.database()] = runtime::Timestamp(reset.at());
  return report;
}

}  // namespace

wire::StatementsReply SumOfStatements(std::vector<wire::StatementsReply> parts) {
  wire::StatementsReply sum;
  std::map<std::tuple<int64_t, uint64_t, std::string>, wire::StatementFigures*> known;
  for (wire::StatementsReply& part : parts) {
    sum.set_evictions(sum.evictions() + part.evictions());
    sum.set_since(std::max(sum.since(), part.since()));
    sum.set_transactions(part.transactions());
    for (wire::StatementFigures& one : *part.mutable_statements()) {
      wire::StatementFigures*& same = known[{one.fingerprint(), one.database(), one.user()}];
      if (same != nullptr) {
        AddStatement(std::move(one), same);
      } else {
        same = sum.add_statements();
        *same = std::move(one);
      }
    }
  }
  return sum;
}

void SessionCalls::Start(std::vector<sql::Database*> databases) {
  databases_ = std::move(databases);
  counted_since_ = databases_.front()->core().shared().started();
  runtime::Executor* const loop = &runtime::Executor::Current();
  answering_.push_back(
      ServeRows(&world_, kReadStatements, std::bind_front(&SessionCalls::AnswerStatements, this)));
  answering_.push_back(runtime::Serve<SignalRequest, SignalReply>(
      &world_.network(), kSignalSession, loop,
      [this](NodeId, SignalRequest request) { return AnswerSignal(std::move(request)); }));
  answering_.push_back(ServeRows(&world_, kReadUsage, [this](wire::UsageRequest request) {
    return AnswerUsage(&world_, &databases_.front()->core().shared(), std::move(request));
  }));
}

// --- At the caller's node ---

absl::Status SessionCalls::CheckReach(NodeId node) const {
  if (node == world_.node() || world_.level().Allows(runtime::feature::kMonitorCalls))
    return absl::OkStatus();
  return sql::NotSupported("access to the sessions of other nodes before isochron finalize");
}

Task<absl::StatusOr<wire::StatementsReply>> SessionCalls::AskNode(NodeId node,
                                                                  StatementsRequest request) {
  CO_RETURN_IF_ERROR(CheckReach(node));
  const bool of_transactions = request.transactions();
  auto reply = co_await CallForRows<StatementsReply>(&world_, kReadStatements, node,
                                                     std::move(request), kSessionCallTimeout,
                                                     [](StatementsReply whole) { return whole; });
  if (reply.ok() && reply->transactions() != of_transactions)
    co_return absl::UnimplementedError("its release does not count transactions");
  co_return reply;
}

Task<SessionCalls::Replies> SessionCalls::AskForStatements(StatementsRequest request) {
  Replies replies;
  std::vector<Task<absl::StatusOr<StatementsReply>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) replies.try_emplace(node);
  for (const auto& [node, reply] : replies) asking.push_back(AskNode(node, request));
  auto answers = co_await runtime::WhenAll(std::move(asking));
  for (size_t i = 0; auto& [node, reply] : replies) reply = std::move(answers[i++]);
  co_return replies;
}

Task<absl::StatusOr<wire::SignalReply>> SessionCalls::Signal(NodeId node, SignalRequest request) {
  if (!directory_.known().nodes().contains(node)) co_return SignalReply();
  CO_RETURN_IF_ERROR(CheckReach(node));
  auto reply = co_await runtime::Call(&world_.network(), kSignalSession, node, std::move(request),
                                      kSessionCallTimeout);
  if (reply.ok()) co_return reply;
  co_return sql::SqlError(sql::sqlstate::kCannotConnectNow,
                          absl::StrCat("node ", node.value(), " does not answer"));
}

Task<std::vector<std::string>> SessionCalls::AskOthersForUsage(const sql::UsageRequest* request,
                                                               sql::UsageReport* sum) {
  std::vector<std::string> warnings;
  if (!world_.level().Allows(runtime::feature::kUsageCounts)) co_return warnings;
  wire::UsageRequest asked;
  asked.set_kind(static_cast<uint32_t>(request->kind));
  asked.set_database(request->database);
  asked.set_relation(request->relation);
  asked.set_now(request->now.nanoseconds());
  std::vector<NodeId> others;
  std::vector<Task<absl::StatusOr<sql::UsageReport>>> asking;
  for (const auto& [node, record] : directory_.known().nodes()) {
    if (node == world_.node()) continue;
    others.push_back(node);
    asking.push_back(CallForRows<sql::UsageReport>(&world_, kReadUsage, node, asked,
                                                   kSessionCallTimeout, DecodeUsage));
  }
  const auto replies = co_await runtime::WhenAll(std::move(asking));
  for (size_t i = 0; i < replies.size(); ++i) {
    if (replies[i].ok()) {
      sum->Add(*replies[i]);
    } else {
      warnings.push_back(absl::StrCat("the usage counts of node ", others[i].value(),
                                      " are left out: ", replies[i].status().message()));
    }
  }
  co_return warnings;
}

// --- At the called node ---

EncodedReply SessionCalls::AnswerStatements(StatementsRequest request) {
  if (ResetsAll(request)) counted_since_ = world_.clocks().Realtime();
  // This object may be closed during the waits.
  const runtime::Timestamp since = counted_since_;
  runtime::Blocking* const blocking = &world_.blocking();
  std::vector<Task<StatementsReply>> asking;
  asking.reserve(databases_.size());
  for (sql::Database* const database : databases_)
    asking.push_back(runtime::RunOn(database->loop(), StatementsOfLoop(database, request)));
  std::vector<StatementsReply> parts = co_await runtime::WhenAll(std::move(asking));
  parts.front().set_since(since.nanoseconds());
  co_return co_await runtime::RunBlocking(blocking, [parts = std::move(parts)]() mutable {
    StatementsReply sum = SumOfStatements(std::move(parts));
    KeepCostliestKinds(&sum);
    return sum.SerializeAsString();
  });
}

Task<absl::StatusOr<wire::SignalReply>> SessionCalls::AnswerSignal(SignalRequest request) {
  sql::NodeShared& node = databases_.front()->core().shared();
  SignalReply reply;
  if (request.cancel() || request.terminate()) {
    co_await node.Signal(request.session(), request.terminate() ? sql::SessionSignal::kTerminate
                                                                : sql::SessionSignal::kCancel);
    co_return reply;
  }
  if (const auto session = co_await node.FindSession(request.session()))
    reply.set_user(session->user);
  co_return reply;
}

}  // namespace server
