// Secrets: derives cancel keys, nonces and fake verifiers from one server secret.
//
// Place: one per ClientServer.
#ifndef SQL_ENGINE_WIRE_SECRETS_H_
#define SQL_ENGINE_WIRE_SECRETS_H_

#include <cstdint>
#include <string>

#include "sql/engine/roles/scram.h"

namespace sql::wire {

class Secrets {
 public:
  // `secret` must be 32 unpredictable bytes that differ at each start.
  explicit Secrets(std::string secret) : secret_(std::move(secret)) {}

  // Returns the key that a client must present to cancel a session's statement.
  int32_t CancelKey(int32_t process_id) const;
  // Returns a fresh nonce at each call.
  std::string Nonce();
  // Returns a fake verifier for a user without a password. No password matches it, and a client
  // cannot distinguish it from a real verifier.
  ScramVerifier VerifierOfNobody(const std::string& user) const;

 private:
  const std::string secret_;
  uint64_t nonces_ = 0;
};

}  // namespace sql::wire

#endif  // SQL_ENGINE_WIRE_SECRETS_H_
