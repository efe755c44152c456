// Takes keys, row values and secrets out of a log or a message.
//
// Guarantee:   a field of the log is hidden unless a list in redaction.cc says that it is harmless.
//              So a new log line of the SQL layers shows no text until it is listed there.
// Concurrency: any thread.
#ifndef SERVER_DEBUG_REDACTION_H_
#define SERVER_DEBUG_REDACTION_H_

#include <string>

#include "absl/strings/string_view.h"

namespace server {

// For a name, or a message from below SQL, where keys always stand in quotes. It hides all from the
// first quote to the last, and all from a word on that may begin a connection string.
std::string RedactedMessage(absl::string_view text);

// `text` has the lines of a TextLog. Any other line is hidden whole.
std::string RedactedLog(absl::string_view text);

}  // namespace server

#endif  // SERVER_DEBUG_REDACTION_H_
