// GrpcLog: redirects gRPC's error messages from standard error to a node's log.
//
// gRPC has one log per process, so with several nodes in a process the newest node gets them.
// Nothing is redirected if GRPC_TRACE or GRPC_VERBOSITY is set.
#ifndef RUNTIME_REAL_NETWORK_GRPC_LOG_H_
#define RUNTIME_REAL_NETWORK_GRPC_LOG_H_

#include "runtime/metrics/log.h"

namespace real {

class GrpcLog {
 public:
  // `log` must outlive this object.
  explicit GrpcLog(runtime::Log* log);
  ~GrpcLog();
  GrpcLog(const GrpcLog&) = delete;
  GrpcLog& operator=(const GrpcLog&) = delete;

 private:
  runtime::Log* const log_;
};

}  // namespace real

#endif  // RUNTIME_REAL_NETWORK_GRPC_LOG_H_
