// Charset: an encoding of text outside the database. It is UTF-8, or has one byte per character.
//
// Lifetime:    the process. Threads may share it.
#ifndef SQL_ENGINE_TYPES_TEXT_CHARSET_H_
#define SQL_ENGINE_TYPES_TEXT_CHARSET_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql {

class Charset {
 public:
  // Takes names like LATIN1 or ISO-8859-1. Fails with 22023 for an unknown name, and with 0A000 for
  // an encoding such as SJIS, whose characters have several bytes.
  static absl::StatusOr<const Charset*> Find(absl::string_view name);

  // These fail with 22P05 if the target lacks a character. Decode() takes any piece of a text, so
  // the caller must apply CheckText() to the whole.
  absl::StatusOr<std::string> Decode(std::string bytes) const;
  absl::StatusOr<std::string> Encode(std::string text) const;

 private:
  Charset(absl::string_view name, const char* icu_name);

  absl::string_view name_;
  // The characters of the bytes from 128 on, with 0 for an unused byte. Empty if nothing changes.
  std::u32string upper_half_;
};

}  // namespace sql

#endif  // SQL_ENGINE_TYPES_TEXT_CHARSET_H_
