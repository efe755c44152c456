#include "runtime/real/logins/tokens.h"

#include <cjose/cjose.h>
#include <openssl/err.h>

#include <algorithm>
#include <array>
#include <chrono>
#include <memory>
#include <nlohmann/json.hpp>
#include <optional>

#include "absl/cleanup/cleanup.h"
#include "absl/strings/ascii.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "runtime/base/json_text.h"

namespace real {
namespace {

constexpr size_t kTokenBytesMax = 32768;
constexpr size_t kSigningKeysMax = 100;
constexpr size_t kRsaBitsMin = 2048;
// The provider's clock may be ahead of ours by this many seconds.
constexpr double kProviderLeadMax = 60;
// Keeps the result within the range of a Duration.
constexpr double kValidSecondsMax = 1e9;

constexpr std::array kTokenAlgorithms = {"RS256", "RS384", "RS512", "PS256", "PS384",
                                         "PS512", "ES256", "ES384", "ES512"};

nlohmann::json ParseOutsideJson(absl::string_view text) {
  return nlohmann::json::parse(text.begin(), text.end(), nullptr, /*allow_exceptions=*/false);
}

// Whether the text is well-formed base64url, with or without padding. cjose must get no other
// text, because it aborts the process on a misplaced '='.
bool IsBase64Url(absl::string_view text) {
  while (!text.empty() && text.back() == '=') text.remove_suffix(1);
  return text.size() % 4 != 1 && std::ranges::all_of(text, [](unsigned char letter) {
           return absl::ascii_isalnum(letter) || letter == '-' || letter == '_';
         });
}

// Returns null if the text is not a well-formed token.
cjose_jws_t* ImportToken(const std::string& text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, '.');
  if (parts.size() != 3 || !std::ranges::all_of(parts, IsBase64Url)) return nullptr;
  return cjose_jws_import(text.data(), text.size(), nullptr);
}

// Returns "" unless the member is a string.
std::string TextMember(const nlohmann::json& object, const std::string& name) {
  const auto member = object.find(name);
  return member != object.end() && member->is_string() ? member->get<std::string>() : "";
}

std::optional<double> NumberMember(const nlohmann::json& object, const std::string& name) {
  const auto member = object.find(name);
  if (member == object.end() || !member->is_number()) return std::nullopt;
  return member->get<double>();
}

// Whether the claim is `wanted`, or a list that has it.
bool ClaimHas(const nlohmann::json& claims, const std::string& name, const std::string& wanted) {
  const auto is_wanted = [&wanted](const nlohmann::json& value) {
    return value.is_string() && value.get_ref<const std::string&>() == wanted;
  };
  const auto claim = claims.find(name);
  if (claim == claims.end()) return false;
  return claim->is_array() ? std::any_of(claim->begin(), claim->end(), is_wanted)
                           : is_wanted(*claim);
}

std::string HeaderOfToken(cjose_jws_t* token, const char* name) {
  const char* const value = cjose_header_get(cjose_jws_get_protected(token), name, nullptr);
  return value != nullptr ? value : "";
}

bool HasSigned(const SigningKey& key, cjose_jws_t* token) {
  cjose_jwk_t* const imported = cjose_jwk_import(key.json.data(), key.json.size(), nullptr);
  if (imported == nullptr) return false;
  const absl::Cleanup release = [imported] { cjose_jwk_release(imported); };
  if (key.type == "RSA" && cjose_jwk_get_keysize(imported, nullptr) < kRsaBitsMin) return false;
  return cjose_jws_verify(token, imported, nullptr);
}

absl::Status CheckSignature(cjose_jws_t* token, const std::vector<SigningKey>& keys) {
  const std::string algorithm = HeaderOfToken(token, "alg");
  if (std::ranges::count(kTokenAlgorithms, algorithm) == 0)
    return absl::UnauthenticatedError("the token is not signed with RSA or ECDSA");
  if (char* const critical =
          cjose_header_get_raw(cjose_jws_get_protected(token), "crit", nullptr)) {
    cjose_get_dealloc()(critical);
    return absl::UnauthenticatedError("the token demands an extension that is not supported");
  }
  const std::string id = HeaderOfToken(token, "kid");
  const std::string type = algorithm.starts_with("ES") ? "EC" : "RSA";
  for (const SigningKey& key : keys) {
    const bool fits = key.type == type && (id.empty() || key.id == id) &&
                      (key.algorithm.empty() || key.algorithm == algorithm);
    if (fits && HasSigned(key, token)) return absl::OkStatus();
  }
  return absl::NotFoundError("no key of the provider has signed the token");
}

absl::StatusOr<runtime::Duration> CheckClaims(const nlohmann::json& claims,
                                              const runtime::TokenOptions& options,
                                              const std::string& user, double now) {
  if (TextMember(claims, "iss") != options.issuer)
    return absl::UnauthenticatedError("the token is from another issuer");
  if (!ClaimHas(claims, "aud", options.audience))
    return absl::UnauthenticatedError("the token is for another audience");
  const std::optional<double> expires = NumberMember(claims, "exp");
  if (!expires) return absl::UnauthenticatedError("the token has no time of expiry");
  if (*expires <= now) return absl::UnauthenticatedError("the token has expired");
  if (claims.contains("nbf") &&
      NumberMember(claims, "nbf").value_or(*expires + now) > now + kProviderLeadMax) {
    return absl::UnauthenticatedError("the token is not valid yet");
  }
  if (!ClaimHas(claims, options.claim, user)) {
    return absl::UnauthenticatedError(
        absl::StrCat("the token's claim ", options.claim, " does not name this role"));
  }
  // Some providers let a user enter any address.
  const auto verified = claims.find("email_verified");
  if (options.claim == "email" && verified != claims.end() && *verified != true &&
      *verified != "true") {
    return absl::UnauthenticatedError("the provider has not verified the token's email address");
  }
  return std::chrono::duration_cast<runtime::Duration>(
      std::chrono::duration<double>(std::min(*expires - now, kValidSecondsMax)));
}

}  // namespace

absl::StatusOr<std::string> ReadDiscovery(const std::string& document, const std::string& issuer) {
  const nlohmann::json provider = ParseOutsideJson(document);
  if (TextMember(provider, "issuer") != issuer)
    return absl::FailedPreconditionError("its discovery document does not name this issuer");
  std::string address = TextMember(provider, "jwks_uri");
  if (address.starts_with("https://") ||
      (address.starts_with("http://") && issuer.starts_with("http://"))) {
    return address;
  }
  return absl::FailedPreconditionError("its discovery document has no jwks_uri with https");
}

absl::StatusOr<std::vector<SigningKey>> ReadKeySet(const std::string& document) {
  const nlohmann::json set = ParseOutsideJson(document);
  const auto listed = set.find("keys");
  if (listed == set.end() || !listed->is_array() || listed->size() > kSigningKeysMax) {
    return absl::FailedPreconditionError(
        absl::StrCat("its jwks_uri has no set of at most ", kSigningKeysMax, " keys"));
  }
  std::vector<SigningKey> keys;
  for (const nlohmann::json& key : *listed) {
    const std::string type = TextMember(key, "kty");
    const std::string use = TextMember(key, "use");
    if ((type != "RSA" && type != "EC") || (!use.empty() && use != "sig")) continue;
    const auto is_readable = [&key](const char* name) {
      return IsBase64Url(TextMember(key, name));
    };
    if (!std::ranges::all_of(std::array{"n", "e", "x", "y"}, is_readable)) continue;
    nlohmann::json public_part;
    for (const char* const name : {"kty", "n", "e", "crv", "x", "y"}) {
      if (key.contains(name)) public_part[name] = TextMember(key, name);
    }
    keys.push_back({.id = TextMember(key, "kid"),
                    .type = type,
                    .algorithm = TextMember(key, "alg"),
                    .json = runtime::JsonText(public_part)});
  }
  return keys;
}

absl::StatusOr<runtime::Duration> VerifyToken(const std::string& token,
                                              const std::vector<SigningKey>& keys,
                                              const runtime::TokenOptions& options,
                                              const std::string& user, int64_t now) {
  if (token.size() > kTokenBytesMax)
    return absl::UnauthenticatedError("the token is longer than 32 kB");
  const absl::Cleanup clear = [] { ERR_clear_error(); };
  const std::unique_ptr<cjose_jws_t, decltype(&cjose_jws_release)> read(ImportToken(token),
                                                                        cjose_jws_release);
  uint8_t* payload = nullptr;
  size_t size = 0;
  if (read == nullptr || !cjose_jws_get_plaintext(read.get(), &payload, &size, nullptr))
    return absl::UnauthenticatedError("the password is not a signed JSON Web Token");
  if (absl::Status signature = CheckSignature(read.get(), keys); !signature.ok()) return signature;
  return CheckClaims(ParseOutsideJson({reinterpret_cast<const char*>(payload), size}), options,
                     user, static_cast<double>(now));
}

}  // namespace real
