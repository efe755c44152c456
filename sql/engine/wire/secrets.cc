#include "sql/engine/wire/secrets.h"

#include <cstring>

#include "absl/strings/escaping.h"
#include "absl/strings/str_cat.h"

namespace sql::wire {

int32_t Secrets::CancelKey(int32_t process_id) const {
  const std::string bytes = HmacSha256(secret_, absl::StrCat("cancel ", process_id));
  int32_t key = 0;
  std::memcpy(&key, bytes.data(), sizeof(key));
  return key;
}

std::string Secrets::Nonce() {
  const std::string bytes = HmacSha256(secret_, absl::StrCat("nonce ", ++nonces_));
  return absl::Base64Escape(absl::string_view(bytes).substr(0, 18));
}

ScramVerifier Secrets::VerifierOfNobody(const std::string& user) const {
  return {.iterations = kScramIterations,
          .salt = HmacSha256(secret_, absl::StrCat("salt ", user)).substr(0, 16),
          .stored_key = HmacSha256(secret_, absl::StrCat("key ", user)),
          .server_key = HmacSha256(secret_, absl::StrCat("server key ", user))};
}

}  // namespace sql::wire
