#include "sql/services/subscriptions/apply/follower.h"

#include <algorithm>
#include <chrono>
#include <functional>
#include <memory>
#include <optional>
#include <string>
#include <utility>
#include <vector>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/task_scope.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/exec/spill/row_store.h"
#include "sql/engine/frame/transaction/sql_transaction.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/offered_tables.h"
#include "sql/services/subscriptions/stream_reader.h"

namespace sql::subscriptions {

using runtime::Task;
using runtime::Timestamp;

namespace {

// A batch ends at one of these sizes, or if no further transaction comes within kBatchWait.
constexpr size_t kBatchMessagesMax = 2000;
constexpr size_t kBatchBytesMax = 1 << 20;
constexpr runtime::Duration kBatchWait = std::chrono::milliseconds(1);
// Without transactions, the position and the lag are stored this often.
constexpr runtime::Duration kIdleStoreEvery = std::chrono::milliseconds(350);
constexpr runtime::Duration kStreamStartMax = std::chrono::seconds(60);
constexpr size_t kMessagesBetweenYields = 128;

// A whole transaction of the publisher, or a stretch of its stream that has none.
struct Stretch {
  Lsn commit = 0;  // The commit is 0 if there is no transaction.
  Lsn end = 0;
  Timestamp current_as_of = Timestamp(0);  // The time is 0 if it is not known.
  size_t first_message = 0;
  size_t end_message = 0;
};

Task<absl::Status> TakeMemoryLimits(MemoryLimits* limits, Frame* frame) {
  *limits = frame->memory_limits();
  co_return absl::OkStatus();
}

class Follower {
 public:
  Follower(const Following* following, Applier* applier, Progress* progress, Session* session,
           Publisher* publisher)
      : following_(*following),
        progress_(*progress),
        session_(*session),
        publisher_(*publisher),
        reader_(publisher, progress->position),
        applier_(*applier) {}

  Task<absl::Status> Run() {
    CO_RETURN_IF_ERROR(co_await runtime::WithTimeout(kStreamStartMax, Start()));
    runtime::TaskScope beside(runtime::Executor::Current());
    beside.Spawn(reader_.KeepConfirming());
    absl::Status status;
    while (status.ok()) status = co_await FollowOneBatch();
    co_await beside.Close();
    co_return status;
  }

  // Returns the commit of the transaction that Run() could not apply, or 0.
  Lsn conflict() const { return conflict_; }

 private:
  Task<absl::Status> Start() {
    CO_RETURN_IF_ERROR(co_await session_.RunWork("", std::bind_front(TakeMemoryLimits, &limits_)));
    CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> version,
                        co_await publisher_.Query("SELECT pg_catalog.version()", 1));
    from_isochron_ = !version.empty() && absl::StrContains(version[0][0].value_or(""), "Isochron");
    if (!from_isochron_) CO_RETURN_IF_ERROR(co_await CheckLogReachesPosition());
    if (!from_isochron_) CO_RETURN_IF_ERROR((co_await AskForOwnMoneyFormat(&publisher_)).status());
    // The publisher of a standby checks this itself.
    if (following_.subscription.id != kStandbyId) CO_RETURN_IF_ERROR(co_await CheckSlotHasNoGap());
    const std::string options = applier_.StreamOptions();
    co_return co_await publisher_.BeginCopy(absl::StrCat(
        "START_REPLICATION SLOT ", QuoteName(following_.subscription.slot), " LOGICAL ",
        LsnText(progress_.position), options.empty() ? "" : " (" + options + ")"));
  }

  // Fails if the publisher's log ends before the applied position, because PostgreSQL would
  // silently leave out its new commits up to that position. Isochron checks this itself.
  Task<absl::Status> CheckLogReachesPosition() {
    CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> system,
                        co_await publisher_.Query("IDENTIFY_SYSTEM", 4));
    if (system.empty()) co_return UnexpectedMessage();
    CO_ASSIGN_OR_RETURN(const Lsn end, ParseLsn(system[0][2].value_or("")));
    if (end >= progress_.position) co_return absl::OkStatus();
    co_return SqlError(
        {.sqlstate = sqlstate::kNotInPrerequisiteState,
         .message = absl::StrCat("the publisher's log ends at ", LsnText(end),
                                 ", before the applied position ", LsnText(progress_.position)),
         .hint = "It is another server, or it was restored. Create the subscription anew."});
  }

  // SUB-ONCE: only stored positions are confirmed, so a slot beyond the position was advanced or
  // made anew by somebody else. The publisher would silently leave out the commits in between.
  Task<absl::Status> CheckSlotHasNoGap() {
    const Subscription& subscription = following_.subscription;
    CO_ASSIGN_OR_RETURN(
        const std::vector<Publisher::TextRow> slots,
        co_await publisher_.Query("SELECT confirmed_flush_lsn FROM pg_catalog.pg_replication_slots "
                                  "WHERE confirmed_flush_lsn IS NOT NULL AND slot_name = " +
                                      QuoteConstant(subscription.slot),
                                  1));
    if (slots.empty()) co_return absl::OkStatus();  // START_REPLICATION reports it.
    CO_ASSIGN_OR_RETURN(slot_start_, ParseLsn(slots[0][0].value_or("")));
    if (slot_start_ <= progress_.position) co_return absl::OkStatus();
    // A commit may be at the slot's position itself, and must not be skipped.
    const Lsn last_lost = slot_start_ - 1;
    if (progress_.position == 0 || progress_.skip >= last_lost) {
      reader_.Confirm(slot_start_);
      co_return absl::OkStatus();
    }
    co_return SqlError(
        {.sqlstate = sqlstate::kNotInPrerequisiteState,
         .message = absl::StrCat("replication slot \"", subscription.slot, "\" starts at ",
                                 LsnText(slot_start_), ", past the applied position ",
                                 LsnText(progress_.position)),
         .detail = "It was advanced or made anew, so the changes in between cannot come.",
         .hint = absl::StrCat("Create the subscription anew, or go on without them with ALTER "
                              "SUBSCRIPTION ",
                              QuoteName(subscription.name), " SKIP (lsn = '", LsnText(last_lost),
                              "').")});
  }

  Task<absl::Status> FollowOneBatch() {
    MemoryBudget memory(limits_);
    RowStore messages(&memory);
    CO_ASSIGN_OR_RETURN(const std::vector<Stretch> batch, co_await ReceiveBatch(&messages));
    absl::Status status = co_await Commit(&messages, batch);
    if (status.ok() || IsPassing(status)) co_return status;
    // The transactions before the one that conflicts still commit, one by one.
    for (const Stretch& one : batch) {
      if (batch.size() > 1) status = co_await Commit(&messages, {one});
      if (status.ok()) continue;
      if (!IsPassing(status)) conflict_ = one.commit;
      break;
    }
    co_return status;
  }

  Task<absl::StatusOr<StreamReader::Message>> Hear() {
    if (++heard_ % kMessagesBetweenYields == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
    CO_ASSIGN_OR_RETURN(StreamReader::Message message, co_await reader_.Next());
    sent_ = message.sent;
    co_return message;
  }

  Task<absl::StatusOr<std::vector<Stretch>>> ReceiveBatch(RowStore* messages) {
    std::vector<Stretch> batch;
    batch_bytes_ = 0;
    while (messages->size() + batch.size() < kBatchMessagesMax && batch_bytes_ < kBatchBytesMax) {
      const absl::StatusOr<StreamReader::Message> message =
          co_await (batch.empty() ? Hear() : runtime::WithTimeout(kBatchWait, Hear()));
      if (!batch.empty() && absl::IsDeadlineExceeded(message.status())) break;
      CO_RETURN_IF_ERROR(message.status());
      Stretch one;
      if (message->data) {
        CO_ASSIGN_OR_RETURN(one, co_await ReceiveTransaction(*message->data, messages));
      } else {
        one = StretchUpTo(*message);
      }
      is_idle_ = !message->data;
      if (one.commit == 0 && batch.empty() && runtime::Now() < stored_ + kIdleStoreEvery) continue;
      batch.push_back(one);
      if (one.commit == 0 && IsHeldBack(one.end)) break;
    }
    co_return batch;
  }

  bool IsHeldBack(Lsn commit) const { return progress_.until != 0 && commit >= progress_.until; }

  // Returns the stretch that a keepalive ends. Its time is the position if Isochron sent it. From
  // PostgreSQL it is the time of sending, but only if no transaction came since the last keepalive.
  Stretch StretchUpTo(const StreamReader::Message& keepalive) const {
    if (IsHeldBack(keepalive.lsn)) return {.end = progress_.until};
    const Timestamp as_of = from_isochron_ ? Timestamp(static_cast<int64_t>(keepalive.lsn / 2))
                            : is_idle_     ? keepalive.sent
                                           : Timestamp(0);
    return {.end = keepalive.lsn, .current_as_of = as_of};
  }

  Task<absl::StatusOr<Stretch>> ReceiveTransaction(std::string begin, RowStore* messages) {
    MessageFields head(begin);
    if (head.Letter() != 'B') co_return UnexpectedMessage();
    // The job ends when until_lsn changes, and the next one gets such a transaction again.
    const bool is_held_back = IsHeldBack(head.Number(8));
    Stretch one{.first_message = messages->size()};
    while (true) {
      CO_ASSIGN_OR_RETURN(StreamReader::Message message, co_await Hear());
      if (!message.data) continue;
      batch_bytes_ += message.data->size();
      if (!message.data->starts_with('C')) {
        if (!is_held_back) CO_RETURN_IF_ERROR(messages->Add({Datum(*std::move(message.data))}));
        continue;
      }
      if (is_held_back) co_return Stretch{.end = progress_.until};
      MessageFields commit(*message.data);
      commit.Bytes(2);  // The type and the flags.
      one.commit = commit.Number(8);
      one.end = commit.Number(8);
      one.current_as_of = PublisherTime(commit.Number(8));
      one.end_message = messages->size();
      if (!commit.ok() || one.commit < progress_.position) co_return UnexpectedMessage();
      co_return one;
    }
  }

  Task<absl::Status> Commit(const RowStore* messages, std::vector<Stretch> batch) {
    Progress reached;
    const Following::Work apply =
        std::bind_front(&Follower::TryApply, this, messages, batch, &reached);
    absl::Status status = co_await following_.Commit(&session_, apply);
    if (!status.ok() && !IsPassing(status) && applier_.KeepOrder())
      status = co_await following_.Commit(&session_, apply);
    CO_RETURN_IF_ERROR(status);
    progress_ = std::move(reached);
    reader_.Confirm(progress_.position);
    stored_ = runtime::Now();
    applier_.Committed();
    co_return absl::OkStatus();
  }

  Task<absl::Status> TryApply(const RowStore* messages, std::vector<Stretch> batch,
                              Progress* reached, Frame* frame) {
    applier_.BeginAttempt();
    RowStore::Reader reader(messages);
    for (const Stretch& one : batch) {
      if (one.commit == 0) continue;
      const SourceTransaction source{one.commit, one.commit == progress_.skip};
      for (size_t i = one.first_message; i < one.end_message; ++i) {
        if ((i + 1) % kMessagesBetweenYields == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
        CO_ASSIGN_OR_RETURN(const Row* const message, reader.Get(i));
        CO_RETURN_IF_ERROR(co_await applier_.Apply(frame, source, &message->front().text()));
      }
      CO_RETURN_IF_ERROR(co_await applier_.EndSource(frame));
    }
    CO_RETURN_IF_ERROR(co_await applier_.EndAttempt(frame));
    txn::Transaction* const transaction = &frame->transaction()->underlying();
    CO_ASSIGN_OR_RETURN(*reached, co_await LockProgress(following_.subscription.id, transaction));
    // SUB-ONCE: a commit whose outcome was unknown may have taken effect since.
    if (reached->position != progress_.position)
      co_return absl::UnavailableError("an earlier commit has moved the position");
    Advance(batch, reached);
    co_return PutProgress(following_.subscription.id, *reached, transaction);
  }

  void Advance(const std::vector<Stretch>& batch, Progress* progress) const {
    progress->position = std::max(progress->position, slot_start_);
    for (const Stretch& one : batch) {
      progress->position = std::max(progress->position, one.end);
      if (progress->position > progress->conflict && one.current_as_of != Timestamp(0))
        progress->current_as_of = one.current_as_of;
    }
    if (progress->position > progress->skip) progress->skip = 0;
    if (progress->position > progress->conflict) progress->conflict = 0;
    if (progress->conflict == 0) progress->error.clear();
    progress->sent = sent_;
    progress->heard = following_.database->core().Now();
    progress->process_id = session_.process_id();
  }

  const Following& following_;
  Progress& progress_;
  Session& session_;
  Publisher& publisher_;
  StreamReader reader_;
  Applier& applier_;
  MemoryLimits limits_;
  Lsn slot_start_ = 0;  // The stream has no commit below it.
  Lsn conflict_ = 0;
  bool from_isochron_ = false;
  bool is_idle_ = false;  // No transaction has come since the last keepalive.
  size_t heard_ = 0;
  size_t batch_bytes_ = 0;
  Timestamp sent_ = Timestamp(0);
  runtime::MonotonicTime stored_ = runtime::Now() - kIdleStoreEvery;
};

}  // namespace

Task<absl::Status> Follow(const Following* following, Applier* applier, Progress* progress,
                          Lsn* conflict) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<Session> session, co_await following->OpenSession());
  CO_ASSIGN_OR_RETURN(const Publisher::Pointer publisher,
                      co_await Publisher::Connect(following->address));
  Follower follower(following, applier, progress, session.get(), publisher.get());
  const absl::Status error = co_await follower.Run();
  *conflict = follower.conflict();
  co_return error;
}

}  // namespace sql::subscriptions
