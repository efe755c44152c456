#include "runtime/real/network/served_stream.h"

#include <algorithm>
#include <utility>
#include <vector>

#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/network/wire.h"
#include "runtime/real/peer.pb.h"
#include "runtime/real/threads/by_loop.h"
#include "runtime/real/threads/remote_waiter.h"
#include "runtime/tasks/sleep.h"
#include "runtime/tasks/when.h"

namespace real {
namespace {

using isochron::runtime::Batch;
using runtime::Task;

// Bytes charged per reply, beyond its payload, for the queue entry and framing.
constexpr size_t kReplyOverhead = 64;
constexpr size_t kReusedBatchBytesMax = 32 << 10;

// Caps the timeout that a peer sends, so that the deadline is always finite.
constexpr runtime::Duration kTimeoutMax = std::chrono::hours(24 * 365);

absl::Status CallerGone() {
  return absl::CancelledError("the caller cancelled the call or is gone");
}

}  // namespace

// Waits until all loops have processed their parts of a batch. This loop does so inline.
class ServedStream::Begun final : public RemoteWaiter {
 public:
  Begun() : RemoteWaiter(&Loop::Current()) {}

  // Returns a token. The wait ends when its last copy is destroyed.
  std::shared_ptr<void> Token() {
    std::shared_ptr<void> token(nullptr, [link = link()](void*) { WakeRemotely(link); });
    token_ = token;
    return token;
  }

  bool await_ready() const noexcept { return token_.expired(); }
  template <typename Promise>
  bool await_suspend(std::coroutine_handle<Promise> coroutine) {
    return Suspend(coroutine, coroutine.promise().cancel);
  }
  absl::Status await_resume() { return std::move(status()); }

 private:
  std::weak_ptr<void> token_;
};

size_t ServedStream::Cost(const Reply& reply) { return kReplyOverhead + reply.payload.size(); }

Task<void> ServedStream::Serve(std::shared_ptr<ServedStream> served, PeerStream* connection) {
  std::vector<Task<absl::Status>> both_ways;
  both_ways.push_back(served->ReadBatches(connection));
  both_ways.push_back(served->WriteReplies(connection));
  co_await runtime::WhenAny(std::move(both_ways));
  served->Close();
}

Task<absl::Status> ServedStream::ReadBatches(PeerStream* connection) {
  Batch batch;
  while (true) {
    while (waiting_bytes_ > serving_->queue_bytes_max) {
      reply_written_.Reset();
      CO_RETURN_IF_ERROR(co_await reply_written_.Wait());
    }
    CO_RETURN_IF_ERROR(co_await connection->Read(&batch));
    Begun begun;
    HandOut(&batch, begun.Token());
    CO_RETURN_IF_ERROR(co_await begun);
  }
}

void ServedStream::HandOut(Batch* batch, const std::shared_ptr<void>& done) {
  const runtime::NodeId sender(batch->sender());
  serving_->introduction.stamps->Observe(sender, Decode(batch->stamp()), std::nullopt);
  std::vector<IncomingMessage> messages;
  messages.reserve(static_cast<size_t>(batch->messages_size()));
  for (isochron::runtime::Message& message : *batch->mutable_messages()) {
    messages.push_back(
        {runtime::MessageKind(message.kind()), std::move(*message.mutable_payload())});
  }
  if (!messages.empty()) {
    serving_->messages->Dispatch(sender, std::move(messages), done, &Loop::RunOrPost);
  }
  ByLoop<std::shared_ptr<ServedCall>> by_loop;
  for (isochron::runtime::Request& request : *batch->mutable_requests()) {
    std::shared_ptr<ServedCall> call = Accept(sender, &request);
    if (call == nullptr) continue;
    Loop* const loop = call->loop();
    by_loop.Add(loop, std::move(call));
  }
  for (auto& [loop, calls] : by_loop) ServedCall::BeginAll(loop, std::move(calls), done);
  for (const uint64_t call : batch->cancelled()) Cancel(call);
}

std::shared_ptr<ServedCall> ServedStream::Accept(runtime::NodeId caller,
                                                 isochron::runtime::Request* request) {
  const uint64_t number = request->call();
  std::shared_ptr<ServedMethod> method = serving_->methods->Find(request->method());
  if (method == nullptr) {
    Answer(number, NotServed(serving_->introduction.self, request->method()), /*has_slot=*/false);
    return nullptr;
  }
  if (absl::Status refusal = serving_->slots->Take(); !refusal.ok()) {
    Answer(number, std::move(refusal), /*has_slot=*/false);
    return nullptr;
  }
  serving_->metrics->calls_served.Add();
  Loop* const loop = method->loop();
  const runtime::Duration timeout =
      std::clamp(runtime::Duration(request->timeout()), runtime::Duration::zero(), kTimeoutMax);
  auto call = std::make_shared<ServedCall>(
      std::move(method), caller, std::move(*request->mutable_payload()), loop_->Now() + timeout,
      [self = shared_from_this(), number](absl::StatusOr<std::string> result) {
        self->Answer(number, std::move(result), /*has_slot=*/true);
      });
  // A call with a duplicate number is dropped. Its destructor replies, which releases the slot.
  return calls_.emplace(number, UnderWay{loop, call}).second ? call : nullptr;
}

void ServedStream::Cancel(uint64_t call) {
  const auto found = calls_.find(call);
  if (found == calls_.end()) return;
  ServedCall::CancelLater(found->second.loop, found->second.call, CallerGone());
}

void ServedStream::Answer(uint64_t call, absl::StatusOr<std::string> result, bool has_slot) {
  if (result.ok() && result->size() + kReplyOverhead > kWireBytesMax) {
    result = absl::ResourceExhaustedError(absl::StrCat("the reply of ", result->size(),
                                                       " bytes is longer than the ", kWireBytesMax,
                                                       " that one may have"));
  }
  Reply reply{call, result.status().code(), {}, has_slot};
  reply.payload = result.ok() ? *std::move(result) : std::string(result.status().message());
  if (runtime::Executor::CurrentOrNull() == loop_) return Push(std::move(reply));
  loop_->Post([self = shared_from_this(), reply = std::move(reply)]() mutable {
    self->Push(std::move(reply));
  });
}

void ServedStream::Push(Reply reply) {
  calls_.erase(reply.call);
  if (closed_) {
    if (reply.has_slot) serving_->slots->Give();
    return;
  }
  waiting_bytes_ += Cost(reply);
  replies_.push_back(std::move(reply));
  has_replies_.Set();
}

Task<absl::Status> ServedStream::WriteReplies(PeerStream* connection) {
  Batch batch;
  while (true) {
    CO_RETURN_IF_ERROR(co_await has_replies_.Wait());
    // Let other ready handlers add their replies to this batch.
    CO_RETURN_IF_ERROR(co_await runtime::Gather());
    batch.Clear();
    const Taken taken = FillBatch(&batch);
    batch.set_sender(serving_->introduction.self.value());
    Encode(serving_->introduction.stamps->Now(), batch.mutable_stamp());
    serving_->metrics->CountBatch(taken.bytes);
    const absl::Status written = co_await connection->Write(&batch);
    // Clear() would keep the memory of each payload.
    if (taken.bytes > kReusedBatchBytesMax) batch = Batch();
    serving_->slots->Give(taken.slots);
    waiting_bytes_ -= taken.bytes;
    reply_written_.Set();
    CO_RETURN_IF_ERROR(written);
  }
}

ServedStream::Taken ServedStream::FillBatch(Batch* batch) {
  Taken taken;
  while (!replies_.empty()) {
    Reply& reply = replies_.front();
    const size_t cost = Cost(reply);
    if (taken.bytes > 0 && taken.bytes + cost > serving_->batch_bytes_max) return taken;
    taken.bytes += cost;
    taken.slots += reply.has_slot ? 1 : 0;
    isochron::runtime::Reply* const added = batch->add_replies();
    added->set_call(reply.call);
    added->set_code(static_cast<int>(reply.code));
    added->set_payload(std::move(reply.payload));
    replies_.pop_front();
  }
  has_replies_.Reset();
  return taken;
}

void ServedStream::Close() {
  closed_ = true;
  for (auto& [number, one] : std::exchange(calls_, {})) {
    ServedCall::CancelLater(one.loop, std::move(one.call), CallerGone());
  }
  for (const Reply& reply : std::exchange(replies_, {})) {
    if (reply.has_slot) serving_->slots->Give();
  }
}

}  // namespace real
