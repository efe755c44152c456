// OpenSSL's ciphers and random bytes, for the functions of pgcrypto.
// Errors:      39000, as in pgcrypto.
#ifndef SQL_EXTENSIONS_PGCRYPTO_CIPHERS_H_
#define SQL_EXTENSIONS_PGCRYPTO_CIPHERS_H_

#include <openssl/evp.h>

#include <cstdint>
#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

absl::Status CipherError(absl::string_view message);

absl::StatusOr<std::string> SecretBytes(int64_t count);

// The key and the vector are cut to the cipher's sizes, or filled with zeros.
struct CipherUse {
  const EVP_CIPHER* cipher = nullptr;
  std::string key = {};
  std::string vector = {};
  bool pads = false;
};
enum class CipherWay : uint8_t { kDecrypt, kEncrypt };
absl::StatusOr<std::string> RunCipher(CipherUse use, CipherWay way, absl::string_view data);

}  // namespace sql

#endif  // SQL_EXTENSIONS_PGCRYPTO_CIPHERS_H_
