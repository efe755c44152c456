#include "sql/engine/syntax/scanning/secret_text.h"

#include <algorithm>
#include <array>
#include <cstdint>

#include "absl/strings/ascii.h"
#include "absl/strings/match.h"
#include "absl/strings/str_cat.h"
#include "absl/strings/str_replace.h"

namespace sql::syntax {
namespace {

constexpr absl::string_view kSecretPrefix = "backup";
constexpr std::array<absl::string_view, 3> kSecretSettings = {
    "backup.passphrase", "backup.secret_access_key", "backup.session_token"};

// Whether a constant follows, as after the PASSWORD of a role. "%" stands for one in format().
bool StartsWithConstant(absl::string_view text) {
  text = absl::StripLeadingAsciiWhitespace(text);
  return std::ranges::any_of(
      std::array{"'", "$", "e'", "u&'", "/*", "--", "%l", "%s", "%1$", "%2$"},
      [text](const char* start) { return absl::StartsWithIgnoreCase(text, start); });
}

// Returns the end of the keyword CONNECTION of a subscription, of the name of the function that
// starts a standby, or else of the text.
size_t BytesBeforeConnectionString(absl::string_view text) {
  constexpr absl::string_view kConnection = "connection";
  constexpr absl::string_view kStartStandby = "start_standby";
  bool names_subscription = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char first = absl::ascii_tolower(text[i]);
    if (first != 's' && (first != 'c' || !names_subscription)) continue;
    const absl::string_view rest = text.substr(i);
    if (absl::StartsWithIgnoreCase(rest, kStartStandby)) return i + kStartStandby.size();
    if (!names_subscription) {
      names_subscription = absl::StartsWithIgnoreCase(rest, "subscription");
    } else if (absl::StartsWithIgnoreCase(rest, kConnection) &&
               StartsWithConstant(rest.substr(kConnection.size()))) {
      return i + kConnection.size();
    }
  }
  return text.size();
}

// Each statement is searched for secrets. This test is much faster, because the compiler makes it
// compare many bytes at once. It looks for a rare pair of letters from each word that announces a
// secret: pasSWord, bacKUp, suBScription and start_stanDBy.
bool MayAnnounceSecret(absl::string_view text) {
  uint8_t pairs = 0;
  for (size_t i = 1; i < text.size(); ++i) {
    const auto is_pair = [a = text.data()[i - 1] | 0x20, b = text.data()[i] | 0x20](char x,
                                                                                    char y) {
      return static_cast<uint8_t>(static_cast<uint8_t>((a ^ x) | (b ^ y)) == 0);
    };
    pairs |= is_pair('s', 'w') | is_pair('k', 'u') | is_pair('b', 's') | is_pair('d', 'b');
  }
  return pairs != 0;
}

}  // namespace

bool IsSecretSetting(absl::string_view name) {
  return std::ranges::any_of(
      kSecretSettings, [name](absl::string_view one) { return absl::EqualsIgnoreCase(name, one); });
}

std::string ValueUnlessSecret(absl::string_view name, absl::string_view value) {
  return !value.empty() && IsSecretSetting(name) ? kHiddenValue : std::string(value);
}

size_t BytesBeforeSecret(absl::string_view text) {
  constexpr absl::string_view kPassword = "password";
  if (!MayAnnounceSecret(text)) return text.size();
  text = text.substr(0, BytesBeforeConnectionString(text));
  bool names_backup = false;
  for (size_t i = 0; i < text.size(); ++i) {
    const char first = absl::ascii_tolower(text[i]);
    if (first != 'b' && first != 'p' && (first != 's' || !names_backup)) continue;
    const absl::string_view rest = text.substr(i);
    if (absl::StartsWithIgnoreCase(rest, kPassword) &&
        StartsWithConstant(rest.substr(kPassword.size()))) {
      return i + kPassword.size();
    }
    names_backup |= absl::StartsWithIgnoreCase(rest, kSecretPrefix);
    if (!names_backup) continue;
    // The two parts of a name may be quoted, or put together by an expression.
    for (const absl::string_view setting : kSecretSettings) {
      const absl::string_view name = setting.substr(kSecretPrefix.size() + 1);
      if (absl::StartsWithIgnoreCase(rest, name)) return i + name.size();
    }
  }
  return text.size();
}

std::string WithoutSecrets(absl::string_view text) {
  const size_t harmless = BytesBeforeSecret(text);
  return absl::StrCat(text.substr(0, harmless), harmless < text.size() ? " ..." : "");
}

std::string WithoutSecretSettings(absl::string_view text) {
  if (BytesBeforeSecret(text) == text.size()) return std::string(text);
  if (BytesBeforeConnectionString(text) < text.size()) return WithoutSecrets(text);
  const std::string bare =
      absl::AsciiStrToLower(absl::StrReplaceAll(text, {{"\"", ""}, {" ", ""}}));
  const bool names_one = std::ranges::any_of(
      kSecretSettings, [&bare](absl::string_view one) { return absl::StrContains(bare, one); });
  return names_one ? WithoutSecrets(text) : std::string(text);
}

}  // namespace sql::syntax
