// The functions of pgcrypto that make secrets and hash passwords. libxcrypt does the hashing.
#include <crypt.h>

#include <algorithm>
#include <cstdint>
#include <memory>
#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "sql/extensions/pgcrypto/ciphers.h"
#include "sql/extensions/pgcrypto/extension.h"

namespace sql {

using runtime::Task;

namespace {

struct HashMethod {
  const char* name;
  const char* prefix;
  int64_t default_count;
  int64_t count_min;
  int64_t count_max;
};
// Nothing interrupts a hash. With the greatest count of `bf`, it takes some seconds.
constexpr HashMethod kBlowfish = {"bf", "$2a$", 6, 4, 16};
constexpr HashMethod kHashMethods[] = {
    kBlowfish, {"des", "", 0, 0, 0}, {"md5", "$1$", 0, 0, 0}, {"xdes", "_", 725, 1, 0xFFFFFF}};

Task<absl::StatusOr<Datum>> GenerateRandomBytes(const Function*, Row arguments, Frame*) {
  const int64_t count = arguments[0].integer();
  if (count < 1 || count > 1024) co_return SqlError("39000", "Length not in range");
  CO_ASSIGN_OR_RETURN(std::string bytes, SecretBytes(count));
  co_return Datum(std::move(bytes));
}

absl::StatusOr<Datum> SaltFor(const std::string& name, int64_t count) {
  const HashMethod* const method =
      std::ranges::find(kHashMethods, absl::AsciiStrToLower(name), &HashMethod::name);
  if (method == std::end(kHashMethods))
    return SqlError(sqlstate::kInvalidParameter, "gen_salt: Unknown salt algorithm");
  if (count == 0) count = method->default_count;
  if (count < method->count_min || count > method->count_max)
    return SqlError(sqlstate::kInvalidParameter, "gen_salt: Incorrect number of rounds");
  ASSIGN_OR_RETURN(const std::string random, SecretBytes(16));
  char salt[CRYPT_GENSALT_OUTPUT_SIZE];
  if (crypt_gensalt_rn(method->prefix, static_cast<uint64_t>(count), random.data(),
                       static_cast<int>(random.size()), salt, sizeof(salt)) == nullptr)
    return NotSupported(absl::StrCat("the salt algorithm ", name));
  return Datum(std::string(salt));
}

Task<absl::StatusOr<Datum>> GenerateSalt(const Function*, Row arguments, Frame*) {
  co_return SaltFor(arguments[0].text(), arguments.size() > 1 ? arguments[1].integer() : 0);
}

// libxcrypt knows more methods than pgcrypto, and some of them may take hours.
absl::Status CheckSalt(const std::string& salt) {
  if (!salt.starts_with('$') || salt.starts_with("$1$")) return absl::OkStatus();
  int64_t count = 0;
  if (!salt.starts_with("$2") || salt.size() < 6 || !absl::SimpleAtoi(salt.substr(4, 2), &count))
    return SqlError(sqlstate::kInvalidParameter, "invalid salt");
  if (count <= kBlowfish.count_max) return absl::OkStatus();
  return SqlError(sqlstate::kLimitExceeded,
                  absl::StrCat("the cost of a Blowfish salt can be at most ", kBlowfish.count_max));
}

std::string Crypted(const std::string& password, const std::string& salt) {
  const auto memory = std::make_unique<crypt_data>();
  const char* const hash = crypt_rn(password.c_str(), salt.c_str(), memory.get(), sizeof(*memory));
  return hash != nullptr ? hash : "";
}

Task<absl::StatusOr<Datum>> CryptPassword(const Function*, Row arguments, Frame* frame) {
  CO_RETURN_IF_ERROR(CheckSalt(arguments[1].text()));
  if (arguments[0].text().size() >= CRYPT_MAX_PASSPHRASE_SIZE) {
    co_return SqlError(sqlstate::kLimitExceeded, absl::StrCat("a password must be shorter than ",
                                                              CRYPT_MAX_PASSPHRASE_SIZE, " bytes"));
  }
  auto work = [password = arguments[0].text(), salt = arguments[1].text()] {
    return Crypted(password, salt);
  };
  std::string hash = co_await runtime::RunBlocking(&frame->session().database.world().blocking(),
                                                   std::move(work), runtime::Blocks::kForClient);
  if (hash.empty()) co_return SqlError(sqlstate::kInvalidParameter, "invalid salt");
  co_return Datum(std::move(hash));
}

constexpr FunctionEntry kPasswordFunctions[] = {
    {"crypt(text, text) text", CryptPassword, kOnAnyNode, runtime::Level::k2},
    {"gen_random_bytes(int4) bytea", GenerateRandomBytes, kRecorded | kOnAnyNode,
     runtime::Level::k2},
    {"gen_salt(text) text", GenerateSalt, kRecorded | kOnAnyNode, runtime::Level::k2},
    {"gen_salt(text, int4) text", GenerateSalt, kRecorded | kOnAnyNode, runtime::Level::k2},
};

}  // namespace

FunctionEntries PasswordFunctions() { return kPasswordFunctions; }

}  // namespace sql
