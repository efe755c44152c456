// Keeps secrets out of the texts that views, logs and errors show.
//
// The secrets are the passwords of roles, the connection strings of subscriptions, and the settings
// backup.passphrase, backup.secret_access_key and backup.session_token. A text need not be valid
// SQL, and may be the start of a longer one.
#ifndef SQL_ENGINE_SYNTAX_SCANNING_SECRET_TEXT_H_
#define SQL_ENGINE_SYNTAX_SCANNING_SECRET_TEXT_H_

#include <cstddef>
#include <string>

#include "absl/strings/string_view.h"

namespace sql::syntax {

// What is shown for the value of a secret setting. No such setting can have this value.
inline constexpr char kHiddenValue[] = "<hidden>";

bool IsSecretSetting(absl::string_view name);
// Returns the value of a setting, or kHiddenValue for a secret one that is not empty.
std::string ValueUnlessSecret(absl::string_view name, absl::string_view value);

// Returns the length of the start of `text` that holds no secret. It ends with the keyword PASSWORD
// or CONNECTION, or with the name of a secret setting. In doubt it is too short.
size_t BytesBeforeSecret(absl::string_view text);
// Returns that start. " ..." follows if it is not the whole text.
std::string WithoutSecrets(absl::string_view text);
// The same only for a text that names a secret setting or a subscription. It is for texts that
// programs rely on.
std::string WithoutSecretSettings(absl::string_view text);

}  // namespace sql::syntax

#endif  // SQL_ENGINE_SYNTAX_SCANNING_SECRET_TEXT_H_
