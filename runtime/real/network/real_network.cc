#include "runtime/real/network/real_network.h"

#include <grpcpp/create_channel.h>
#include <grpcpp/support/channel_arguments.h>

#include <algorithm>
#include <utility>

#include "absl/strings/str_cat.h"
#include "absl/synchronization/mutex.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "runtime/real/network/connection_settings.h"
#include "runtime/real/network/self_call.h"
#include "runtime/real/network/shared_call.h"
#include "runtime/real/tls/credentials.h"
#include "runtime/tasks/deadline.h"
#include "runtime/world/addressee.h"

namespace real {
namespace {

// Runs `work` on `loop` and waits for it. Call it on that loop or outside all loops.
void RunOnLoop(Loop* loop, absl::AnyInvocable<void()> work) {
  if (runtime::Executor::CurrentOrNull() == loop) return work();
  CHECK(runtime::Executor::CurrentOrNull() == nullptr)
      << "a registration is undone on its handler's loop, or outside the loops";
  // The wait ends when the closure has run, or when a stopped loop has dropped it.
  Outstanding pending;
  pending.Begin();
  std::shared_ptr<void> end(nullptr, [&pending](void*) { pending.End(); });
  loop->Post([work = std::move(work), end = std::move(end)]() mutable { work(); });
  pending.WaitForNone();
}

runtime::Task<absl::StatusOr<std::string>> AwaitSelf(std::shared_ptr<ServedMethod> method,
                                                     runtime::NodeId self, std::string request,
                                                     runtime::MonotonicTime deadline) {
  co_return co_await SelfCallAwaiter(std::move(method), self, std::move(request), deadline);
}

}  // namespace

absl::StatusOr<std::unique_ptr<RealNetwork>> RealNetwork::Create(const RealNetworkOptions& options,
                                                                 const RealNetworkWorld& world) {
  const bool listens = !options.listen_address.empty();
  ASSIGN_OR_RETURN(std::unique_ptr<Keyring> keyring, Keyring::Load(options.tls, listens));
  std::unique_ptr<RealNetwork> network(new RealNetwork(options, world, std::move(keyring)));
  if (listens) RETURN_IF_ERROR(network->Listen(options, world.log));
  return network;
}

absl::Status RealNetwork::Listen(const RealNetworkOptions& options, runtime::Log* log) {
  const PeerListenerOptions listening{&serving_, options.connections_max, log,
                                      [this](runtime::NodeId peer) { PeerIsUp(peer); }};
  ASSIGN_OR_RETURN(listener_, PeerListener::Open(options.listen_address, listening));
  ASSIGN_OR_RETURN(server_, GrpcServer::Start(&serving_));
  listener_->Start(loops_, [this](const FileDescriptor& listener, FileDescriptor caller, bool tls) {
    server_->Take(listener, std::move(caller), tls);
  });
  return absl::OkStatus();
}

RealNetwork::RealNetwork(const RealNetworkOptions& options, const RealNetworkWorld& world,
                         std::unique_ptr<Keyring> keyring)
    : self_(options.self),
      loops_(world.loops),
      keyring_(std::move(keyring)),
      metrics_(world.metrics),
      calls_{options.self, world.clocks, &stamps_, &metrics_, &outstanding_, options.cluster},
      introduction_{options.self,   options.cluster, world.clocks, &stamps_,
                    keyring_.get(), options.edition, world.level,  options.on_foreign_call},
      senders_{
          &introduction_,         &metrics_, world.log, world.blocking, options.queue_bytes_max,
          options.batch_bytes_max},
      slots_(options.self, options.calls_max, &metrics_),
      messages_(&metrics_),
      to_self_(options.queue_bytes_max),
      grpc_log_(world.log),
      serving_{introduction_,
               &slots_,
               &methods_,
               &messages_,
               &metrics_,
               options.queue_bytes_max,
               options.batch_bytes_max} {
  // Debian's Abseil enables deadlock detection, which puts a global lock under all of gRPC's locks.
  absl::SetMutexDeadlockDetectionMode(absl::OnDeadlockCycle::kIgnore);
}

RealNetwork::~RealNetwork() {
  server_.reset();
  outstanding_.WaitForNone();
}

std::shared_ptr<grpc::Channel> RealNetwork::MakeChannel(const std::string& address,
                                                        const PeerKeys& keys, bool patient) {
  grpc::ChannelArguments arguments;
  arguments.SetMaxReceiveMessageSize(kWireBytesMax);
  arguments.SetMaxSendMessageSize(kWireBytesMax);
  // Reconnect quickly to a restarted peer, and disconnect from a hung peer after some seconds.
  arguments.SetInt(GRPC_ARG_INITIAL_RECONNECT_BACKOFF_MS, 50);
  // In spite of its name, this argument limits one connection attempt with its handshake.
  arguments.SetInt(GRPC_ARG_MIN_RECONNECT_BACKOFF_MS,
                   static_cast<int>((patient ? kGreetingTimeout : kConnectTimeout).count()));
  arguments.SetInt(GRPC_ARG_MAX_RECONNECT_BACKOFF_MS, 1000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIME_MS, 5000);
  arguments.SetInt(GRPC_ARG_KEEPALIVE_TIMEOUT_MS, 5000);
  arguments.SetInt(GRPC_ARG_HTTP2_MAX_PINGS_WITHOUT_DATA, 0);
  // Never use a proxy between nodes, and do not share connections between nodes in one process.
  arguments.SetInt(GRPC_ARG_ENABLE_HTTP_PROXY, 0);
  arguments.SetInt(GRPC_ARG_USE_LOCAL_SUBCHANNEL_POOL, 1);
  // The caller decides whether to retry.
  arguments.SetInt(GRPC_ARG_ENABLE_RETRIES, 0);
  for (const ConnectionSetting& one : kConnectionSettings) arguments.SetInt(one.name, one.value);
  if (!keys.peer_name.empty()) arguments.SetSslTargetNameOverride(keys.peer_name);
  return grpc::CreateCustomChannel(address, MakeChannelCredentials(keys), arguments);
}

void RealNetwork::SetPeer(runtime::NodeId peer, std::string address) {
  if (peer == self_) return;
  std::vector<std::shared_ptr<MessageSender>> redirected;
  {
    MutexLock lock(&mutex_);
    Peer& known = peers_[peer];
    if (!known.senders.empty() && known.address == address) return;
    known.address = address;
    redirected = known.senders;
    for (size_t i = known.senders.size(); i < loops_.size(); ++i) {
      known.senders.push_back(std::make_shared<MessageSender>(&senders_, loops_[i], peer, address));
    }
  }
  for (const auto& sender : redirected) sender->Redirect(address);
}

void RealNetwork::PeerIsUp(runtime::NodeId peer) {
  std::vector<std::shared_ptr<MessageSender>> senders;
  {
    MutexLock lock(&mutex_);
    const auto found = peers_.find(peer);
    if (found == peers_.end()) return;
    senders = found->second.senders;
    // A gRPC channel that has failed refuses calls until it has reconnected, whereas a new one
    // queues them. Without keys, the next call makes a new one. Calls in progress keep the old one.
    found->second.keys = nullptr;
  }
  for (const auto& sender : senders) sender->ReconnectNow();
}

absl::StatusOr<MessageSender*> RealNetwork::FindSenderTo(runtime::NodeId peer) {
  const uint32_t loop =
      runtime::Executor::CurrentOrNull() == nullptr ? 0 : Loop::Current().number();
  MutexLock lock(&mutex_);
  const auto found = peers_.find(peer);
  if (found != peers_.end()) return found->second.senders[loop % loops_.size()].get();
  return absl::NotFoundError(absl::StrCat("no address is known for node ", peer.value()));
}

std::shared_ptr<const ClientCallTarget> RealNetwork::TargetOf(runtime::NodeId peer,
                                                              const Keyring::Keys& keys) {
  std::string address;
  bool patient = false;
  {
    MutexLock lock(&mutex_);
    const Peer& known = peers_[peer];
    // While the shared lane is connected, a peer that is slow to answer is busy and not dead.
    patient = known.senders.front()->protection() != Protection::kUnknown;
    if (known.keys == keys && known.patient == patient && known.target->address == known.address) {
      return known.target;
    }
    address = known.address;
  }
  // The new channel is made, and the old one destroyed, outside the lock.
  auto target = std::make_shared<const ClientCallTarget>(ClientCallTarget{
      peer, address, keys->protection != Protection::kPlain, MakeChannel(address, *keys, patient)});
  MutexLock lock(&mutex_);
  Peer& known = peers_[peer];
  known.keys = keys;
  known.patient = patient;
  known.target.swap(target);
  return known.target;
}

runtime::Task<absl::StatusOr<Keyring::Keys>> RealNetwork::AgreedKeys(MessageSender* sender,
                                                                     runtime::Duration timeout) {
  if (sender->protection() == Protection::kUnknown) {
    // No node serves this method. Calling it makes the shared lane connect.
    const absl::StatusOr<std::string> reply =
        co_await CallShared(sender->peer(), "/isochron.runtime.Peer/Connect", "", timeout);
    if (!absl::IsUnimplemented(reply.status())) CO_RETURN_IF_ERROR(reply.status());
  }
  Keyring::Keys keys = keyring_->Find(sender->protection());
  if (keys != nullptr) co_return keys;
  co_return absl::UnavailableError(
      absl::StrCat("node ", sender->peer().value(), " closed the connection"));
}

runtime::Task<absl::StatusOr<uint32_t>> RealNetwork::AskEdition(std::string address) {
  CO_ASSIGN_OR_RETURN(const std::unique_ptr<PeerStream> stream,
                      co_await PeerStream::Call(&introduction_, senders_.blocking,
                                                runtime::PlaceholderNode(0), std::move(address)));
  co_return stream->peer_edition();
}

Loop* RealNetwork::ToLoop(runtime::Executor* executor) const {
  const auto found = std::find(loops_.begin(), loops_.end(), executor);
  CHECK(found != loops_.end()) << "a handler's executor is not a loop of this world";
  return *found;
}

runtime::Task<absl::StatusOr<std::string>> RealNetwork::Call(runtime::NodeId peer,
                                                             std::string method,
                                                             std::string request,
                                                             runtime::Duration timeout,
                                                             runtime::Lane lane) {
  CHECK(timeout > runtime::Duration::zero());
  if (peer == self_) return CallSelf(std::move(method), std::move(request), timeout);
  // A large request uses its own lane, because it would delay the other traffic on the shared one.
  if (lane == runtime::Lane::kShared && request.size() <= senders_.batch_bytes_max) {
    return CallShared(peer, std::move(method), std::move(request), timeout);
  }
  return CallPeer(peer, std::move(method), std::move(request), timeout);
}

runtime::Task<absl::StatusOr<std::string>> RealNetwork::CallPeer(runtime::NodeId peer,
                                                                 std::string method,
                                                                 std::string request,
                                                                 runtime::Duration timeout) {
  CO_ASSIGN_OR_RETURN(MessageSender* const sender, FindSenderTo(peer));
  const std::vector<Keyring::Keys> all = keyring_->All();
  Keyring::Keys keys = all.front();
  if (all.size() > 1) {
    const runtime::MonotonicTime deadline = runtime::Now() + timeout;
    CO_ASSIGN_OR_RETURN(keys, co_await AgreedKeys(sender, timeout));
    timeout = std::max(deadline - runtime::Now(), runtime::Duration::zero());
  }
  auto call =
      std::make_shared<ClientCall>(&calls_, TargetOf(peer, keys), std::move(method), request);
  co_return co_await ClientCall::Awaiter(std::move(call), timeout);
}

runtime::Task<absl::StatusOr<std::string>> RealNetwork::CallShared(runtime::NodeId peer,
                                                                   std::string method,
                                                                   std::string request,
                                                                   runtime::Duration timeout) {
  CO_ASSIGN_OR_RETURN(MessageSender* const sender, FindSenderTo(peer));
  co_return co_await SharedCallAwaiter(sender, std::move(method), std::move(request), timeout,
                                       calls_.clocks->Raw());
}

runtime::Task<absl::StatusOr<std::string>> RealNetwork::CallSelf(std::string method,
                                                                 std::string request,
                                                                 runtime::Duration timeout) {
  std::shared_ptr<ServedMethod> served = methods_.Find(method);
  if (served == nullptr) {
    co_return NotServed(self_, method);
  }
  const runtime::MonotonicTime deadline = Loop::Current().Now() + timeout;
  co_return co_await runtime::WithDeadline(
      deadline, AwaitSelf(std::move(served), self_, std::move(request), deadline));
}

runtime::Network::Registration RealNetwork::Serve(std::string method, runtime::Executor* executor,
                                                  CallHandler handler) {
  Loop* const loop = ToLoop(executor);
  auto served = std::make_shared<ServedMethod>(std::move(method), loop, std::move(handler));
  methods_.Add(served);
  return Registration([this, served] {
    RunOnLoop(served->loop(), [this, served] {
      methods_.Remove(served->name());
      served->Close();
    });
  });
}

absl::Status RealNetwork::Send(runtime::NodeId peer, runtime::MessageKind kind,
                               std::string payload) {
  if (peer == self_) return SendToSelf(kind, std::move(payload));
  ASSIGN_OR_RETURN(MessageSender* const sender, FindSenderTo(peer));
  return sender->Send(kind, std::move(payload));
}

absl::Status RealNetwork::SendToSelf(runtime::MessageKind kind, std::string payload) {
  const size_t bytes = payload.size();
  if (!to_self_.TryTake(bytes)) {
    metrics_.messages_refused.Add();
    return absl::ResourceExhaustedError(absl::StrCat("a message of ", bytes,
                                                     " bytes does not fit: ", to_self_.bytes_max(),
                                                     " bytes may wait for the own node"));
  }
  std::vector<IncomingMessage> one;
  one.push_back({kind, std::move(payload)});
  const std::shared_ptr<void> done(nullptr, [this, bytes](void*) { to_self_.Give(bytes); });
  messages_.Dispatch(self_, std::move(one), done, &Loop::Post);
  return absl::OkStatus();
}

runtime::Task<absl::Status> RealNetwork::Writable(runtime::NodeId peer) {
  if (peer == self_) co_return co_await to_self_.HalfFree();
  CO_ASSIGN_OR_RETURN(MessageSender* const sender, FindSenderTo(peer));
  co_return co_await sender->Writable();
}

runtime::Network::Registration RealNetwork::Receive(runtime::MessageKind kind,
                                                    runtime::Executor* executor,
                                                    MessageHandler handler) {
  Loop* const loop = ToLoop(executor);
  messages_.Add(kind, loop, std::move(handler));
  return Registration(
      [this, kind, loop] { RunOnLoop(loop, [this, kind] { messages_.Remove(kind); }); });
}

}  // namespace real
