#include "sql/services/subscriptions/apply/batch_receiver.h"

#include <algorithm>
#include <chrono>
#include <cstdint>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "sql/engine/catalog/objects/standby_id.h"
#include "sql/engine/types/numbers/unsigned_value.h"
#include "sql/services/subscriptions/message_fields.h"
#include "sql/services/subscriptions/offered_tables.h"
#include "txn/gateway/gateway.h"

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
constexpr size_t kHeardBetweenYields = 128;

// The rows of a batch and their index entries should fit the buffer of its transaction.
size_t BatchBytesMax(const txn::GatewayOptions& gateway) {
  return std::min(kBatchBytesMax, gateway.write_bytes_max / 3);
}

}  // namespace

BatchReceiver::BatchReceiver(const Following* following, const Progress* progress,
                             Publisher* publisher)
    : following_(*following),
      progress_(*progress),
      publisher_(*publisher),
      batch_bytes_max_(BatchBytesMax(following->database->core().gateway().options())),
      reader_(publisher, progress->position),
      stored_(runtime::Now() - kIdleStoreEvery) {}

Task<absl::Status> BatchReceiver::Start(std::string options) {
  CO_ASSIGN_OR_RETURN(const std::vector<Publisher::TextRow> version,
                      co_await publisher_.Query("SELECT pg_catalog.version()", 1));
  from_isochron_ = !version.empty() && absl::StrContains(version[0][0].value_or(""), "Isochron");
  if (!from_isochron_) CO_RETURN_IF_ERROR(co_await CheckLogReachesPosition());
  if (!from_isochron_) CO_RETURN_IF_ERROR((co_await AskForOwnMoneyFormat(&publisher_)).status());
  // The publisher of a standby checks this itself.
  if (following_.subscription.id != kStandbyId) CO_RETURN_IF_ERROR(co_await CheckSlotHasNoGap());
  co_return co_await publisher_.BeginCopy(
      absl::StrCat("START_REPLICATION SLOT ", QuoteName(following_.subscription.slot), " LOGICAL ",
                   LsnText(progress_.position), options.empty() ? "" : " (" + options + ")"));
}

// Fails if the publisher's log ends before the applied position, because PostgreSQL would
// silently leave out its new commits up to that position. Isochron checks this itself.
Task<absl::Status> BatchReceiver::CheckLogReachesPosition() {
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
Task<absl::Status> BatchReceiver::CheckSlotHasNoGap() {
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

Task<absl::StatusOr<StreamReader::Message>> BatchReceiver::Hear() {
  if (++heard_ % kHeardBetweenYields == 0) CO_RETURN_IF_ERROR(co_await runtime::Yield());
  CO_ASSIGN_OR_RETURN(StreamReader::Message message, co_await reader_.Next());
  sent_ = message.sent;
  co_return message;
}

Task<absl::Status> BatchReceiver::Receive(SourceBatch* batch) {
  std::vector<Stretch>& stretches = batch->stretches;
  batch_bytes_ = 0;
  while (!batch->is_full) {
    const absl::StatusOr<StreamReader::Message> message =
        co_await (stretches.empty() ? Hear() : runtime::WithTimeout(kBatchWait, Hear()));
    if (!stretches.empty() && absl::IsDeadlineExceeded(message.status())) break;
    CO_RETURN_IF_ERROR(message.status());
    Stretch one;
    if (message->data) {
      CO_ASSIGN_OR_RETURN(one, co_await ReceiveTransaction(*message->data, &batch->messages));
    } else {
      one = StretchUpTo(*message);
    }
    is_idle_ = !message->data;
    if (one.commit == 0 && stretches.empty() && runtime::Now() < stored_ + kIdleStoreEvery)
      continue;
    stretches.push_back(one);
    if (one.commit == 0 && IsHeldBack(one.end)) break;
    batch->is_full = batch->messages.size() + stretches.size() >= kBatchMessagesMax ||
                     batch_bytes_ >= batch_bytes_max_;
  }
  batch->sent = sent_;
  co_return absl::OkStatus();
}

void BatchReceiver::Confirm() {
  reader_.Confirm(progress_.position);
  stored_ = runtime::Now();
}

// Returns the stretch that a keepalive ends. Its time is the position if Isochron sent it. From
// PostgreSQL it is the time of sending, but only if no transaction came since the last keepalive.
Stretch BatchReceiver::StretchUpTo(const StreamReader::Message& keepalive) const {
  if (IsHeldBack(keepalive.lsn)) return {.end = progress_.until};
  const Timestamp as_of = from_isochron_ ? Timestamp(static_cast<int64_t>(keepalive.lsn / 2))
                          : is_idle_     ? keepalive.sent
                                         : Timestamp(0);
  return {.end = keepalive.lsn, .current_as_of = as_of};
}

Task<absl::StatusOr<Stretch>> BatchReceiver::ReceiveTransaction(std::string begin,
                                                                RowStore* messages) {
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

}  // namespace sql::subscriptions
