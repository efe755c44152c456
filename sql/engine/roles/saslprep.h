// SaslPrep: the normalization that SCRAM applies to a password before it is hashed (RFC 4013).
#ifndef SQL_ENGINE_ROLES_SASLPREP_H_
#define SQL_ENGINE_ROLES_SASLPREP_H_

#include <string>

#include "absl/strings/string_view.h"

namespace sql {

// As in PostgreSQL and libpq, a password that SASLprep rejects is returned unchanged.
std::string SaslPrep(absl::string_view password);

}  // namespace sql

#endif  // SQL_ENGINE_ROLES_SASLPREP_H_
