// gRPC credentials from a node's keyring.
#ifndef RUNTIME_REAL_TLS_CREDENTIALS_H_
#define RUNTIME_REAL_TLS_CREDENTIALS_H_

#include <grpcpp/security/credentials.h>
#include <grpcpp/security/server_credentials.h>

#include <memory>

#include "runtime/real/tls/keyring.h"

namespace real {

std::shared_ptr<grpc::ChannelCredentials> MakeChannelCredentials(const PeerKeys& keys);

// Serves all TLS protections of `keyring`, which outlives the server, and follows its reloads.
// gRPC selects the certificate by the host name that the client asks for.
std::shared_ptr<grpc::ServerCredentials> MakeTlsServerCredentials(const Keyring* keyring);

}  // namespace real

#endif  // RUNTIME_REAL_TLS_CREDENTIALS_H_
