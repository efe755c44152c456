// Turns the password of CREATE ROLE or ALTER ROLE into what a role stores.
#ifndef SQL_ENGINE_ROLES_PASSWORDS_H_
#define SQL_ENGINE_ROLES_PASSWORDS_H_

#include <string>

#include "absl/status/statusor.h"

namespace sql {

// Returns the verifier to store for a statement's password. An empty password gives "", and a SCRAM
// verifier is kept unchanged. Fails with 0A000 for an MD5 hash. Hashing deliberately takes
// milliseconds. For `salt`, see MakeScramVerifier().
absl::StatusOr<std::string> VerifierOf(const std::string& password, std::string salt);

}  // namespace sql

#endif  // SQL_ENGINE_ROLES_PASSWORDS_H_
