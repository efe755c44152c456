// CommandWords: reads the words of a replication command, which SQL's grammar does not know.
#ifndef SQL_SERVICES_CHANGES_COMMAND_WORDS_H_
#define SQL_SERVICES_CHANGES_COMMAND_WORDS_H_

#include <string>

#include "absl/status/statusor.h"
#include "absl/strings/string_view.h"

namespace sql::changes {

class CommandWords {
 public:
  // The text must outlive this object.
  explicit CommandWords(absl::string_view text) : rest_(text) { Advance(); }

  // Takes the next word if it is this keyword or punctuation mark.
  bool Take(absl::string_view word);
  // The methods below fail with 42601.
  absl::Status Expect(absl::string_view word);
  // Takes a word in quotes as it is, and any other in lower case.
  absl::StatusOr<std::string> TakeName();
  // Allows a last semicolon.
  absl::Status End();

 private:
  void Advance();
  absl::Status Unexpected() const;

  absl::string_view word_;  // Empty at the end.
  absl::string_view rest_;
};

}  // namespace sql::changes

#endif  // SQL_SERVICES_CHANGES_COMMAND_WORDS_H_
