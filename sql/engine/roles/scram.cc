#include "sql/engine/roles/scram.h"

#include <openssl/crypto.h>
#include <openssl/evp.h>
#include <openssl/hmac.h>
#include <openssl/sha.h>

#include <array>
#include <utility>
#include <vector>

#include "absl/strings/escaping.h"
#include "absl/strings/match.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/check.h"
#include "runtime/base/status_macros.h"
#include "sql/engine/roles/saslprep.h"
#include "sql/engine/types/error.h"

namespace sql {
namespace {

constexpr size_t kKeyBytes = SHA256_DIGEST_LENGTH;

const unsigned char* Unsigned(absl::string_view text) {
  return reinterpret_cast<const unsigned char*>(text.data());
}

std::string Xor(std::string a, absl::string_view b) {
  CHECK_EQ(a.size(), b.size());
  for (size_t i = 0; i < a.size(); ++i) a[i] = static_cast<char>(a[i] ^ b[i]);
  return a;
}

// Compares in constant time, so that timing does not reveal where the strings differ.
bool Same(absl::string_view a, absl::string_view b) {
  return a.size() == b.size() && CRYPTO_memcmp(a.data(), b.data(), a.size()) == 0;
}

// Consumes "<name>=<value>" and its comma from the front of `message`. Returns the value, or "" if
// the attribute is missing.
absl::string_view TakeAttribute(char name, absl::string_view* message) {
  const absl::string_view attribute = message->substr(0, message->find(','));
  if (attribute.size() < 3 || attribute[0] != name || attribute[1] != '=') return {};
  message->remove_prefix(attribute.size());
  absl::ConsumePrefix(message, ",");
  return attribute.substr(2);
}

absl::Status Malformed(absl::string_view what) {
  return SqlError({.sqlstate = sqlstate::kProtocolViolation,
                   .message = "malformed SCRAM message",
                   .detail = std::string(what)});
}

std::string SaltedPassword(absl::string_view password, absl::string_view salt, int iterations) {
  std::array<unsigned char, kKeyBytes> salted;
  const std::string prepared = SaslPrep(password);
  CHECK_EQ(PKCS5_PBKDF2_HMAC(prepared.data(), static_cast<int>(prepared.size()), Unsigned(salt),
                             static_cast<int>(salt.size()), iterations, EVP_sha256(),
                             static_cast<int>(salted.size()), salted.data()),
           1);
  return std::string(salted.begin(), salted.end());
}

}  // namespace

std::string Sha256(absl::string_view text) {
  std::array<unsigned char, kKeyBytes> digest;
  SHA256(Unsigned(text), text.size(), digest.data());
  return std::string(digest.begin(), digest.end());
}

std::string HmacSha256(absl::string_view key, absl::string_view text) {
  std::array<unsigned char, kKeyBytes> digest;
  unsigned int size = 0;
  CHECK(HMAC(EVP_sha256(), key.data(), static_cast<int>(key.size()), Unsigned(text), text.size(),
             digest.data(), &size) != nullptr);
  return std::string(digest.begin(), digest.end());
}

absl::StatusOr<ScramVerifier> ParseScramVerifier(absl::string_view text) {
  const std::vector<absl::string_view> parts = absl::StrSplit(text, absl::ByAnyChar("$:"));
  ScramVerifier verifier;
  if (parts.size() == 5 && parts[0] == kScramMechanism &&
      absl::SimpleAtoi(parts[1], &verifier.iterations) && verifier.iterations > 0 &&
      absl::Base64Unescape(parts[2], &verifier.salt) && !verifier.salt.empty() &&
      absl::Base64Unescape(parts[3], &verifier.stored_key) &&
      verifier.stored_key.size() == kKeyBytes &&
      absl::Base64Unescape(parts[4], &verifier.server_key) &&
      verifier.server_key.size() == kKeyBytes) {
    return verifier;
  }
  return absl::InvalidArgumentError(
      "a SCRAM verifier looks like SCRAM-SHA-256$4096:<salt>$<StoredKey>:<ServerKey>");
}

std::string FormatScramVerifier(const ScramVerifier& verifier) {
  return absl::StrCat(
      kScramMechanism, "$", verifier.iterations, ":", absl::Base64Escape(verifier.salt), "$",
      absl::Base64Escape(verifier.stored_key), ":", absl::Base64Escape(verifier.server_key));
}

ScramProof ProveScramPassword(absl::string_view password, absl::string_view salt, int iterations,
                              absl::string_view messages) {
  const std::string key = SaltedPassword(password, salt, iterations);
  const std::string client_key = HmacSha256(key, "Client Key");
  return {.proof = Xor(client_key, HmacSha256(Sha256(client_key), messages)),
          .server_signature = HmacSha256(HmacSha256(key, "Server Key"), messages)};
}

ScramVerifier MakeScramVerifier(absl::string_view password, std::string salt, int iterations) {
  const std::string key = SaltedPassword(password, salt, iterations);
  return {.iterations = iterations,
          .salt = std::move(salt),
          .stored_key = Sha256(HmacSha256(key, "Client Key")),
          .server_key = HmacSha256(key, "Server Key")};
}

ScramExchange::ScramExchange(ScramVerifier verifier, std::string nonce, std::string end_point)
    : verifier_(std::move(verifier)), end_point_(std::move(end_point)), nonce_(std::move(nonce)) {}

absl::Status ScramExchange::TakeHeader(absl::string_view mechanism, absl::string_view* message) {
  if (mechanism == kScramPlusMechanism && !end_point_.empty()) {
    constexpr absl::string_view kHeader = "p=tls-server-end-point,,";
    if (!absl::ConsumePrefix(message, kHeader)) {
      return Malformed("SCRAM-SHA-256-PLUS requires the channel binding tls-server-end-point.");
    }
    channel_binding_ = absl::Base64Escape(absl::StrCat(kHeader, end_point_));
    return absl::OkStatus();
  }
  if (mechanism != kScramMechanism) {
    return SqlError(sqlstate::kProtocolViolation,
                    "client selected an invalid SASL authentication mechanism");
  }
  // "n": the client does not use channel binding. "y": it would, but saw no offer.
  const absl::string_view header = message->substr(0, 3);
  if (header != "n,," && header != "y,,") {
    return Malformed("SCRAM-SHA-256 takes neither channel binding nor an authorization identity.");
  }
  if (header == "y,," && !end_point_.empty()) {
    return SqlError({.sqlstate = sqlstate::kInvalidAuthorization,
                     .message = "SCRAM channel binding negotiation error",
                     .detail = "The server's offer of channel binding did not reach the client."});
  }
  channel_binding_ = absl::Base64Escape(header);
  message->remove_prefix(header.size());
  return absl::OkStatus();
}

absl::StatusOr<std::string> ScramExchange::First(absl::string_view message,
                                                 absl::string_view mechanism) {
  absl::string_view bare = message;
  RETURN_IF_ERROR(TakeHeader(mechanism, &bare));
  absl::string_view rest = bare;
  // The user name comes from the startup packet, so this attribute may be empty.
  if (!absl::StartsWith(rest, "n=")) return Malformed("The user name is missing.");
  rest.remove_prefix(std::min(rest.find(','), rest.size() - 1) + 1);
  const absl::string_view client_nonce = TakeAttribute('r', &rest);
  if (client_nonce.empty()) return Malformed("The nonce is missing.");
  nonce_.insert(0, client_nonce.data(), client_nonce.size());
  std::string answer = absl::StrCat("r=", nonce_, ",s=", absl::Base64Escape(verifier_.salt),
                                    ",i=", verifier_.iterations);
  first_messages_ = absl::StrCat(bare, ",", answer);
  return answer;
}

absl::StatusOr<ScramExchange::Verdict> ScramExchange::Final(absl::string_view message) {
  const absl::string_view without_proof = message.substr(0, message.rfind(",p="));
  absl::string_view rest = message;
  if (TakeAttribute('c', &rest) != channel_binding_) {
    if (!end_point_.empty()) {
      return SqlError(sqlstate::kInvalidAuthorization, "SCRAM channel binding check failed");
    }
    return Malformed("The channel binding is not that of the first message.");
  }
  if (TakeAttribute('r', &rest) != nonce_) return Malformed("The nonce does not match.");
  std::string proof;
  if (without_proof.size() == message.size() ||
      !absl::Base64Unescape(message.substr(without_proof.size() + 3), &proof) ||
      proof.size() != kKeyBytes) {
    return Malformed("The proof is missing.");
  }
  const std::string signed_text = absl::StrCat(first_messages_, ",", without_proof);
  const std::string client_key = Xor(proof, HmacSha256(verifier_.stored_key, signed_text));
  if (!Same(Sha256(client_key), verifier_.stored_key)) return Verdict{.proven = false};
  return Verdict{.proven = true,
                 .answer = absl::StrCat(
                     "v=", absl::Base64Escape(HmacSha256(verifier_.server_key, signed_text)))};
}

}  // namespace sql
