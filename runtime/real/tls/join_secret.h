// Join secrets: mutual TLS between nodes without a certificate authority.
//
// Every node derives the same Ed25519 key and self-signed certificate from the secret, presents
// that certificate and trusts no other. So all traffic is authenticated and encrypted, and the
// secret is never sent. Anyone who connects sees the public key and can test guesses against it,
// so a secret must be long and random.
#ifndef RUNTIME_REAL_TLS_JOIN_SECRET_H_
#define RUNTIME_REAL_TLS_JOIN_SECRET_H_

#include <string>
#include <vector>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "runtime/real/tls/tls_files.h"

namespace real {

// The host name in every derived certificate. It is never looked up.
inline constexpr char kJoinSecretName[] = "join-secret.invalid";

// 128 random bits in hexadecimal.
std::string MakeJoinSecret();

// The key and certificate of the first secret, with the certificates of all as authorities.
// INVALID_ARGUMENT: a secret is too short, or has other than visible ASCII characters.
absl::StatusOr<TlsFiles> DeriveTlsFiles(const std::vector<std::string>& secrets);

// Replaces `path` atomically by a file that only its owner can read, with one secret per line.
// The caller syncs the directory. Blocks.
absl::Status WriteJoinSecrets(const std::string& path, const std::vector<std::string>& secrets);

}  // namespace real

#endif  // RUNTIME_REAL_TLS_JOIN_SECRET_H_
