#include "sql/engine/expression/functions/identifiers/random_uuid.h"

#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdint>

#include "absl/strings/str_cat.h"
#include "runtime/base/random.h"

namespace sql {
namespace {

const std::string& SecretOfUuids(const std::string& at_first = {}) {
  static const auto* const kSecret = new std::string(at_first);
  return *kSecret;
}

}  // namespace

Uuid WithVersion(int version, Uuid uuid) {
  uuid[6] = static_cast<uint8_t>(version << 4 | (uuid[6] & 0x0F));
  uuid[8] = static_cast<uint8_t>(0x80 | (uuid[8] & 0x3F));
  return uuid;
}

Uuid RandomUuid(const Evaluation& in) {
  runtime::Random& random = in.session->random();
  const uint64_t first = random.Next();
  const std::string input = absl::StrCat(SecretOfUuids(), first, " ", random.Next());
  std::array<unsigned char, SHA256_DIGEST_LENGTH> hash{};
  SHA256(reinterpret_cast<const unsigned char*>(input.data()), input.size(), hash.data());
  Uuid uuid;
  std::copy_n(hash.begin(), uuid.size(), uuid.begin());
  return WithVersion(4, uuid);
}

void SetSecretOfUuids(const std::string& secret) { SecretOfUuids(secret); }

}  // namespace sql
