// OpenPGP messages that a password encrypts (RFC 4880). This file frames the packets. OpenSSL
// encrypts and hashes them, and zlib compresses them.
//
// Guarantee:   nothing in a decrypted message is read before its checksum has passed.
// Errors:      39000 for a wrong password or a damaged message, and 0A000 for a missing algorithm.
#ifndef SQL_EXTENSIONS_PGCRYPTO_PGP_MESSAGE_H_
#define SQL_EXTENSIONS_PGCRYPTO_PGP_MESSAGE_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

struct PgpContent {
  char format = 'b';  // 'b' is binary, 't' is text, and 'u' is text in UTF-8.
  std::string data;
};

// The algorithms have the numbers of the RFC.
struct PgpAlgorithms {
  int cipher = 7;    // AES-128.
  int digest = 2;    // SHA-1.
  int key_mode = 3;  // 0 hashes the password, 1 adds a salt, and 3 also repeats them.
  int hashed_bytes = 253'952;
  int compression = 0;
  int compression_level = 6;
};

absl::StatusOr<std::string> SealPgpMessage(const PgpContent& content, absl::string_view password,
                                           const PgpAlgorithms& algorithms);
absl::StatusOr<PgpContent> OpenPgpMessage(absl::string_view message, absl::string_view password);

}  // namespace sql

#endif  // SQL_EXTENSIONS_PGCRYPTO_PGP_MESSAGE_H_
