// The functions of the extension uuid-ossp (RFC 4122), and the digests of pgcrypto.
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <algorithm>
#include <array>
#include <cstdint>
#include <string>

#include "absl/status/status.h"
#include "absl/status/statusor.h"
#include "absl/strings/str_cat.h"
#include "runtime/random.h"
#include "runtime/status_macros.h"
#include "sql/expression/functions/random_uuid.h"
#include "sql/expression/registry.h"
#include "sql/expression/wrap.h"
#include "sql/types/error.h"
#include "sql/types/time/calendar.h"

namespace sql {
namespace {

absl::Status NoSuchDigest(const std::string& name) {
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("Cannot use \"", name, "\": No such hash algorithm"));
}

absl::StatusOr<std::string> NamedDigest(const std::string& data, const std::string& name) {
  const EVP_MD* const method = EVP_get_digestbyname(name.c_str());
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (method == nullptr ||
      EVP_Digest(data.data(), data.size(), digest, &size, method, nullptr) != 1)
    return NoSuchDigest(name);
  return std::string(digest, digest + size);
}

absl::StatusOr<std::string> KeyedDigest(const std::string& data, const std::string& key,
                                        const std::string& name) {
  const EVP_MD* const method = EVP_get_digestbyname(name.c_str());
  const auto* const bytes = reinterpret_cast<const unsigned char*>(data.data());
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (method == nullptr || HMAC(method, key.data(), static_cast<int>(key.size()), bytes,
                                data.size(), digest, &size) == nullptr)
    return NoSuchDigest(name);
  return std::string(digest, digest + size);
}

Uuid UuidOfHalves(uint64_t high, uint64_t low) {
  Uuid uuid;
  for (size_t i = 0; i < uuid.size(); ++i)
    uuid[i] = static_cast<uint8_t>((i < 8 ? high : low) >> (56 - i % 8 * 8));
  return uuid;
}

Uuid WithVersion(int version, Uuid uuid) {
  uuid[6] = static_cast<uint8_t>(version << 4 | (uuid[6] & 0x0F));
  uuid[8] = static_cast<uint8_t>(0x80 | (uuid[8] & 0x3F));
  return uuid;
}

const std::string& SecretOfUuids(const std::string& at_first = {}) {
  static const auto* const kSecret = new std::string(at_first);
  return *kSecret;
}

// The node is a random multicast address, which the RFC allows in place of a hardware address.
Uuid TimeBasedUuid(const Evaluation& in) {
  constexpr uint64_t kMulticast = uint64_t{1} << 40;
  const auto ticks =
      static_cast<uint64_t>(10 * (in.session->clock() - DaysOf({1582, 10, 15}) * kPerDay));
  const uint64_t time = ticks << 32 | (ticks >> 32 & 0xFFFF) << 16 | ticks >> 48;
  uint64_t node = 0;
  for (const uint8_t byte : RandomUuid(in)) node = node << 8 | byte;
  return WithVersion(1, UuidOfHalves(time, node | kMulticast));
}

template <int kVersion>
absl::StatusOr<Uuid> NameBasedUuid(const Uuid& space, const std::string& name) {
  ASSIGN_OR_RETURN(
      const std::string digest,
      NamedDigest(std::string(space.begin(), space.end()) + name, kVersion == 3 ? "md5" : "sha1"));
  Uuid uuid;
  std::copy(digest.begin(), digest.begin() + uuid.size(), uuid.begin());
  return WithVersion(kVersion, uuid);
}

Uuid NilUuid() { return {}; }
template <uint64_t kNumber>
Uuid NamespaceUuid() {
  return UuidOfHalves(0x6ba7b810'9dad'11d1 + (kNumber << 32), 0x80b4'00c04fd430c8);
}

constexpr FunctionEntry kUuidFunctions[] = {
    {"uuid_generate_v1() uuid", Wrap<TimeBasedUuid>, kVolatile},
    {"uuid_generate_v1mc() uuid", Wrap<TimeBasedUuid>, kVolatile},
    {"uuid_generate_v3(uuid, text) uuid", Wrap<NameBasedUuid<3>>},
    {"uuid_generate_v4() uuid", Wrap<RandomUuid>, kVolatile},
    {"uuid_generate_v5(uuid, text) uuid", Wrap<NameBasedUuid<5>>},
    {"uuid_nil() uuid", Wrap<NilUuid>},
    {"uuid_ns_dns() uuid", Wrap<NamespaceUuid<0>>},
    {"uuid_ns_url() uuid", Wrap<NamespaceUuid<1>>},
    {"uuid_ns_oid() uuid", Wrap<NamespaceUuid<2>>},
    {"uuid_ns_x500() uuid", Wrap<NamespaceUuid<4>>},
};

constexpr FunctionEntry kDigestFunctions[] = {
    {"digest(text, text) bytea", Wrap<NamedDigest>},
    {"digest(bytea, text) bytea", Wrap<NamedDigest>},
    {"hmac(text, text, text) bytea", Wrap<KeyedDigest>},
    {"hmac(bytea, bytea, text) bytea", Wrap<KeyedDigest>},
};

}  // namespace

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

FunctionEntries UuidFunctions() { return kUuidFunctions; }
FunctionEntries DigestFunctions() { return kDigestFunctions; }

}  // namespace sql
