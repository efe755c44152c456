#include "sql/extensions/pgcrypto/digests.h"

#include <openssl/evp.h>
#include <openssl/hmac.h>

#include "absl/status/status.h"
#include "absl/strings/str_cat.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/pgcrypto/extension.h"

namespace sql {
namespace {

absl::Status NoSuchDigest(const std::string& name) {
  return SqlError(sqlstate::kInvalidParameter,
                  absl::StrCat("Cannot use \"", name, "\": No such hash algorithm"));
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

constexpr FunctionEntry kDigestFunctions[] = {
    {"digest(text, text) bytea", Wrap<NamedDigest>},
    {"digest(bytea, text) bytea", Wrap<NamedDigest>},
    {"hmac(text, text, text) bytea", Wrap<KeyedDigest>},
    {"hmac(bytea, bytea, text) bytea", Wrap<KeyedDigest>},
};

}  // namespace

absl::StatusOr<std::string> NamedDigest(const std::string& data, const std::string& name) {
  const EVP_MD* const method = EVP_get_digestbyname(name.c_str());
  unsigned char digest[EVP_MAX_MD_SIZE];
  unsigned size = 0;
  if (method == nullptr ||
      EVP_Digest(data.data(), data.size(), digest, &size, method, nullptr) != 1)
    return NoSuchDigest(name);
  return std::string(digest, digest + size);
}

FunctionEntries DigestFunctions() { return kDigestFunctions; }

}  // namespace sql
