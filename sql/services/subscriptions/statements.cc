#include "sql/services/subscriptions/statements.h"

#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <tuple>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "sql/engine/catalog/objects/subscription.h"
#include "sql/engine/catalog/rights/privileges.h"
#include "sql/engine/catalog/rights/rights.h"
#include "sql/engine/frame/results/first_value.h"
#include "sql/engine/frame/run_statement.h"
#include "sql/engine/frame/transact.h"
#include "sql/engine/frame/transaction/transaction_block.h"
#include "sql/engine/syntax/trees/schema_statement.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/services/subscriptions/offered_tables.h"
#include "sql/services/subscriptions/subscription_rows.h"

namespace sql::subscriptions {

using runtime::Task;

namespace {

using syntax::ChangeSubscription;

constexpr runtime::Duration kSlotCleanupMax = std::chrono::seconds(10);

// From this version on, the standbys of PostgreSQL can keep a copy of a slot.
constexpr int kHasFailoverSlots = 17;

// This state is shared by all attempts of one statement.
struct StatementState {
  BlockStep::Work change_catalog;
  Publisher::Pointer slot_maker = nullptr;  // This connection has made the slot, if any has.
};

const ChangeSubscription& WrittenIn(const Frame& frame) {
  return *syntax::CommandAs<ChangeSubscription>(*frame.statement().statement);
}

Task<absl::StatusOr<Publisher::Pointer>> ConnectFor(const Subscription* subscription,
                                                    Frame* frame) {
  LoopShared& database = frame->session().database;
  CO_ASSIGN_OR_RETURN(
      PublisherAddress address,
      AddressOf(&database.world(), database.options().dial, subscription->connection,
                OwnerNameOf(frame->catalog(), *subscription), subscription->name));
  co_return co_await Publisher::Connect(std::move(address));
}

Task<absl::Status> DropPublishersSlot(Publisher* publisher, std::string slot) {
  co_return (co_await publisher->Query("DROP_REPLICATION_SLOT " + QuoteName(slot) + " WAIT"))
      .status();
}

absl::Status CheckPublisherHasFailover(const Publisher& publisher) {
  if (publisher.version() >= kHasFailoverSlots) return absl::OkStatus();
  return NotSupported("failover with a publisher other than PostgreSQL 17 or later");
}

// Only the slot stores the option.
Task<absl::Status> SetFailoverOfSlot(Publisher* publisher, std::string slot, bool failover) {
  if (absl::Status has = CheckPublisherHasFailover(*publisher); !has.ok())
    co_return failover ? has : absl::OkStatus();
  const std::string alter = absl::StrCat("ALTER_REPLICATION_SLOT ", QuoteName(slot), " (FAILOVER ",
                                         failover ? "true" : "false", ")");
  co_return (co_await publisher->Query(alter)).status();
}

Task<absl::Status> AlterFailover(const Subscription* subscription, bool failover, Frame* frame) {
  // The job of an enabled one holds the slot.
  if (subscription->enabled || subscription->slot.empty()) {
    co_return SqlError(
        sqlstate::kNotInPrerequisiteState,
        "failover can be set only for a subscription that is disabled and has a slot");
  }
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer publisher, co_await ConnectFor(subscription, frame));
  co_return co_await SetFailoverOfSlot(publisher.get(), subscription->slot, failover);
}

// Makes the subscription's tables those that the publisher offers.
Task<absl::Status> RefreshTables(const Subscription* subscription, Publisher* publisher,
                                 Frame* frame) {
  CO_ASSIGN_OR_RETURN(const std::vector<std::string> missing,
                      co_await AskForMissing(publisher, subscription->publications));
  for (const std::string& name : missing) {
    frame->Warn(sqlstate::kWarning,
                absl::StrCat("publication \"", name, "\" does not exist on the publisher"));
  }
  CO_ASSIGN_OR_RETURN(const OfferedTables offered,
                      co_await AskForTables(publisher, subscription->publications));
  txn::Transaction* const transaction = &frame->transaction()->underlying();
  CO_ASSIGN_OR_RETURN(SubscribedTables left, co_await LockTables(subscription->id, transaction));
  using State = SubscribedTable::State;
  const State state = WrittenIn(*frame).copies ? State::kWaiting : State::kCopied;
  for (const auto& entry : offered) {
    CO_ASSIGN_OR_RETURN(const Table* const table, FindTarget(frame->catalog(), entry.first, {}));
    if (left.erase(table->id) > 0) continue;
    CO_RETURN_IF_ERROR(PutTable(subscription->id, {table->id, state}, transaction));
  }
  for (const auto& entry : left)
    CO_RETURN_IF_ERROR(DeleteTable(subscription->id, entry.first, transaction));
  co_return absl::OkStatus();
}

Task<absl::Status> WorkAtPublisher(StatementState* state, const Subscription* subscription,
                                   Frame* frame) {
  const ChangeSubscription& written = WrittenIn(*frame);
  if (written.connection) CO_RETURN_IF_ERROR(ConnectionString::Parse(*written.connection).status());
  if (written.failover && written.kind == ChangeSubscription::Kind::kAlter)
    co_return co_await AlterFailover(subscription, *written.failover, frame);
  if (!written.refreshes) {
    if (written.kind != ChangeSubscription::Kind::kCreate) co_return absl::OkStatus();
    frame->Warn(sqlstate::kWarning,
                "tables were not subscribed, you will have to run ALTER SUBSCRIPTION ... REFRESH "
                "PUBLICATION to subscribe the tables");
    co_return absl::OkStatus();
  }
  CO_ASSIGN_OR_RETURN(Publisher::Pointer publisher, co_await ConnectFor(subscription, frame));
  CO_RETURN_IF_ERROR(co_await RefreshTables(subscription, publisher.get(), frame));
  const bool failover = written.failover.value_or(false);
  if (failover && !written.creates_slot)
    co_return co_await SetFailoverOfSlot(publisher.get(), subscription->slot, failover);
  if (failover) CO_RETURN_IF_ERROR(CheckPublisherHasFailover(*publisher));
  if (!written.creates_slot || state->slot_maker != nullptr) co_return absl::OkStatus();
  const std::string create =
      absl::StrCat("CREATE_REPLICATION_SLOT ", QuoteName(subscription->slot), " LOGICAL pgoutput ",
                   failover ? "(SNAPSHOT 'nothing', FAILOVER)" : "NOEXPORT_SNAPSHOT");
  CO_RETURN_IF_ERROR((co_await publisher->Query(create, 4)).status());
  state->slot_maker = std::move(publisher);
  co_return absl::OkStatus();
}

Task<absl::Status> UpdateProgress(const Subscription* subscription, Frame* frame) {
  const ChangeSubscription& written = WrittenIn(*frame);
  Jobs& jobs = frame->session().database.jobs();
  txn::Transaction* const transaction = &frame->transaction()->underlying();
  CO_ASSIGN_OR_RETURN(Progress progress, co_await LockProgress(subscription->id, transaction));
  if (progress.current_as_of == runtime::Timestamp(0)) progress.current_as_of = jobs.Now();
  // The new job reports its own errors, and its first copy may take long until then.
  if (subscription->enabled && progress.conflict == 0) progress.error.clear();
  progress.until = written.until.value_or(progress.until);
  progress.skip = written.skip.value_or(progress.skip);
  if (progress.skip != 0 && progress.skip < progress.position) {
    co_return SqlError(
        sqlstate::kInvalidParameter,
        absl::StrCat("skip WAL location (LSN ", LsnText(progress.skip),
                     ") must be greater than origin LSN ", LsnText(progress.position)));
  }
  CO_RETURN_IF_ERROR(co_await ReplaceJob(subscription, &progress, &jobs, transaction));
  co_return PutProgress(subscription->id, progress, transaction);
}

Task<absl::Status> ForgetSubscription(ObjectId id, txn::Transaction* transaction) {
  CO_ASSIGN_OR_RETURN(const SubscribedTables tables, co_await LockTables(id, transaction));
  for (const auto& entry : tables) CO_RETURN_IF_ERROR(DeleteTable(id, entry.first, transaction));
  CO_ASSIGN_OR_RETURN(const Progress progress, co_await LockProgress(id, transaction));
  if (progress.job != 0) CO_RETURN_IF_ERROR(co_await CancelJobIn(progress.job, transaction));
  co_return DeleteProgress(id, transaction);
}

Task<absl::Status> TryStatement(std::shared_ptr<StatementState> state, Frame* frame,
                                ResultSink* sink) {
  const std::string& name = WrittenIn(*frame).name;
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  const std::shared_ptr<const Catalog> before = frame->visible_catalog();
  FirstValue unread;
  CO_RETURN_IF_ERROR(co_await state->change_catalog(frame, &unread));
  CO_RETURN_IF_ERROR(co_await frame->UseCatalogOfTransaction());
  const std::shared_ptr<const Catalog> after = frame->visible_catalog();
  if (const Subscription* const subscription = FindSubscription(*after, name)) {
    frame->transaction()->Use(subscription->id);
    CO_RETURN_IF_ERROR(co_await WorkAtPublisher(state.get(), subscription, frame));
    CO_RETURN_IF_ERROR(co_await UpdateProgress(subscription, frame));
  } else if (const Subscription* const dropped = FindSubscription(*before, name)) {
    CO_RETURN_IF_ERROR(
        co_await ForgetSubscription(dropped->id, &frame->transaction()->underlying()));
  }
  co_return co_await sink->Complete(frame->node<syntax::SchemaChange>().tag);
}

absl::Status RequireOwnTransaction(const Frame& frame, absl::string_view command) {
  if (!frame.block().open() && frame.transaction() == nullptr) return absl::OkStatus();
  return SqlError(sqlstate::kActiveTransaction,
                  absl::StrCat(command, " cannot run inside a transaction block"));
}

// The job must stop first, because it uses the slot. A failure leaves the subscription disabled.
Task<absl::Status> DropSlotOf(Subscription subscription, Frame* frame) {
  CO_RETURN_IF_ERROR(RequireOwnTransaction(*frame, "DROP SUBSCRIPTION"));
  const absl::StatusOr<Publisher::Pointer> publisher = co_await ConnectFor(&subscription, frame);
  if (HasState(publisher.status(), sqlstate::kConnectionFailure)) {
    ErrorReport report = ReportOf(publisher.status());
    report.hint =
        "To leave the slot there, use ALTER SUBSCRIPTION ... DISABLE and then ALTER SUBSCRIPTION "
        "... SET (slot_name = NONE).";
    co_return RaisedError(std::move(report));
  }
  CO_RETURN_IF_ERROR(publisher.status());
  CO_RETURN_IF_ERROR(co_await RunText(
      frame, absl::StrCat("ALTER SUBSCRIPTION ", QuoteName(subscription.name), " DISABLE"),
      nullptr));
  const absl::Status dropped = co_await DropPublishersSlot(publisher->get(), subscription.slot);
  if (!dropped.ok() && !HasState(dropped, sqlstate::kUndefinedObject)) co_return dropped;
  frame->notices().push_back(
      {sqlstate::kSuccessfulCompletion,
       absl::StrCat(dropped.ok() ? "dropped" : "found no", " replication slot \"",
                    subscription.slot, "\" on publisher")});
  co_return absl::OkStatus();
}

// Prepares a statement before its transaction begins: DROP SUBSCRIPTION drops the slot here.
Task<absl::Status> BeginStatement(Frame* frame) {
  const ChangeSubscription& written = WrittenIn(*frame);
  if (written.creates_slot)
    co_return RequireOwnTransaction(*frame, "CREATE SUBSCRIPTION ... WITH (create_slot = true)");
  if (written.kind == ChangeSubscription::Kind::kAlter ? written.failover.has_value()
                                                       : written.failover == true)
    co_return RequireOwnTransaction(*frame, "a change of failover");
  if (written.kind != ChangeSubscription::Kind::kDrop) co_return absl::OkStatus();
  CO_RETURN_IF_ERROR(co_await LoadCatalog(frame));
  const Subscription* const subscription = FindSubscription(frame->catalog(), written.name);
  // The schema change refuses other roles.
  if (subscription == nullptr || subscription->slot.empty() ||
      !Rights(frame->catalog()).is_superuser()) {
    co_return absl::OkStatus();
  }
  co_return co_await DropSlotOf(*subscription, frame);
}

}  // namespace

Task<absl::Status> RunSubscriptionStatement(BlockStep::Work change_catalog, Frame* frame,
                                            ResultSink* sink) {
  CO_RETURN_IF_ERROR(co_await BeginStatement(frame));
  const auto state = std::make_shared<StatementState>(std::move(change_catalog));
  BlockStep step{.work = std::bind_front(TryStatement, state), .statement = &frame->statement()};
  const absl::Status status = co_await Transact(frame, std::move(step), /*writes=*/true, sink);
  frame->session().database.jobs().Wake();
  if (state->slot_maker == nullptr) co_return status;
  const std::string slot = WrittenIn(*frame).slot.value_or("");
  if (status.ok()) {
    frame->notices().push_back(
        {sqlstate::kSuccessfulCompletion,
         absl::StrCat("created replication slot \"", slot, "\" on publisher")});
  } else if (ReportOf(status).sqlstate != sqlstate::kUnknownOutcome) {
    std::ignore = co_await runtime::Shielded(
        runtime::WithTimeout(kSlotCleanupMax, DropPublishersSlot(state->slot_maker.get(), slot)));
  }
  co_return status;
}

}  // namespace sql::subscriptions
