// The functions of pgcrypto that encrypt with a key or a password.
#include <openssl/evp.h>

#include <string>
#include <utility>

#include "absl/strings/ascii.h"
#include "absl/strings/numbers.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"
#include "absl/strings/str_split.h"
#include "absl/strings/strip.h"
#include "runtime/base/status_macros.h"
#include "runtime/world/blocking.h"
#include "sql/engine/expression/wrap.h"
#include "sql/engine/frame/frame.h"
#include "sql/engine/frame/shared/loop_shared.h"
#include "sql/engine/types/error.h"
#include "sql/engine/types/text/utf8.h"
#include "sql/extensions/pgcrypto/ciphers.h"
#include "sql/extensions/pgcrypto/extension.h"
#include "sql/extensions/pgcrypto/pgp_message.h"

namespace sql {

using runtime::Task;

namespace {

// The arguments are the data, the key, perhaps a vector, and a name such as "aes-cbc/pad:pkcs".
template <CipherWay kWay>
absl::StatusOr<std::string> WithRawCipher(const std::string& data, const std::string& key,
                                          Arguments arguments) {
  const std::string& written = arguments[arguments.size() - 1].text();
  const std::string lower = absl::AsciiStrToLower(written);
  absl::string_view name = lower;
  CipherUse use{.key = key,
                .vector = arguments.size() > 3 ? arguments[2].text() : "",
                .pads = !absl::ConsumeSuffix(&name, "/pad:none")};
  if (use.pads) absl::ConsumeSuffix(&name, "/pad:pkcs");
  const bool chains = !absl::ConsumeSuffix(&name, "-ecb");
  if (chains) absl::ConsumeSuffix(&name, "-cbc");
  if (name == "aes" || name == "rijndael") {
    const int bits = key.size() <= 16 ? 128 : key.size() <= 24 ? 192 : 256;
    use.cipher = EVP_get_cipherbyname(absl::StrCat("aes-", bits, chains ? "-cbc" : "-ecb").c_str());
  } else if (name == "3des" || name == "des3") {
    use.cipher = chains ? EVP_des_ede3_cbc() : EVP_des_ede3_ecb();
  } else if (name == "bf" || name == "blowfish" || name == "des" || name == "cast5") {
    return NotSupported(absl::StrCat("the cipher ", name));
  }
  if (use.cipher == nullptr) {
    return SqlError(sqlstate::kInvalidParameter,
                    absl::StrCat("Cannot use \"", written, "\": No such cipher algorithm"));
  }
  return RunCipher(std::move(use), kWay, data);
}

struct PgpOptions : PgpAlgorithms {
  int converts_lines = 0;
  int marks_unicode = 0;
};

// An option takes a number between its bounds, or the name of an algorithm.
struct PgpOption {
  absl::string_view name;
  int PgpOptions::* member;
  int low;
  int high;
  absl::string_view algorithm = {};  // It stands for `low`.
};
constexpr PgpOption kPgpOptions[] = {
    {"cipher-algo", &PgpOptions::cipher, 2, 2, "3des"},
    {"cipher-algo", &PgpOptions::cipher, 3, 3, "cast5"},
    {"cipher-algo", &PgpOptions::cipher, 4, 4, "bf"},
    {"cipher-algo", &PgpOptions::cipher, 7, 7, "aes"},
    {"cipher-algo", &PgpOptions::cipher, 7, 7, "aes128"},
    {"cipher-algo", &PgpOptions::cipher, 8, 8, "aes192"},
    {"cipher-algo", &PgpOptions::cipher, 9, 9, "aes256"},
    {"s2k-digest-algo", &PgpOptions::digest, 1, 1, "md5"},
    {"s2k-digest-algo", &PgpOptions::digest, 2, 2, "sha1"},
    {"s2k-digest-algo", &PgpOptions::digest, 8, 8, "sha256"},
    {"s2k-digest-algo", &PgpOptions::digest, 9, 9, "sha384"},
    {"s2k-digest-algo", &PgpOptions::digest, 10, 10, "sha512"},
    {"s2k-mode", &PgpOptions::key_mode, 0, 1},
    {"s2k-mode", &PgpOptions::key_mode, 3, 3},
    {"s2k-count", &PgpOptions::hashed_bytes, 1024, 65'011'712},
    {"compress-algo", &PgpOptions::compression, 0, 2},
    {"compress-level", &PgpOptions::compression_level, 0, 9},
    {"convert-crlf", &PgpOptions::converts_lines, 0, 1},
    {"unicode-mode", &PgpOptions::marks_unicode, 0, 1},
};

absl::Status SetPgpOption(absl::string_view name, absl::string_view value, PgpOptions* options) {
  for (const PgpOption& option : kPgpOptions) {
    int number = option.low;
    const bool fits =
        option.algorithm.empty() ? absl::SimpleAtoi(value, &number) : option.algorithm == value;
    if (option.name != name || !fits || number < option.low || number > option.high) continue;
    options->*option.member = number;
    return absl::OkStatus();
  }
  const bool is_switch = name == "sess-key" || name == "disable-mdc";
  if (is_switch && value == "0") return absl::OkStatus();
  if (is_switch || name == "s2k-cipher-algo")
    return NotSupported(absl::StrCat("the PGP option ", name));
  // The message leaves out the text, which may be a password in the wrong place.
  return CipherError("a PGP option is unknown or has an invalid value");
}

// Parses a list such as "cipher-algo=aes256, compress-algo=1".
absl::StatusOr<PgpOptions> ParsePgpOptions(absl::string_view written) {
  const std::string text = absl::AsciiStrToLower(written);
  PgpOptions options;
  for (const absl::string_view item : absl::StrSplit(text, ',', absl::SkipWhitespace())) {
    const std::pair<absl::string_view, absl::string_view> parts =
        absl::StrSplit(item, absl::MaxSplits('=', 1));
    RETURN_IF_ERROR(SetPgpOption(absl::StripAsciiWhitespace(parts.first),
                                 absl::StripAsciiWhitespace(parts.second), &options));
  }
  return options;
}

absl::StatusOr<std::string> EncryptedWithPassword(bool is_text, const Row& arguments) {
  ASSIGN_OR_RETURN(const PgpOptions options,
                   ParsePgpOptions(arguments.size() > 2 ? arguments[2].text() : ""));
  if (arguments[1].text().empty()) return CipherError("the password must not be empty");
  PgpContent content{.data = arguments[0].text()};
  if (is_text) content.format = options.marks_unicode != 0 ? 'u' : 't';
  if (is_text && options.converts_lines != 0) absl::StrReplaceAll({{"\n", "\r\n"}}, &content.data);
  return SealPgpMessage(content, arguments[1].text(), options);
}

// A replay draws a new salt, so that the log of the block need not hold each message.
Task<absl::StatusOr<Datum>> EncryptWithPassword(const Function* self, Row arguments, Frame* frame) {
  auto work = [is_text = self->arguments[0] == kTextType, arguments = std::move(arguments)] {
    return EncryptedWithPassword(is_text, arguments);
  };
  CO_ASSIGN_OR_RETURN(std::string message,
                      co_await runtime::RunBlocking(&frame->session().database.world().blocking(),
                                                    std::move(work), runtime::Blocks::kForClient));
  co_return Datum(std::move(message));
}

absl::StatusOr<std::string> DecryptWithPassword(const Function& self, const std::string& message,
                                                const std::string& password, Arguments arguments) {
  ASSIGN_OR_RETURN(const PgpOptions options,
                   ParsePgpOptions(arguments.size() > 2 ? arguments[2].text() : ""));
  ASSIGN_OR_RETURN(PgpContent content, OpenPgpMessage(message, password));
  if (self.result == kTextType) {
    if (content.format != 't' && content.format != 'u') return CipherError("Not text data");
    if (options.converts_lines != 0) absl::StrReplaceAll({{"\r\n", "\n"}}, &content.data);
    RETURN_IF_ERROR(CheckText(content.data));
  }
  return std::move(content.data);
}

constexpr FunctionEntry kCipherFunctions[] = {
    {"encrypt(bytea, bytea, text) bytea", Wrap<WithRawCipher<CipherWay::kEncrypt>>},
    {"decrypt(bytea, bytea, text) bytea", Wrap<WithRawCipher<CipherWay::kDecrypt>>},
    {"encrypt_iv(bytea, bytea, bytea, text) bytea", Wrap<WithRawCipher<CipherWay::kEncrypt>>},
    {"decrypt_iv(bytea, bytea, bytea, text) bytea", Wrap<WithRawCipher<CipherWay::kDecrypt>>},
    {"pgp_sym_encrypt(text, text, text?) bytea", EncryptWithPassword, kOnAnyNode},
    {"pgp_sym_encrypt_bytea(bytea, text, text?) bytea", EncryptWithPassword, kOnAnyNode},
    {"pgp_sym_decrypt(bytea, text, text?) text", Wrap<DecryptWithPassword>},
    {"pgp_sym_decrypt_bytea(bytea, text, text?) bytea", Wrap<DecryptWithPassword>},
};

}  // namespace

FunctionEntries CipherFunctions() { return kCipherFunctions; }

}  // namespace sql
