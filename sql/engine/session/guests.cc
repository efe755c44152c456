#include "sql/engine/session/guests.h"

#include <algorithm>
#include <chrono>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/cancel_scope.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/commands/commands.h"
#include "sql/engine/frame/catalog_names.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/session_sequences.h"
#include "sql/engine/frame/transaction/route.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/session/session_account.h"
#include "txn/gateway/read_write/enclosure.h"

namespace sql {

using runtime::NodeId;
using runtime::Task;

namespace {

constexpr size_t kIdleGuestsMax = 32;
constexpr size_t kEarlyResultsMax = 1000;
// How long a guest tries to reach a sender that does not answer.
constexpr runtime::Duration kSenderSilenceMax = std::chrono::seconds(5);

// Where the Progress calls of one statement go.
struct SenderAddress {
  runtime::Network* network;
  NodeId node;
  uint32_t loop;
  uint64_t ticket;
};

// Fails if the sender has given the statement up, or does not answer for some seconds.
Task<absl::Status> TellSender(SenderAddress to, std::string news) {
  forward::Progress progress;
  progress.set_loop(to.loop);
  progress.set_ticket(to.ticket);
  progress.set_news(std::move(news));
  const runtime::MonotonicTime end = runtime::Now() + kSenderSilenceMax;
  const runtime::Duration timeout = 2 * (forward::kProgressEvery + to.network->round_trip());
  while (true) {
    const absl::Status told = (co_await runtime::Call(to.network, forward::kProgress, to.node,
                                                      progress, timeout, runtime::Lane::kShared))
                                  .status();
    if (told.ok() || absl::IsNotFound(told) || runtime::Now() > end) co_return told;
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(forward::kProgressEvery / 4));
  }
}

Task<void> SendEarlyResults(SenderAddress to, std::string results) {
  (co_await TellSender(to, std::move(results))).IgnoreError();
}

// Runs until it is cancelled, or cancels `statement` when nobody waits for it.
Task<void> ReportProgress(SenderAddress to, runtime::CancelScope* statement) {
  while ((co_await runtime::SleepFor(forward::kProgressEvery)).ok()) {
    if (!(co_await TellSender(to, "")).ok()) co_return statement->Cancel();
  }
}

// Whether the error may be this node's alone, so that the sender should try for itself.
bool MayPassAtHome(const absl::Status& error) {
  return absl::IsAborted(error) || absl::IsCancelled(error) || absl::IsUnavailable(error) ||
         HasState(error, sqlstate::kCannotConnectNow) || ReportOf(error).sqlstate.starts_with("53");
}

}  // namespace

struct Guests::Guest {
  Guest(LoopShared* database, const isochron::sql::ForwardedSession& like)
      : state(database, {.process_id = -1, .user = like.user(), .state = "active"},
              TableId(like.database_id()),
              {like.database_aliases().begin(), like.database_aliases().end()}) {
    state.commands = &commands;
    state.tally.enabled = false;
    state.format.names = &names;
    // The session's own node ends it, if its role or its database is gone.
    state.record.terminate = [this] { state.StayHome().IgnoreError(); };
  }

  SessionState state;
  Frame base{&state};
  const CatalogNames names{&base};
  SessionCommands commands;
  SessionAccount account{&state};
};

// One forwarded statement. It is the sink for the results.
class Guests::Visit final : public SinkWithoutCopy {
 public:
  Visit(Guests* owner, Guest* guest, const SenderAddress& sender, const forward::Request* request)
      : owner_(*owner),
        guest_(*guest),
        session_(guest->state),
        sender_(sender),
        request_(*request),
        route_(
            &owner->database_.forwarder(), sender.node, [this] { BeforeCommit(); },
            [this] { BeginAttempt(); }) {}

  Task<forward::Reply> Run();

  Task<absl::Status> Columns(ResultColumns columns) override {
    forward::Encode(*columns, reply_.mutable_columns());
    co_return absl::OkStatus();
  }
  Task<absl::Status> Rows(std::vector<Row> rows) override;
  Task<absl::Status> Complete(std::string tag) override {
    reply_.set_tag(std::move(tag));
    co_return absl::OkStatus();
  }

 private:
  Task<absl::StatusOr<BoundStatement>> Prepare();
  void BeginAttempt();
  Task<absl::Status> RunPrepared(const BoundStatement* statement);
  void BeforeCommit();
  // Adds what the statement has done to the session.
  void AddEffects(forward::Reply* reply) const;

  Guests& owner_;
  Guest& guest_;
  SessionState& session_;
  const SenderAddress sender_;
  const forward::Request& request_;
  Route route_;
  std::vector<txn::TransactionId> ids_;  // One for each attempt, or none for a snapshot.
  size_t attempts_ = 0;
  forward::Reply reply_;
  size_t row_bytes_ = 0;
};

Task<absl::Status> Guests::Visit::Rows(std::vector<Row> rows) {
  for (const Row& row : rows) {
    for (const Datum& value : row) row_bytes_ += value.bytes();
    if (++row_bytes_ > forward::kBytesMax) CO_RETURN_IF_ERROR(route_.StayHome());
    reply_.add_rows(forward::EncodeRow(row));
  }
  co_return absl::OkStatus();
}

Task<absl::StatusOr<BoundStatement>> Guests::Visit::Prepare() {
  CO_RETURN_IF_ERROR(forward::Decode(request_.session(), &session_));
  forward::Decode(request_.draws(), &session_);
  session_.request.wants_timeline = request_.wants_timeline();
  session_.NoteCatalog(*session_.database.catalogs().LastKnown());
  session_.lost_age.reset();
  session_.timeline.clear();
  for (const std::string& id : request_.ids()) {
    CO_ASSIGN_OR_RETURN(ids_.emplace_back(), txn::DecodeTransactionId(id));
  }
  const std::string& text = request_.statement().text();
  ClientText read;
  if (text.size() <= kLongText && request_.statement().types().empty()) {
    CO_ASSIGN_OR_RETURN(read, ReadShortText(guest_.base, text));
  } else {
    CO_ASSIGN_OR_RETURN(read.parsed, co_await ParseText(&guest_.base, text));
  }
  CO_ASSIGN_OR_RETURN(BoundStatement statement,
                      forward::Decode(request_.statement(), *read.parsed));
  statement.written = std::move(read.written);
  co_return statement;
}

void Guests::Visit::BeginAttempt() {
  std::optional<txn::Delegation> delegation;
  reply_.Clear();
  row_bytes_ = 0;
  if (const size_t attempt = attempts_++; attempt < ids_.size()) {
    reply_.set_id(forward::EncodeId(ids_[attempt]));
    delegation = {ids_[attempt], storage::GroupId(request_.group())};
  }
  route_.BeginAttempt(delegation);
}

Task<absl::Status> Guests::Visit::RunPrepared(const BoundStatement* statement) {
  const Settings::Mark settings = session_.settings.Save();
  session_.sequences.BeginAttempt();
  session_.notices.clear();
  BeginAttempt();
  // The session's own node has admitted the statement.
  runtime::CancelScope scope(co_await runtime::CurrentCancelScope());
  const txn::Enclosure enclosure(&session_.database.gateway(), &scope,
                                 &session_.record.transaction);
  guest_.account.BeginTransaction();
  guest_.account.Open(&scope);
  const absl::Status status =
      co_await runtime::Under(&scope, RunStatement(&guest_.base, statement, this));
  guest_.account.Close(status.ok());
  session_.settings.RollBackTo(settings);
  session_.ApplySettings();
  co_return status;
}

// The results go ahead of the commit, so that the sender has them if this node is lost after it.
void Guests::Visit::BeforeCommit() {
  if (!route_.delegation()) return;
  forward::Reply results = reply_;
  AddEffects(&results);
  if (results.ByteSizeLong() > forward::kBytesMax) return route_.StayHome().IgnoreError();
  if (owner_.early_results_.size() < kEarlyResultsMax)
    owner_.early_results_.Spawn(SendEarlyResults(sender_, results.SerializeAsString()));
}

void Guests::Visit::AddEffects(forward::Reply* reply) const {
  for (const ErrorReport& notice : session_.notices) forward::Encode(notice, reply->add_notices());
  forward::Encode(session_, reply->mutable_draws());
}

Task<forward::Reply> Guests::Visit::Run() {
  session_.route = &route_;
  const absl::StatusOr<BoundStatement> statement = co_await Prepare();
  const absl::Status status =
      statement.ok() ? co_await RunPrepared(&*statement) : statement.status();
  const bool committed = statement.ok() && session_.request.lasting;
  if (committed) {
    reply_.set_committed(session_.last_commit->nanoseconds());
    for (const txn::TimelineStep& step : session_.timeline)
      forward::Encode(step, reply_.add_timeline());
  }
  if (!status.ok()) {
    forward::Encode(status, reply_.mutable_error());
    // The client sees no row of a write that fails.
    if (route_.delegation()) {
      reply_.clear_columns();
      reply_.clear_rows();
    }
  }
  if (statement.ok()) AddEffects(&reply_);
  // TX-FORWARD: the sender runs a declined statement itself, so this one must never commit.
  const bool may_decline = !committed && !absl::IsUnknown(status);
  if (may_decline &&
      (!statement.ok() || route_.declined() || (!status.ok() && MayPassAtHome(status)) ||
       reply_.ByteSizeLong() > 2 * forward::kBytesMax)) {
    reply_.Clear();
    reply_.set_declined(true);
    if (statement.ok()) session_.sequences.UndoAttempt();
    if (statement.ok()) forward::Encode(session_, reply_.mutable_draws());
    session_.database.world().experiments().Probe("sql.forward_declined");
  }
  const storage::GroupId group(request_.group());
  reply_.set_leader(session_.database.gateway().KnownLeader(group).value_or(NodeId()).value());
  reply_.set_looked_back(route_.looked_back());
  session_.notices.clear();
  session_.route = nullptr;
  co_return std::move(reply_);
}

// --- Guests ---

Guests::Guests(LoopShared* database) : database_(*database) {}

Guests::~Guests() = default;

Task<void> Guests::Close() { return early_results_.Close(); }

std::unique_ptr<Guests::Guest> Guests::TakeGuest(const isochron::sql::ForwardedSession& session) {
  for (size_t i = idle_.size(); i-- > 0;) {
    const SessionState& state = idle_[i]->state;
    if (state.record.user != session.user() ||
        state.scope.database().value() != session.database_id() ||
        !std::ranges::equal(state.database_aliases, session.database_aliases())) {
      continue;
    }
    std::unique_ptr<Guest> guest = std::move(idle_[i]);
    idle_.erase(idle_.begin() + static_cast<ptrdiff_t>(i));
    return guest;
  }
  return std::make_unique<Guest>(&database_, session);
}

Task<forward::Reply> Guests::Run(NodeId sender, forward::Request request) {
  const SenderAddress address{&database_.world().network(), sender, request.loop(),
                              request.ticket()};
  std::unique_ptr<Guest> guest = TakeGuest(request.session());
  Visit visit(this, guest.get(), address, &request);
  runtime::CancelScope statement(co_await runtime::CurrentCancelScope());
  runtime::TaskScope progress(runtime::Executor::Current());
  progress.Spawn(ReportProgress(address, &statement));
  forward::Reply reply = co_await runtime::Under(&statement, visit.Run());
  co_await progress.Close();
  database_.world().experiments().Probe("sql.wait.forward_reply");
  // A procedure that was replaced meanwhile may have opened a block. It ends with its guest.
  if (!guest->state.block.open()) {
    if (idle_.size() == kIdleGuestsMax) idle_.erase(idle_.begin());
    idle_.push_back(std::move(guest));
  }
  co_return reply;
}

}  // namespace sql
