// The server side of SCRAM-SHA-256 (RFC 5802, RFC 7677). The client proves that it knows the
// password, and the server that it knows the verifier. Neither secret is sent.
//
// The server stores a verifier in PostgreSQL's format, so verifiers can be copied from pg_authid:
//   SCRAM-SHA-256$<iterations>:<salt>$<StoredKey>:<ServerKey>     (all but the number in base64)
#ifndef SQL_ENGINE_ROLES_SCRAM_H_
#define SQL_ENGINE_ROLES_SCRAM_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

inline constexpr char kScramMechanism[] = "SCRAM-SHA-256";
inline constexpr char kScramPlusMechanism[] = "SCRAM-SHA-256-PLUS";  // With channel binding.
inline constexpr int kScramIterations = 4096;

struct ScramVerifier {
  int iterations = 0;
  std::string salt;
  std::string stored_key;
  std::string server_key;
};

// Returns INVALID_ARGUMENT if `text` is not a verifier.
absl::StatusOr<ScramVerifier> ParseScramVerifier(absl::string_view text);
std::string FormatScramVerifier(const ScramVerifier& verifier);
// Takes milliseconds, on purpose. `salt`: 16 unique bytes. The password is normalized by SASLprep.
ScramVerifier MakeScramVerifier(absl::string_view password, std::string salt,
                                int iterations = kScramIterations);

// For the client's side: the proof for the server, and the signature that the server must answer
// with. `messages` is the AuthMessage of RFC 5802. It takes as long as MakeScramVerifier().
struct ScramProof {
  std::string proof;
  std::string server_signature;
};
ScramProof ProveScramPassword(absl::string_view password, absl::string_view salt, int iterations,
                              absl::string_view messages);

std::string Sha256(absl::string_view text);
std::string HmacSha256(absl::string_view key, absl::string_view text);

// One authentication: call First(), then Final(). Errors are SQL errors to send to the client.
class ScramExchange {
 public:
  // `nonce`: printable, without a comma, and never used before.
  // `end_point`: the connection's channel binding; empty if kScramPlusMechanism was not offered.
  ScramExchange(ScramVerifier verifier, std::string nonce, std::string end_point = "");

  // The answer to the client's first message. `mechanism` is the one that the client selected.
  absl::StatusOr<std::string> First(absl::string_view message,
                                    absl::string_view mechanism = kScramMechanism);

  struct Verdict {
    bool proven = false;  // False if the password is wrong.
    std::string answer = {};
  };
  absl::StatusOr<Verdict> Final(absl::string_view message);

 private:
  // Takes the GS2 header from the front of `message`, and sets channel_binding_.
  absl::Status TakeHeader(absl::string_view mechanism, absl::string_view* message);

  const ScramVerifier verifier_;
  const std::string end_point_;
  std::string nonce_;  // After First(), the client's nonce followed by the server's.
  std::string channel_binding_;
  std::string first_messages_;  // The first message of each side. Both signatures cover them.
};

}  // namespace sql

#endif  // SQL_ENGINE_ROLES_SCRAM_H_
