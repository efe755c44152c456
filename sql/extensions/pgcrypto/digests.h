// The hashes that OpenSSL knows by name: digest() and hmac().
#ifndef SQL_EXTENSIONS_PGCRYPTO_DIGESTS_H_
#define SQL_EXTENSIONS_PGCRYPTO_DIGESTS_H_

#include <string>

#include "absl/status/statusor.h"

namespace sql {

// Fails with 22023 for an unknown name.
absl::StatusOr<std::string> NamedDigest(const std::string& data, const std::string& name);

}  // namespace sql

#endif  // SQL_EXTENSIONS_PGCRYPTO_DIGESTS_H_
