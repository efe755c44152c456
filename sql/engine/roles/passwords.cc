#include "sql/engine/roles/passwords.h"

#include <utility>

#include "absl/strings/match.h"
#include "sql/engine/roles/scram.h"
#include "sql/engine/types/error.h"

namespace sql {

absl::StatusOr<std::string> VerifierOf(const std::string& password, std::string salt) {
  if (password.empty()) return password;
  if (const absl::StatusOr<ScramVerifier> given = ParseScramVerifier(password); given.ok()) {
    // The check below cannot be cancelled, and takes time in proportion to the iterations.
    constexpr int kIterationsMax = 10'000'000;
    if (given->iterations > kIterationsMax) {
      return NotSupported("a SCRAM verifier with more than 10000000 iterations");
    }
    // An empty password means no password, also when the client has hashed it.
    const ScramVerifier empty = MakeScramVerifier("", given->salt, given->iterations);
    return empty.stored_key == given->stored_key ? "" : password;
  }
  constexpr size_t kMd5Bytes = 35;
  if (absl::StartsWith(password, "md5") && password.size() == kMd5Bytes) {
    return NotSupported("a password that was hashed with MD5");
  }
  return FormatScramVerifier(MakeScramVerifier(password, std::move(salt)));
}

}  // namespace sql
