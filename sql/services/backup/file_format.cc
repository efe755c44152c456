#include "sql/services/backup/file_format.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>
#include <xxhash.h>
#include <zstd.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <utility>

#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "storage/coding.h"

namespace sql::backup {
namespace {

constexpr absl::string_view kMagic = "isobackup";
constexpr char kFormat = 1;
constexpr size_t kHeaderBytes = kMagic.size() + 2;
constexpr size_t kKeyBytes = 32;
constexpr size_t kHashBytes = SHA256_DIGEST_LENGTH;
constexpr size_t kNonceBytes = 12;
constexpr size_t kTagBytes = 16;
constexpr size_t kPlainBytesMax = 1'000'000'000;

const unsigned char* In(absl::string_view bytes) {
  return reinterpret_cast<const unsigned char*>(bytes.data());
}
unsigned char* Out(std::string* bytes) { return reinterpret_cast<unsigned char*>(bytes->data()); }

// Runs AES-256-GCM in place. Encryption sets the tag, and decryption checks it.
bool RunCipher(bool encrypt, absl::string_view key, absl::string_view nonce, std::string* text,
               std::string* tag) {
  const std::unique_ptr<EVP_CIPHER_CTX, decltype(&EVP_CIPHER_CTX_free)> owned(EVP_CIPHER_CTX_new(),
                                                                              EVP_CIPHER_CTX_free);
  EVP_CIPHER_CTX* const cipher = owned.get();
  int length = 0;
  return cipher != nullptr && key.size() == 2 * kKeyBytes &&
         EVP_CipherInit(cipher, EVP_aes_256_gcm(), In(key), In(nonce), encrypt ? 1 : 0) == 1 &&
         EVP_CipherUpdate(cipher, Out(text), &length, In(*text), static_cast<int>(text->size())) ==
             1 &&
         (encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_SET_TAG, kTagBytes, Out(tag)) == 1) &&
         EVP_CipherFinal(cipher, Out(text) + length, &length) == 1 &&
         (!encrypt || EVP_CIPHER_CTX_ctrl(cipher, EVP_CTRL_GCM_GET_TAG, kTagBytes, Out(tag)) == 1);
}

// The nonce is a keyed hash of the text, so nodes need no agreement to keep their nonces apart.
absl::StatusOr<std::string> Encrypt(std::string text, const pb::Place& place) {
  const absl::string_view key = absl::ClippedSubstr(place.key(), kKeyBytes);
  std::string nonce(kHashBytes, '\0');
  std::string tag(kTagBytes, '\0');
  if (HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), In(text), text.size(),
           Out(&nonce), nullptr) == nullptr ||
      !RunCipher(true, place.key(), nonce, &text, &tag)) {
    return absl::FailedPreconditionError("OpenSSL cannot encrypt");
  }
  return absl::StrCat(place.salt(), nonce.substr(0, kNonceBytes), tag, text);
}

absl::StatusOr<std::string> Decrypt(absl::string_view body, pb::Place* place) {
  if (place->passphrase().empty())
    return absl::InvalidArgumentError("is encrypted, and no passphrase was given");
  if (body.size() < kSaltBytes + kNonceBytes + kTagBytes)
    return absl::DataLossError("is too short");
  RETURN_IF_ERROR(DeriveKey(body.substr(0, kSaltBytes), place));
  body.remove_prefix(kSaltBytes);
  std::string tag(body.substr(kNonceBytes, kTagBytes));
  std::string text(body.substr(kNonceBytes + kTagBytes));
  if (RunCipher(false, place->key(), body.substr(0, kNonceBytes), &text, &tag)) return text;
  return absl::InvalidArgumentError("cannot be decrypted with this passphrase");
}

absl::StatusOr<std::string> Decompress(absl::string_view packed) {
  const uint64_t size = ZSTD_getFrameContentSize(packed.data(), packed.size());
  if (size <= kPlainBytesMax) {
    std::string plain(size, '\0');
    if (ZSTD_decompress(plain.data(), size, packed.data(), packed.size()) == size) return plain;
  }
  return absl::DataLossError("is damaged: it cannot be decompressed");
}

}  // namespace

void AppendVersion(const RowVersion& version, std::string* list) {
  storage::AppendBytes(version.key, list);
  storage::AppendFixed64(static_cast<uint64_t>(version.timestamp.nanoseconds()), list);
  list->push_back(version.value ? 1 : 0);
  if (version.value) storage::AppendBytes(*version.value, list);
}

absl::Status ForEachVersion(absl::string_view list,
                            absl::FunctionRef<void(const RowVersion&)> visit) {
  storage::Decoder rest(list);
  while (!rest.at_end()) {
    RowVersion version;
    version.key = rest.TakeBytes();
    version.timestamp = runtime::Timestamp(static_cast<int64_t>(rest.TakeFixed64()));
    const uint8_t has_value = rest.TakeByte();
    if (has_value > 1) return absl::DataLossError("a backup's list of versions is corrupt");
    if (has_value == 1) version.value = rest.TakeBytes();
    if (!rest.failed()) visit(version);
  }
  return rest.Finish("a backup's list of versions");
}

void AddRow(absl::string_view key, absl::string_view value, pb::Checksum* checksum) {
  const uint64_t seed = XXH3_64bits(key.data(), key.size());
  checksum->set_rows(checksum->rows() + 1);
  checksum->set_sum(checksum->sum() + XXH3_64bits_withSeed(value.data(), value.size(), seed));
}

// The sums wrap around, so a part of a checksum may be negative.
void RemoveRow(absl::string_view key, absl::string_view value, pb::Checksum* checksum) {
  pb::Checksum row;
  AddRow(key, value, &row);
  checksum->set_rows(checksum->rows() - 1);
  checksum->set_sum(checksum->sum() - row.sum());
}

void AddChecksum(const pb::Checksum& part, pb::Checksum* checksum) {
  checksum->set_rows(checksum->rows() + part.rows());
  checksum->set_sum(checksum->sum() + part.sum());
}

std::string Sha256(absl::string_view bytes) {
  std::string hash(kHashBytes, '\0');
  SHA256(In(bytes), bytes.size(), Out(&hash));
  return hash;
}

absl::Status DeriveKey(absl::string_view salt, pb::Place* place) {
  if (place->passphrase().empty() || place->salt() == salt) return absl::OkStatus();
  std::string key(2 * kKeyBytes, '\0');
  if (EVP_PBE_scrypt(place->passphrase().data(), place->passphrase().size(), In(salt), salt.size(),
                     1 << 15, 8, 1, 64 << 20, Out(&key), key.size()) != 1) {
    return absl::FailedPreconditionError("needs a key that OpenSSL cannot derive");
  }
  place->set_salt(std::string(salt));
  place->set_key(std::move(key));
  return absl::OkStatus();
}

absl::StatusOr<std::string> Seal(absl::string_view plain, const pb::Place& place) {
  if (plain.size() > kPlainBytesMax) return absl::FailedPreconditionError("it exceeds 1 GB");
  std::string body(ZSTD_compressBound(plain.size()), '\0');
  const size_t size = ZSTD_compress(body.data(), body.size(), plain.data(), plain.size(), 1);
  if (ZSTD_isError(size) != 0) return absl::FailedPreconditionError(ZSTD_getErrorName(size));
  body.resize(size);
  const bool encrypted = !place.passphrase().empty();
  if (encrypted) {
    ASSIGN_OR_RETURN(body, Encrypt(std::move(body), place));
  }
  std::string sealed = std::string(kMagic) + kFormat + static_cast<char>(encrypted) + body;
  sealed += Sha256(sealed);
  return sealed;
}

absl::string_view HashOfSealed(absl::string_view sealed) {
  return sealed.substr(sealed.size() - std::min(sealed.size(), kHashBytes));
}

absl::StatusOr<std::string> Unseal(absl::string_view sealed, pb::Place* place) {
  if (sealed.size() < kHeaderBytes + kHashBytes || !absl::StartsWith(sealed, kMagic))
    return absl::DataLossError("is damaged, or was not written by Isochron");
  const absl::string_view hashed = sealed.substr(0, sealed.size() - kHashBytes);
  if (Sha256(hashed) != HashOfSealed(sealed))
    return absl::DataLossError("is damaged: its hash does not match");
  if (sealed[kMagic.size()] != kFormat)
    return absl::InvalidArgumentError("has the format of a later release");
  const absl::string_view body = hashed.substr(kHeaderBytes);
  if (sealed[kHeaderBytes - 1] != 0) {
    ASSIGN_OR_RETURN(const std::string packed, Decrypt(body, place));
    return Decompress(packed);
  }
  // Otherwise anyone who can write to the place could replace an encrypted backup.
  if (!place->passphrase().empty())
    return absl::InvalidArgumentError("is not encrypted, but a passphrase was given");
  return Decompress(body);
}

}  // namespace sql::backup
