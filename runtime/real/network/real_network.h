// RealNetwork: the Network between real nodes. Messages and small calls share connections that the
// loops serve directly. Own-lane calls use gRPC's callback API.
//
// This class keeps the table of peers and connects these parts:
//
//   message           message_sender -> peer_stream -> peer_listener -> served_stream
//                     -> message_handlers
//   shared-lane call  shared_call -> the path of a message -> served_method
//   own-lane call     client_call -> grpc_server -> served_method
//
// Shutdown:    call StopCallsOn() for each stopped loop. The destructor then ends all connections
//              and calls, and waits for gRPC's last callback.
#ifndef RUNTIME_REAL_NETWORK_REAL_NETWORK_H_
#define RUNTIME_REAL_NETWORK_REAL_NETWORK_H_

#include <grpcpp/security/credentials.h>

#include <functional>
#include <memory>
#include <string>
#include <vector>

#include "absl/base/thread_annotations.h"
#include "absl/container/btree_map.h"
#include "absl/status/statusor.h"
#include "runtime/real/network/byte_budget.h"
#include "runtime/real/network/call_slots.h"
#include "runtime/real/network/client_call.h"
#include "runtime/real/network/grpc_log.h"
#include "runtime/real/network/grpc_server.h"
#include "runtime/real/network/message_handlers.h"
#include "runtime/real/network/message_sender.h"
#include "runtime/real/network/method_table.h"
#include "runtime/real/network/peer_listener.h"
#include "runtime/real/tls/tls_options.h"
#include "runtime/world/network.h"

namespace real {

struct RealNetworkOptions {
  runtime::NodeId self;
  std::string listen_address;  // If empty, the node does not listen.
  TlsOptions tls;
  int calls_max;
  size_t queue_bytes_max;
  size_t batch_bytes_max;
  uint64_t cluster;
  uint32_t edition;
  size_t connections_max;
  std::function<void(const std::string& address, runtime::NodeId caller)> on_foreign_call;
};

// The parts of the world that the network uses; they outlive it.
struct RealNetworkWorld {
  std::vector<Loop*> loops;
  runtime::Blocking* blocking;
  runtime::Clocks* clocks;
  runtime::Log* log;
  runtime::Metrics* metrics;
  const runtime::ClusterLevel* level;
};

class RealNetwork final : public runtime::Network {
 public:
  static absl::StatusOr<std::unique_ptr<RealNetwork>> Create(const RealNetworkOptions& options,
                                                             const RealNetworkWorld& world);
  ~RealNetwork() override;

  // The listening port, or 0 if the node does not listen.
  int port() const { return listener_ != nullptr ? listener_->port() : 0; }
  // Destroys the calls that `loop`, which has stopped, was serving.
  void StopCallsOn(Loop* loop) { methods_.DestroyCallsOn(loop); }
  Keyring& keyring() { return *keyring_; }
  // Returns the edition of the node at `address`. See RealWorld::AskEdition().
  runtime::Task<absl::StatusOr<uint32_t>> AskEdition(std::string address);

  runtime::NodeId self() const override { return self_; }
  void SetPeer(runtime::NodeId peer, std::string address) override;
  runtime::Task<absl::StatusOr<std::string>> Call(runtime::NodeId peer, std::string method,
                                                  std::string request, runtime::Duration timeout,
                                                  runtime::Lane lane) override;
  Registration Serve(std::string method, runtime::Executor* executor, CallHandler handler) override;
  absl::Status Send(runtime::NodeId peer, runtime::MessageKind kind, std::string payload) override;
  runtime::Task<absl::Status> Writable(runtime::NodeId peer) override;
  Registration Receive(runtime::MessageKind kind, runtime::Executor* executor,
                       MessageHandler handler) override;
  void SetClockStamper(runtime::ClockStamper* stamper) override { stamps_.Set(stamper); }

 private:
  struct Peer {
    std::string address;
    // The gRPC channel, made by the first call that needs it, and the keys that it uses.
    std::shared_ptr<const ClientCallTarget> target;
    Keyring::Keys keys;
    bool patient = false;  // Whether that channel allows for a slow handshake.
    // One for each of `loops_`. They live as long as the network, and connect when first used.
    std::vector<std::shared_ptr<MessageSender>> senders;
  };

  RealNetwork(const RealNetworkOptions& options, const RealNetworkWorld& world,
              std::unique_ptr<Keyring> keyring);
  absl::Status Listen(const RealNetworkOptions& options, runtime::Log* log);

  // Ends the reconnection delay of both lanes to a peer that has just connected to this node.
  void PeerIsUp(runtime::NodeId peer);
  // Returns the sender of the current loop. A session loop uses that of some other loop.
  absl::StatusOr<MessageSender*> FindSenderTo(runtime::NodeId peer);
  // The keys of the protection that the shared lane has negotiated with the sender's peer.
  runtime::Task<absl::StatusOr<Keyring::Keys>> AgreedKeys(MessageSender* sender,
                                                          runtime::Duration timeout);
  std::shared_ptr<const ClientCallTarget> TargetOf(runtime::NodeId peer, const Keyring::Keys& keys);
  static std::shared_ptr<grpc::Channel> MakeChannel(const std::string& address,
                                                    const PeerKeys& keys, bool patient);
  runtime::Task<absl::StatusOr<std::string>> CallPeer(runtime::NodeId peer, std::string method,
                                                      std::string request,
                                                      runtime::Duration timeout);
  runtime::Task<absl::StatusOr<std::string>> CallShared(runtime::NodeId peer, std::string method,
                                                        std::string request,
                                                        runtime::Duration timeout);
  runtime::Task<absl::StatusOr<std::string>> CallSelf(std::string method, std::string request,
                                                      runtime::Duration timeout);
  absl::Status SendToSelf(runtime::MessageKind kind, std::string payload);
  // Converts `executor` to a Loop. CHECKs that it belongs to this world.
  Loop* ToLoop(runtime::Executor* executor) const;

  const runtime::NodeId self_;
  const std::vector<Loop*> loops_;
  const std::unique_ptr<Keyring> keyring_;
  NetworkMetrics metrics_;
  Stamps stamps_;
  Outstanding outstanding_;
  const ClientCallContext calls_;
  const Introduction introduction_;
  MessageSenderContext senders_;
  CallSlots slots_;
  MethodTable methods_;
  MessageHandlers messages_;
  ByteBudget to_self_;  // Limits the queued messages from this node to itself.
  const GrpcLog grpc_log_;
  const Serving serving_;
  std::unique_ptr<GrpcServer> server_;
  std::unique_ptr<PeerListener> listener_;

  Mutex mutex_;
  absl::btree_map<runtime::NodeId, Peer> peers_ ABSL_GUARDED_BY(mutex_);
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_REAL_NETWORK_H_
