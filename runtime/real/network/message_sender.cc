#include "runtime/real/network/message_sender.h"

#include <algorithm>
#include <optional>
#include <utility>

#include "absl/strings/str_cat.h"
#include "runtime/base/backoff.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/network/shared_call.h"
#include "runtime/real/network/wire.h"
#include "runtime/real/peer.pb.h"
#include "runtime/tasks/deadline.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"

namespace real {
namespace {

using isochron::runtime::Batch;
using runtime::Duration;
using runtime::MonotonicTime;
using runtime::Task;

constexpr Duration kRetryDelayMin = std::chrono::milliseconds(20);
constexpr Duration kRetryDelayMax = std::chrono::seconds(1);

// Bytes charged per message or request, beyond its payload, for the queue entry and framing.
constexpr size_t kMessageOverhead = 64;

Task<absl::Status> WaitUntilSet(runtime::Event* event) { co_return co_await event->Wait(); }

}  // namespace

MessageSender::MessageSender(const MessageSenderContext* shared, Loop* loop, runtime::NodeId peer,
                             std::string address)
    : shared_(shared),
      loop_(loop),
      peer_(peer),
      budget_(shared->queue_bytes_max),
      address_(std::move(address)) {}

size_t MessageSender::Cost(const Queued& queued) {
  if (const auto* message = std::get_if<OneWay>(&queued)) {
    return message->payload.size() + kMessageOverhead;
  }
  if (const auto* call = std::get_if<std::shared_ptr<SharedCall>>(&queued)) {
    return (*call)->method.size() + (*call)->request.size() + kMessageOverhead;
  }
  return kMessageOverhead;
}

absl::Status MessageSender::DoesNotFit(const char* what, size_t bytes) const {
  return absl::ResourceExhaustedError(absl::StrCat("a ", what, " of ", bytes,
                                                   " bytes does not fit: ", budget_.bytes_max(),
                                                   " bytes may wait for one peer"));
}

absl::Status MessageSender::Send(runtime::MessageKind kind, std::string payload) {
  const size_t bytes = payload.size();
  Queued queued = OneWay{kind, std::move(payload)};
  if (const size_t cost = Cost(queued); cost > kWireBytesMax || !budget_.TryTake(cost)) {
    shared_->metrics->messages_refused.Add();
    return DoesNotFit("message", bytes);
  }
  if (IsHere()) {
    Push(std::move(queued));
  } else {
    loop_->Post([this, queued = std::move(queued)]() mutable { Push(std::move(queued)); });
  }
  return absl::OkStatus();
}

void MessageSender::Call(std::shared_ptr<SharedCall> call) {
  call->number = ++calls_made_;
  if (!budget_.TryTake(Cost(call))) {
    call->result = DoesNotFit("request", call->request.size());
    return EndCalls({std::move(call)});
  }
  if (IsHere()) return Begin(std::move(call));
  loop_->Post([this, call = std::move(call)]() mutable { Begin(std::move(call)); });
}

void MessageSender::Abandon(std::shared_ptr<SharedCall> call) {
  if (IsHere()) return Forget(*call);
  loop_->Post([this, call = std::move(call)] { Forget(*call); });
}

void MessageSender::Redirect(std::string address) {
  loop_->Post([this, address = std::move(address)]() mutable {
    address_ = std::move(address);
    unreachable_.clear();
    if (attempt_ != nullptr) attempt_->Cancel(absl::UnavailableError("it has a new address"));
    reconnect_now_.Set();
  });
}

void MessageSender::ReconnectNow() {
  loop_->RunOrPost([this] {
    if (connected_) return;
    unreachable_.clear();
    reconnect_now_.Set();
  });
}

void MessageSender::Push(Queued queued) {
  queue_.push_back(std::move(queued));
  queued_.Set();
  if (tasks_.has_value()) return;
  tasks_.emplace(*loop_);
  tasks_->Spawn(Run());
}

void MessageSender::Begin(std::shared_ptr<SharedCall> call) {
  if (!unreachable_.empty()) {
    budget_.Give(Cost(call));
    call->result = absl::UnavailableError(unreachable_);
    return EndCalls({std::move(call)});
  }
  calls_.emplace(call->number, PendingCall{call});
  Push(std::move(call));
}

void MessageSender::Forget(const SharedCall& call) {
  const auto found = calls_.find(call.number);
  if (found == calls_.end()) return;
  const bool sent = found->second.sent;
  calls_.erase(found);
  Count(call, /*ok=*/false);
  // If the queue is full, no cancellation is sent and the handler stops at its deadline.
  if (sent && budget_.TryTake(kMessageOverhead)) Push(CancelledCall{call.number});
}

Task<void> MessageSender::Run() {
  for (runtime::Backoff backoff(kRetryDelayMin, kRetryDelayMax);;) {
    const std::string address = address_;
    reconnect_now_.Reset();
    {
      runtime::CancelScope attempt;
      attempt_ = &attempt;
      const absl::Status reason = co_await runtime::Under(&attempt, ConnectAndConverse(address));
      attempt_ = nullptr;
      Ended(address, std::string(reason.message()));
    }
    if (failures_ <= 1) backoff.Reset();
    const Duration drawn = backoff.NextWithJitter(loop_->random());
    const absl::Status woken = co_await runtime::WithTimeout(drawn, WaitUntilSet(&reconnect_now_));
    if (!woken.ok() && !absl::IsDeadlineExceeded(woken)) co_return;
    unreachable_.clear();
  }
}

Task<absl::Status> MessageSender::ConnectAndConverse(std::string address) {
  std::vector<Task<absl::StatusOr<std::unique_ptr<PeerStream>>>> attempt;
  attempt.push_back(PeerStream::Call(shared_->self, shared_->blocking, peer_, address));
  attempt.push_back(FailCallsWhileOverdue(address));
  auto connected = co_await runtime::WhenAny(std::move(attempt));
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<PeerStream> stream, std::move(connected.second));
  connected_ = true;
  unreachable_.clear();
  protection_ = stream->protection();
  failures_ = 0;
  shared_->metrics->peers_connected.Add(1);
  shared_->log->Write(runtime::Severity::kInfo, "network.connected",
                      {{"peer", peer_.value()}, {"address", address}});
  std::vector<Task<absl::Status>> both_ways;
  both_ways.push_back(WriteBatches(stream.get()));
  both_ways.push_back(ReadReplies(stream.get()));
  const auto [first, reason] = co_await runtime::WhenAny(std::move(both_ways));
  co_return reason;
}

Task<absl::StatusOr<std::unique_ptr<PeerStream>>> MessageSender::FailCallsWhileOverdue(
    std::string address) {
  while (true) {
    CO_RETURN_IF_ERROR(co_await runtime::SleepFor(kConnectTimeout));
    // After a sign of life the calls wait, if necessary for the next attempt.
    if (reconnect_now_.is_set()) continue;
    unreachable_ = absl::StrCat("node ", peer_.value(), " at ", address, ": it does not answer");
    FailCalls(unreachable_, /*unsent_too=*/true);
  }
}

Task<absl::Status> MessageSender::WriteBatches(PeerStream* stream) {
  Batch batch;
  while (true) {
    CO_RETURN_IF_ERROR(co_await queued_.Wait());
    // Let other ready tasks add their messages to this batch.
    CO_RETURN_IF_ERROR(co_await runtime::Gather());
    batch.Clear();
    const size_t bytes = FillBatch(&batch);
    absl::Status written;
    if (batch.messages_size() + batch.requests_size() + batch.cancelled_size() > 0) {
      batch.set_sender(shared_->self->self.value());
      Encode(shared_->self->stamps->Now(), batch.mutable_stamp());
      shared_->metrics->messages_sent.Add(static_cast<double>(batch.messages_size()));
      shared_->metrics->CountBatch(bytes);
      written = co_await stream->Write(&batch);
    }
    budget_.Give(bytes);
    CO_RETURN_IF_ERROR(written);
  }
}

size_t MessageSender::FillBatch(Batch* batch) {
  size_t bytes = 0;
  while (!queue_.empty()) {
    const size_t cost = Cost(queue_.front());
    if (bytes > 0 && bytes + cost > shared_->batch_bytes_max) return bytes;
    bytes += cost;
    // Items of ended calls are skipped. Their budget is released with that of the batch.
    if (!IsOver(queue_.front())) Add(std::move(queue_.front()), batch);
    queue_.pop_front();
  }
  queued_.Reset();
  return bytes;
}

void MessageSender::Add(Queued queued, Batch* batch) {
  if (auto* message = std::get_if<OneWay>(&queued)) {
    isochron::runtime::Message* const added = batch->add_messages();
    added->set_kind(message->kind.value());
    added->set_payload(std::move(message->payload));
  } else if (auto* call = std::get_if<std::shared_ptr<SharedCall>>(&queued)) {
    calls_.find((*call)->number)->second.sent = true;
    isochron::runtime::Request* const added = batch->add_requests();
    added->set_call((*call)->number);
    added->set_method((*call)->method);
    added->set_payload(std::move((*call)->request));
    added->set_timeout(((*call)->deadline - loop_->Now()).count());
  } else {
    batch->add_cancelled(std::get<CancelledCall>(queued).number);
  }
}

Task<absl::Status> MessageSender::ReadReplies(PeerStream* stream) {
  Batch replies;
  while (true) {
    CO_RETURN_IF_ERROR(co_await stream->Read(&replies));
    Replied(&replies);
  }
}

void MessageSender::Replied(Batch* replies) {
  Calls answered;
  MonotonicTime started = MonotonicTime(0);
  for (isochron::runtime::Reply& reply : *replies->mutable_replies()) {
    const auto found = calls_.find(reply.call());
    if (found == calls_.end()) continue;  // The caller has abandoned this call.
    std::shared_ptr<SharedCall> call = std::move(found->second.call);
    calls_.erase(found);
    if (reply.code() == 0) {
      call->result = std::move(*reply.mutable_payload());
    } else {
      call->result = absl::Status(static_cast<absl::StatusCode>(reply.code()), reply.payload());
    }
    started = std::max(started, call->started);
    answered.push_back(std::move(call));
  }
  // The peer read its clock after it received all these requests, so after the latest start.
  shared_->self->stamps->Observe(runtime::NodeId(replies->sender()), Decode(replies->stamp()),
                                 answered.empty() ? std::nullopt : std::make_optional(started));
  EndCalls(std::move(answered));
}

void MessageSender::Ended(const std::string& address, const std::string& reason) {
  const bool was_connected = std::exchange(connected_, false);
  protection_ = Protection::kUnknown;
  const std::string lost = absl::StrCat("node ", peer_.value(), " at ", address, ": ", reason);
  ++failures_;
  // If the peer started or moved during the attempt, the next attempt may reach it.
  const bool unreached = !was_connected && !reconnect_now_.is_set();
  if (unreached) unreachable_ = lost;
  // An unsent request can wait for the next connection.
  FailCalls(lost, /*unsent_too=*/unreached);
  if (was_connected) shared_->metrics->peers_connected.Add(-1);
  // Log only the first of consecutive failures.
  if (was_connected || failures_ == 1) {
    shared_->log->Write(runtime::Severity::kWarning, "network.disconnected",
                        {{"peer", peer_.value()}, {"address", address}, {"reason", reason}});
  }
}

void MessageSender::FailCalls(const std::string& why, bool unsent_too) {
  Calls calls;
  for (auto one = calls_.begin(); one != calls_.end();) {
    if (!unsent_too && !one->second.sent) {
      ++one;
      continue;
    }
    one->second.call->result = absl::UnavailableError(why);
    calls.push_back(std::move(one->second.call));
    one = calls_.erase(one);
  }
  DropWhatIsOver();
  EndCalls(std::move(calls));
}

void MessageSender::DropWhatIsOver() {
  size_t freed = 0;
  const auto over = [&](const Queued& queued) {
    if (!IsOver(queued)) return false;
    freed += Cost(queued);
    return true;
  };
  queue_.erase(std::remove_if(queue_.begin(), queue_.end(), over), queue_.end());
  if (queue_.empty()) queued_.Reset();
  budget_.Give(freed);
}

bool MessageSender::IsOver(const Queued& queued) const {
  // A cancellation is obsolete after a disconnect, which cancels all handlers anyway.
  if (std::holds_alternative<CancelledCall>(queued)) return !connected_;
  const auto* const call = std::get_if<std::shared_ptr<SharedCall>>(&queued);
  return call != nullptr && !calls_.contains((*call)->number);
}

void MessageSender::EndCalls(Calls calls) {
  std::vector<std::shared_ptr<RemoteWaiter::Link>> links;
  links.reserve(calls.size());
  for (const std::shared_ptr<SharedCall>& call : calls) {
    Count(*call, call->result.ok());
    links.push_back(std::move(call->link));
  }
  RemoteWaiter::WakeAllRemotely(std::move(links));
}

void MessageSender::Count(const SharedCall& call, bool ok) {
  NetworkMetrics& metrics = *shared_->metrics;
  metrics.calls.Add();
  if (!ok) metrics.calls_failed.Add();
  metrics.call_latency.Record(shared_->self->clocks->Raw() - call.started);
}

}  // namespace real
