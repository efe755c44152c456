#include "sql/engine/frame/forwarding.h"

#include <algorithm>
#include <chrono>
#include <map>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <variant>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/event.h"
#include "runtime/tasks/task_scope.h"
#include "runtime/tasks/when.h"
#include "sql/engine/coordination/held_locks.h"
#include "sql/engine/frame/forward_coding.h"
#include "sql/engine/frame/settings/exact_time.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/migration/commits.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "txn/calls/shard_map.h"

namespace sql {

using runtime::Task;
using runtime::Timestamp;

namespace {

// The call itself has no practical limit. It is given up when its Progress calls stop.
constexpr runtime::Duration kForwardTimeout = std::chrono::hours(24);
constexpr runtime::Duration kGuestSilenceMax = 4 * forward::kProgressEvery;

Task<absl::Status> AwaitNews(runtime::Event* news) { co_return co_await news->Wait(); }

// One statement's way to another node and back.
class Errand {
 public:
  Errand(SessionState* session, const Route::Destination& destination)
      : session_(*session), destination_(destination) {}

  // Returns how the statement ended there, or nullopt if it has had no effect and must run here.
  Task<std::optional<forward::Reply>> Run(const BoundStatement* statement);
  void KeepTimeline(const forward::Reply& reply, bool explains) const;

 private:
  absl::StatusOr<forward::Request> MakeRequest(const BoundStatement& statement);
  Task<void> Call(forward::Request request);
  void Hear(absl::string_view news);
  // Waits until the call has ended, or until the guest is silent. If `results_of` is set, the call
  // must succeed, and the early results of that attempt will do too.
  Task<absl::Status> Await(std::optional<std::string> results_of);
  // Forces the outcome of all attempts. Returns nullopt if none has committed.
  Task<std::optional<forward::Reply>> Conclude();
  Task<forward::Reply> ResultsOfCommit(txn::TransactionId id, Timestamp committed);

  // Whether the guest has said how the statement ended.
  bool answered() const {
    return reply_ && reply_->ok() && !absl::IsUnknown(forward::Decode((*reply_)->error()));
  }
  void Probe(const char* name) const { session_.database.world().experiments().Probe(name); }

  SessionState& session_;
  const Route::Destination destination_;
  const runtime::MonotonicTime began_ = runtime::Now();
  std::vector<txn::TransactionId> ids_;
  std::optional<absl::StatusOr<forward::Reply>> reply_;
  std::map<std::string, forward::Reply> early_results_;  // By the id of their attempt.
  runtime::MonotonicTime heard_at_ = began_;
  runtime::Event news_;
};

forward::Reply ReplyWithError(const absl::Status& error) {
  forward::Reply reply;
  forward::Encode(error, reply.mutable_error());
  return reply;
}

absl::StatusOr<forward::Request> Errand::MakeRequest(const BoundStatement& statement) {
  if (session_.seeded) return absl::FailedPreconditionError("only this node has the seed");
  size_t bytes = std::max(statement.parsed->statement().text.size(), statement.Text().size());
  for (const Datum& value : statement.parameters) bytes += value.bytes();
  if (bytes > forward::kBytesMax) return absl::ResourceExhaustedError("the statement is too large");
  forward::Request request;
  forward::Encode(session_, request.mutable_session());
  forward::Encode(statement, request.mutable_statement());
  forward::Encode(session_, request.mutable_draws());
  for (int i = 0; destination_.writes && i < forward::kAttemptsMax; ++i) {
    ASSIGN_OR_RETURN(ids_.emplace_back(), session_.database.gateway().NewId());
    request.add_ids(forward::EncodeId(ids_.back()));
  }
  request.set_group(destination_.leader.group.value());
  request.set_loop(session_.database.forwarder().loop());
  request.set_wants_timeline(session_.tally.wants_timeline);
  return request;
}

Task<std::optional<forward::Reply>> Errand::Run(const BoundStatement* statement) {
  absl::StatusOr<forward::Request> request = MakeRequest(*statement);
  if (!request.ok()) co_return std::nullopt;
  Forwarder& forwarder = session_.database.forwarder();
  const uint64_t ticket = forwarder.Expect([this](absl::string_view news) { Hear(news); });
  request->set_ticket(ticket);
  if (!ids_.empty()) session_.record.transaction = ids_.front();
  Probe("sql.forwarded");
  // The call outlasts a cancellation, because the statement may commit all the same.
  runtime::TaskScope call(runtime::Executor::Current());
  call.Spawn(Call(*std::move(request)));
  const absl::Status waited = co_await Await(std::nullopt);

  std::optional<forward::Reply> reply;
  if (answered()) {
    reply = **std::move(reply_);
  } else {
    if (waited.ok()) forwarder.NoteSilence(destination_.leader.node);
    reply = co_await runtime::Shielded(Conclude());
    if (!reply && !waited.ok()) reply = ReplyWithError(waited);
  }
  forwarder.Forget(ticket);
  co_await call.Close();
  session_.record.transaction.reset();
  co_return reply;
}

Task<void> Errand::Call(forward::Request request) {
  reply_ = co_await runtime::Call(&session_.database.world().network(), forward::kForward,
                                  destination_.leader.node, std::move(request), kForwardTimeout,
                                  runtime::Lane::kShared);
  news_.Set();
}

void Errand::Hear(absl::string_view news) {
  heard_at_ = runtime::Now();
  forward::Reply results;
  if (!results.ParseFromArray(news.data(), static_cast<int>(news.size())) || !results.has_tag() ||
      early_results_.size() == ids_.size()) {
    return;
  }
  std::string id = results.id();
  early_results_.emplace(std::move(id), std::move(results));
  news_.Set();
}

Task<absl::Status> Errand::Await(std::optional<std::string> results_of) {
  runtime::CancelScope* const cancel = co_await runtime::CurrentCancelScope();
  while (results_of ? !answered() && !early_results_.contains(*results_of) : !reply_) {
    if (cancel != nullptr && cancel->cancelled()) co_return cancel->reason();
    const runtime::MonotonicTime silent_at =
        heard_at_ + kGuestSilenceMax + 2 * session_.database.world().network().round_trip();
    if (runtime::Now() >= silent_at) break;
    news_.Reset();
    (co_await runtime::WithDeadline(silent_at, AwaitNews(&news_))).IgnoreError();
  }
  co_return absl::OkStatus();
}

Task<std::optional<forward::Reply>> Errand::Conclude() {
  const absl::Status unknown = absl::UnknownError(
      absl::StrCat("node ", destination_.leader.node.value(), " ran the statement, and group ",
                   destination_.leader.group.value(), " cannot tell whether it was committed"));
  std::vector<Task<absl::StatusOr<Timestamp>>> asking;
  asking.reserve(ids_.size());
  for (const txn::TransactionId& id : ids_) {
    asking.push_back(ConcludeCommit(&session_.database.gateway(),
                                    txn::Delegation{id, destination_.leader.group}, unknown));
  }
  const auto outcomes = co_await runtime::WhenAll(std::move(asking));
  for (size_t i = 0; i < ids_.size(); ++i) {
    if (outcomes[i].ok()) co_return co_await ResultsOfCommit(ids_[i], *outcomes[i]);
  }
  const auto aborted = [](const auto& outcome) { return absl::IsAborted(outcome.status()); };
  if (std::ranges::all_of(outcomes, aborted)) {
    Probe("sql.forward_called_off");
    co_return std::nullopt;
  }
  if (answered()) co_return **std::move(reply_);
  co_return ReplyWithError(unknown);
}

Task<forward::Reply> Errand::ResultsOfCommit(txn::TransactionId id, Timestamp committed) {
  Probe("sql.forward_found_committed");
  const std::string key = forward::EncodeId(id);
  heard_at_ = runtime::Now();
  (co_await Await(key)).IgnoreError();
  if (answered()) co_return **std::move(reply_);
  forward::Reply reply;
  if (const auto early = early_results_.find(key); early != early_results_.end()) {
    reply = std::move(early->second);
  } else {
    reply = ReplyWithError(SqlError(
        {.sqlstate = sqlstate::kUnknownOutcome,
         .message = "the statement was committed, but its results were lost",
         .detail = absl::StrCat("Node ", destination_.leader.node.value(), " committed it at ",
                                ExactText(committed), ", and does not answer."),
         .hint = "Do not repeat it."}));
  }
  reply.set_id(key);
  reply.set_committed(committed.nanoseconds());
  co_return reply;
}

// The guest's steps come first, and then the rest of the time as one step.
void Errand::KeepTimeline(const forward::Reply& reply, bool explains) const {
  if (reply.timeline().empty()) return;
  const auto steps = std::make_shared<std::vector<txn::TimelineStep>>();
  runtime::Duration there{};
  for (const forward::Reply::Step& encoded : reply.timeline()) {
    txn::TimelineStep& step = steps->emplace_back(forward::Decode(encoded));
    step.gateway = destination_.leader.node;
    if (!step.beside()) there += step.length;
  }
  steps->push_back({.kind = txn::TimelineStep::Kind::kWay,
                    .begin = there,
                    .length = std::max(runtime::Now() - began_ - there, runtime::Duration(0)),
                    .group = destination_.leader.group,
                    .detail = absl::StrCat("forwarded to node ", destination_.leader.node.value()),
                    .leader = destination_.leader.node});
  if (explains || session_.settings.effects().keep_timeline) session_.timeline = *steps;
  session_.tally.transaction.KeepTimeline(steps);
}

// Gives the session and its client all that the statement has produced on the other node.
// It may have committed there, so no cancellation may end this.
Task<absl::Status> TakeResults(const forward::Reply* reply, Frame* frame, ResultSink* sink) {
  SessionState& session = frame->session();
  if (reply->has_committed()) {
    CO_ASSIGN_OR_RETURN(session.last_transaction, txn::DecodeTransactionId(reply->id()));
    session.last_commit = Timestamp(reply->committed());
    session.request.lasting = true;
  }
  for (const auto& notice : reply->notices()) frame->notices().push_back(forward::Decode(notice));
  if (reply->has_columns()) {
    CO_ASSIGN_OR_RETURN(std::vector<OutputColumn> columns, forward::Decode(reply->columns()));
    CO_RETURN_IF_ERROR(co_await sink->Columns(ShareColumns(std::move(columns))));
  }
  std::vector<Row> rows;
  for (const std::string& row : reply->rows()) {
    CO_ASSIGN_OR_RETURN(rows.emplace_back(), forward::DecodeRow(row));
  }
  if (!rows.empty()) CO_RETURN_IF_ERROR(co_await sink->Rows(std::move(rows)));
  if (reply->has_error()) co_return forward::Decode(reply->error());
  co_return co_await sink->Complete(reply->tag());
}

// Returns nullopt if the statement must run here after all.
Task<std::optional<absl::Status>> ForwardStatement(Route::Destination destination, Frame* frame,
                                                   ResultSink* sink) {
  SessionState& session = frame->session();
  const BoundStatement& statement = frame->statement();
  Errand errand(&session, destination);
  const std::optional<forward::Reply> reply = co_await errand.Run(&statement);
  if (!reply) co_return std::nullopt;
  session.database.gateway().LearnLeader(destination.leader.group,
                                         runtime::NodeId(reply->leader()));
  session.database.forwarder().NoteResult(statement.parsed->fingerprint().id,
                                          reply->declined() || reply->looked_back());
  if (reply->has_draws()) forward::Decode(reply->draws(), &session);
  if (reply->declined()) co_return std::nullopt;
  errand.KeepTimeline(*reply, std::holds_alternative<syntax::Explain>(statement.statement->node));
  co_return co_await runtime::Shielded(TakeResults(&*reply, frame, sink));
}

// A replica in this region names its leader when it answers a stale read.
Task<void> AskNearReplicaForLeader(LoopShared* loop, txn::Key key) {
  constexpr runtime::Duration kAnswerWithin = std::chrono::milliseconds(50);
  const Forwarder& forwarder = loop->forwarder();
  const std::optional<txn::ShardLocation> shard = loop->gateway().map().Find(key);
  const auto is_near = [&forwarder](runtime::NodeId node) {
    return forwarder.RegionOf(node) == forwarder.RegionOf(forwarder.self());
  };
  if (!shard || std::ranges::none_of(shard->nodes, is_near)) co_return;
  const std::unique_ptr<txn::ReadOnly> stale =
      loop->gateway().BeginReadOnly(txn::ReadBound::Bounded(std::chrono::minutes(1)));
  std::vector<txn::Key> keys = {std::move(key)};
  (co_await runtime::WithTimeout(kAnswerWithin, stale->Get(std::move(keys)))).IgnoreError();
}

}  // namespace

bool MayForward(const Frame& frame) {
  const SessionState& session = frame.session();
  const Forwarder& forwarder = session.database.forwarder();
  if (!forwarder.active() || !frame.settings().effects().forward || session.route != nullptr ||
      frame.transaction() != nullptr || session.block.open()) {
    return false;
  }
  // Any statement may depend on these two, at least when it commits.
  if (!session.scope.temporary_schema().empty() || !session.locks.empty()) return false;
  const BoundStatement& statement = frame.statement();
  const syntax::Statement::Node& node = statement.statement->node;
  const bool executes = frame.depth() == 2 && std::holds_alternative<syntax::Execute>(
                                                  frame.ClientStatement().statement->node);
  if ((frame.depth() > 1 && !executes) || statement.nested || statement.cursor_row != nullptr)
    return false;
  // EXPLAIN EXECUTE names a statement that only this node has.
  const auto* const explain = std::get_if<syntax::Explain>(&node);
  return (statement.IsQuery() || std::holds_alternative<syntax::CallProcedure>(node) ||
          std::holds_alternative<syntax::Do>(node) ||
          syntax::CommandAs<syntax::CreateTable>(*statement.statement) != nullptr ||
          (explain != nullptr && syntax::IsQuery(*explain->statement))) &&
         !forwarder.KeepsHome(statement.parsed->fingerprint().id);
}

Task<absl::Status> RunOrForward(RunHere run_here, Frame* frame, ResultSink* sink) {
  SessionState& session = frame->session();
  Route route(&session.database.forwarder(), frame->depth());
  session.route = &route;
  absl::Status status = co_await run_here(frame, sink);
  if (route.destination() && route.destination()->unknown) {
    session.ApplySettings();
    co_await AskNearReplicaForLeader(&session.database, *route.destination()->unknown);
    route.Reopen();
    status = co_await run_here(frame, sink);
  }
  if (const std::optional<Route::Destination> destination = route.destination()) {
    session.ApplySettings();  // The attempt may have called set_config().
    route.Return();
    std::optional<absl::Status> ended = co_await ForwardStatement(*destination, frame, sink);
    status = ended ? *std::move(ended) : co_await run_here(frame, sink);
  }
  session.route = nullptr;
  co_return status;
}

}  // namespace sql
