// RawGrpc: the baseline for the network layer. Its client and server use gRPC's callback API
// directly, like the generated code for a unary method.
#ifndef BENCH_RUNTIME_RAW_GRPC_H_
#define BENCH_RUNTIME_RAW_GRPC_H_

#include <grpcpp/channel.h>
#include <grpcpp/generic/generic_stub.h>
#include <grpcpp/server.h>

#include <functional>
#include <memory>
#include <string>

namespace bench {

class RawGrpc {
 public:
  RawGrpc();
  ~RawGrpc();
  RawGrpc(const RawGrpc&) = delete;
  RawGrpc& operator=(const RawGrpc&) = delete;

  // Makes `count` calls with `payload`, `outstanding` at a time. Each call's callback starts the
  // next call. Returns when all replies have arrived.
  void Call(int count, int outstanding, const std::string& payload);

 private:
  class EchoService;
  struct Run;
  struct OneCall;

  std::unique_ptr<EchoService> service_;
  std::unique_ptr<grpc::Server> server_;
  std::shared_ptr<grpc::Channel> channel_;
  std::unique_ptr<grpc::GenericStub> stub_;
};

}  // namespace bench

#endif  // BENCH_RUNTIME_RAW_GRPC_H_
