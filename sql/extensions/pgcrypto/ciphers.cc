#include "sql/extensions/pgcrypto/ciphers.h"

#include <openssl/err.h>
#include <openssl/rand.h>

#include <memory>

#include "runtime/base/status_macros.h"
#include "runtime/tasks/interrupt.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/value_limit.h"

namespace sql {

absl::Status CipherError(absl::string_view message) {
  ERR_clear_error();  // TLS on the same thread would take the error for its own.
  return SqlError("39000", message);
}

absl::StatusOr<std::string> SecretBytes(int64_t count) {
  std::string bytes(static_cast<size_t>(count), '\0');
  if (RAND_bytes(reinterpret_cast<unsigned char*>(bytes.data()), static_cast<int>(count)) != 1)
    return CipherError("could not generate a random number");
  return bytes;
}

absl::StatusOr<std::string> RunCipher(CipherUse use, CipherWay way, absl::string_view data) {
  constexpr size_t kPieceBytes = 64 << 10;
  const auto bytes = [](const char* text) { return reinterpret_cast<const unsigned char*>(text); };
  const bool encrypts = way == CipherWay::kEncrypt;
  const char* const failure =
      encrypts ? "encrypt error: Encryption failed" : "decrypt error: Decryption failed";
  use.key.resize(EVP_MAX_KEY_LENGTH);
  use.vector.resize(EVP_MAX_IV_LENGTH);
  const std::unique_ptr<EVP_CIPHER_CTX, void (*)(EVP_CIPHER_CTX*)> state(EVP_CIPHER_CTX_new(),
                                                                         EVP_CIPHER_CTX_free);
  if (state == nullptr || EVP_CipherInit_ex(state.get(), use.cipher, nullptr, bytes(use.key.data()),
                                            bytes(use.vector.data()), encrypts ? 1 : 0) != 1)
    return CipherError(failure);
  EVP_CIPHER_CTX_set_padding(state.get(), use.pads ? 1 : 0);
  RETURN_IF_ERROR(CheckValueBytes(data.size() + EVP_MAX_BLOCK_LENGTH));
  std::string result(data.size() + EVP_MAX_BLOCK_LENGTH, '\0');
  auto* const out = reinterpret_cast<unsigned char*>(result.data());
  size_t size = 0;
  int more = 0;
  for (size_t at = 0; at < data.size(); at += kPieceBytes) {
    RETURN_IF_ERROR(runtime::CheckInterrupt());
    const absl::string_view piece = data.substr(at, kPieceBytes);
    if (EVP_CipherUpdate(state.get(), out + size, &more, bytes(piece.data()),
                         static_cast<int>(piece.size())) != 1)
      return CipherError(failure);
    size += static_cast<size_t>(more);
  }
  if (EVP_CipherFinal_ex(state.get(), out + size, &more) != 1) return CipherError(failure);
  result.resize(size + static_cast<size_t>(more));
  return result;
}

}  // namespace sql
